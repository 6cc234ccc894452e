//! Avro's binary encoding to JSON, in one pass without a tree.

use lab_schema::avro::{Kind, Schema, Type, TypeId};

use super::Avro;
use super::logical::{Logical, MAX_PRECISION};
use super::union::Class;
use crate::decimal::Decimal;
use crate::error::{Error, Problem};
use crate::json::Json;
use crate::output::Output;
use crate::wire::read_zigzag;

struct Decoder<'a> {
    types: &'a Schema,
    rest: &'a [u8],
    out: Output,
}

impl Avro {
    pub(crate) fn decode(&self, payload: &[u8]) -> Result<String, Error> {
        let Some(schema) = self.raw_bytes() else { return self.decode_datum(payload) };
        let mut decoder = Decoder { types: &self.types, rest: payload, out: Output::for_payload(payload) };
        decoder.bytes(schema, payload)?;
        Ok(decoder.out.text)
    }

    /// Decodes Avro's binary encoding, without the serializers' special case for `bytes`.
    pub(crate) fn decode_datum(&self, payload: &[u8]) -> Result<String, Error> {
        let mut decoder = Decoder { types: &self.types, rest: payload, out: Output::for_payload(payload) };
        decoder.value(self.types.root())?;
        if !decoder.rest.is_empty() {
            let (used, all) = (payload.len() - decoder.rest.len(), payload.len());
            return Err(Error::new(format!("the schema describes only {used} of the payload's {all} bytes")));
        }
        Ok(decoder.out.text)
    }
}

impl<'a> Decoder<'a> {
    fn value(&mut self, id: TypeId) -> Result<(), Problem> {
        let schema = &self.types[id];
        match &schema.kind {
            Kind::Union(branches) => self.union(branches),
            Kind::Record { fields, .. } => {
                self.out.open('{')?;
                for field in fields {
                    self.out.key(&field.name)?;
                    self.value(field.type_id).map_err(|problem| problem.in_field(&field.name))?;
                }
                self.out.close('}');
                Ok(())
            }
            Kind::Array(items) => self.blocks(('[', ']'), |this, index| {
                this.out.item()?;
                this.value(*items).map_err(|problem| problem.in_item(index))
            }),
            Kind::Map(values) => self.blocks(('{', '}'), |this, _| {
                let key = this.string()?;
                this.out.key(key)?;
                this.value(*values).map_err(|problem| problem.in_field(key))
            }),
            _ => self.scalar(schema),
        }
    }

    fn scalar(&mut self, schema: &Type) -> Result<(), Problem> {
        match &schema.kind {
            Kind::Boolean => match self.array()? {
                [byte @ (0 | 1)] => self.out.literal(byte == 1),
                [byte] => return Err(Problem::new(format!("is a boolean, but its byte is {byte}"))),
            },
            Kind::Int | Kind::Long => self.integer(schema)?,
            Kind::Float => self.array().map(|bytes| self.out.float(f32::from_le_bytes(bytes)))?,
            Kind::Double => self.array().map(|bytes| self.out.float(f64::from_le_bytes(bytes)))?,
            Kind::String => self.string().map(|text| self.out.string(text))?,
            Kind::Bytes => self.sized().and_then(|bytes| self.bytes(schema, bytes))?,
            Kind::Fixed { size, .. } => self.take(*size).and_then(|bytes| self.bytes(schema, bytes))?,
            Kind::Enum { symbols, .. } => self.choose(symbols, "symbol").map(|symbol| self.out.string(symbol))?,
            _ => self.out.text.push_str("null"),
        }
        Ok(())
    }

    fn integer(&mut self, schema: &Type) -> Result<(), Problem> {
        let number = self.long()?;
        if matches!(schema.kind, Kind::Int) && i32::try_from(number).is_err() {
            return Err(Problem::new(format!("is an int, but holds {number}")));
        }
        match Logical::of(schema) {
            Some(Logical::Temporal(temporal)) if let Some(text) = temporal.format(number) => self.out.string(&text),
            _ => self.out.literal(number),
        }
        Ok(())
    }

    fn bytes(&mut self, schema: &Type, bytes: &[u8]) -> Result<(), Problem> {
        match Logical::of(schema) {
            Some(Logical::Decimal { .. }) if bytes.len() > MAX_PRECISION / 2 => {
                return Err(Problem::new(format!("is a decimal with more than {MAX_PRECISION} digits")));
            }
            Some(Logical::Decimal { scale, .. }) => self.out.literal(Decimal::format_bytes(bytes, scale)),
            _ => {
                self.out.text.push('"');
                for &byte in bytes {
                    match byte {
                        b'"' | b'\\' => self.out.text.extend(['\\', char::from(byte)]),
                        b' '..=b'~' => self.out.text.push(char::from(byte)),
                        _ => self.out.literal(format_args!("\\u{byte:04x}")),
                    }
                }
                self.out.text.push('"');
            }
        }
        Ok(())
    }

    fn union(&mut self, branches: &[TypeId]) -> Result<(), Problem> {
        let (types, branch, start) = (self.types, *self.choose(branches, "union branch")?, self.out.text.len());
        self.value(branch)?;
        let plain = &self.out.text[start..];
        let class = Class::of_text(plain);
        let starts_with_label = |&id: &TypeId| {
            let rest = plain.strip_prefix("{\"").and_then(|rest| rest.strip_prefix(types[id].kind.label()));
            rest.is_some_and(|rest| rest.starts_with('"'))
        };
        let looks_wrapped = branches.iter().any(starts_with_label)
            && Json::parse(plain).is_ok_and(|json| matches!(json, Json::Object(members) if members.len() == 1));
        if looks_wrapped || branches.iter().any(|&other| other != branch && class.fits(&types[other])) {
            let plain = self.out.text.split_off(start);
            self.out.open('{')?;
            self.out.key(types[branch].kind.label())?;
            self.out.text.push_str(&plain);
            self.out.close('}');
        }
        Ok(())
    }

    /// Reads the blocks of an array or a map.
    fn blocks(
        &mut self,
        (open, close): (char, char),
        mut item: impl FnMut(&mut Self, usize) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        self.out.open(open)?;
        let mut index = 0;
        while let Some(count) = Some(self.long()?).filter(|&count| count != 0) {
            if count < 0 {
                // A negative count is followed by the block's size, which only a reader that skips it needs.
                self.long()?;
            }
            for _ in 0..count.unsigned_abs() {
                item(self, index)?;
                index += 1;
            }
        }
        self.out.close(close);
        Ok(())
    }

    fn choose<'s, T>(&mut self, choices: &'s [T], noun: &str) -> Result<&'s T, Problem> {
        let index = self.long()?;
        let choice = usize::try_from(index).ok().and_then(|index| choices.get(index));
        choice.ok_or_else(|| Problem::new(format!("selects {noun} {index}, but the schema has {}", choices.len())))
    }

    fn string(&mut self) -> Result<&'a str, Problem> {
        std::str::from_utf8(self.sized()?).map_err(|_| Problem::new("is a string, but not valid UTF-8"))
    }

    fn sized(&mut self) -> Result<&'a [u8], Problem> {
        let length = self.long()?;
        self.take(usize::try_from(length).map_err(|_| Problem::new(format!("has the length {length}")))?)
    }

    fn long(&mut self) -> Result<i64, Problem> {
        read_zigzag(&mut self.rest).ok_or_else(|| Problem::new("is truncated, or has an invalid integer"))
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], Problem> {
        self.take(N).map(|bytes| std::array::from_fn(|index| bytes[index]))
    }

    fn take(&mut self, length: usize) -> Result<&'a [u8], Problem> {
        let left = self.rest.len();
        let truncated = || Problem::new(format!("is truncated: it has {left} of {length} bytes"));
        self.rest.split_off(..length).ok_or_else(truncated)
    }
}
