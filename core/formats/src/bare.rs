//! Keys and values without Confluent's prefix, as an application writes them with Avro's or Protobuf's own library.

use crate::json::Json;
use crate::{Decoded, Encoded, Error, Parsed, Schema, json_schema, limits, without_bom};

impl Schema {
    /// Returns the full names of the messages that a Protobuf schema declares at its top level, and then of the others.
    pub fn message_names(&self) -> Vec<String> {
        match &*self.0 {
            Parsed::Protobuf(protobuf) => protobuf.message_names(),
            Parsed::Avro(_) | Parsed::Json(_) => Vec::new(),
        }
    }

    /// Checks that `message` names a Protobuf message. Without a name, the schema must have only one at its top level,
    /// because bare bytes do not say which they are, and often parse as another.
    pub fn check_message(&self, message: Option<&str>) -> Result<(), Error> {
        match (&*self.0, message) {
            (Parsed::Protobuf(protobuf), _) => protobuf.check_message(message),
            (_, Some(_)) => Err(Error::new("only a Protobuf schema has messages")),
            (_, None) => Ok(()),
        }
    }

    /// Decodes bytes that have no prefix. `message` is as for [`Self::encode`].
    pub fn decode_bare(&self, bytes: &[u8], message: Option<&str>) -> Result<Decoded, Error> {
        match &*self.0 {
            Parsed::Avro(avro) => Ok(Decoded { json: avro.decode_datum(bytes)?, message: None }),
            Parsed::Protobuf(protobuf) => protobuf.decode_named(message, bytes),
            Parsed::Json(_) => Ok(Decoded { json: json_schema::decode(bytes)?, message: None }),
        }
    }

    /// Like [`Self::encode_with_notes`], without a prefix.
    pub fn encode_bare(&self, json: &str, message: Option<&str>) -> Result<Encoded, Error> {
        let value = Json::parse(without_bom(json)).map_err(|error| Error::new(format!("the value {error}")))?;
        let mut budget = limits::Budget::for_record(json.len());
        let mut record = Vec::new();
        let mut notes = Vec::new();
        match &*self.0 {
            Parsed::Avro(avro) => avro.encode_datum(&value, &mut budget, &mut record)?,
            Parsed::Protobuf(protobuf) => protobuf.encode_named(&value, message, &mut record)?,
            Parsed::Json(schema) => notes = schema.encode(&value, &mut budget, &mut record)?,
        }
        Ok(Encoded { record, notes })
    }
}
