//! Normalization, and the comparison by which a request finds a stored schema.
//!
//! The orders are those of `ProtobufSchemaUtils`. Messages are never sorted, because records name them by position.

use std::collections::BTreeMap;

use prost_reflect::prost_types::field_descriptor_proto::Type;
use prost_reflect::prost_types::{DescriptorProto, EnumDescriptorProto, FieldDescriptorProto};

use super::print::{Form, print};
use super::{Protobuf, descriptor, guard, load};
use crate::error::Error;

impl Protobuf {
    /// Qualifies the names of types, sorts all but the types and services, and writes every map as `map<K, V>`.
    pub(crate) fn normalized(&self) -> Result<String, Error> {
        let mut file = descriptor::read(&self.file.encode_to_vec(), self.file.parent_pool())?;
        self.omitted.restore(&mut file);
        let is_proto3 = file.syntax() == "proto3";
        sort_declarations(&mut file.message_type, &mut file.enum_type, &mut file.extension, is_proto3);
        let text = print(&file, Form::Normalized)?.text;
        guard::check_source(&text)?;
        Ok(text)
    }

    /// Whether Confluent would give both the same canonical text (`ParsedSchema.equivalent`), with the same imports.
    pub(crate) fn is_equivalent(&self, stored: &Self) -> bool {
        self.comparable() == stored.comparable() && self.has_matching_imports(stored)
    }

    /// Like [`Self::is_equivalent`], for `normalize=true`. The stored schema is normalized again, because release 0.4.0
    /// did not sort its fields.
    pub(crate) fn is_equivalent_normalized(&self, stored: &Self) -> bool {
        // The serializer counts messages in the normalized text, and a reader counts them in the stored one.
        if stored.normalizing_changes_indexes() {
            return false;
        }
        match (self.normalized(), stored.normalized()) {
            (Ok(own), Ok(other)) => own == other && self.has_matching_imports(stored),
            _ => self.is_equivalent(stored),
        }
    }

    fn comparable(&self) -> &str {
        let compute = || {
            let mut file = load::parse("", &self.text)?;
            file.message_type.iter_mut().for_each(move_oneofs_last);
            print(&file, Form::Comparable).map(|printed| printed.text)
        };
        self.comparable.get_or_init(|| compute().unwrap_or_else(|_| self.text.clone()))
    }

    /// Whether the imported files let this request find `stored`. A request without references can find a schema that
    /// has them (`ParsedSchema.canLookup`).
    fn has_matching_imports(&self, stored: &Self) -> bool {
        if !self.has_references {
            // A reference can replace a built-in file with other types, and readers would decode with those.
            return !stored.has_references || stored.violations_reading(self).is_empty();
        }
        // With any difference allowed, a new version of an imported file could never be registered.
        let imports = |schema: &Self| -> BTreeMap<_, _> {
            let files = schema.file.parent_pool().files().filter(|file| *file != schema.file);
            files.map(|file| (file.name().to_owned(), file.encode_to_vec())).collect()
        };
        imports(self) == imports(stored)
    }
}

/// Confluent's parser keeps plain fields, groups and oneofs in separate lists, so their places among each other are lost.
fn move_oneofs_last(message: &mut DescriptorProto) {
    message.field.sort_by_key(|field| (oneof(field), field.r#type() == Type::Group));
    message.nested_type.iter_mut().for_each(move_oneofs_last);
}

fn sort_declarations(
    messages: &mut [DescriptorProto],
    enums: &mut [EnumDescriptorProto],
    extensions: &mut [FieldDescriptorProto],
    is_proto3: bool,
) {
    for message in messages {
        sort_fields(&mut message.field);
        message.reserved_range.sort_by_key(|range| range.start);
        message.reserved_name.sort();
        message.extension_range.sort_by_key(|range| range.start);
        sort_declarations(&mut message.nested_type, &mut message.enum_type, &mut message.extension, is_proto3);
    }
    for declaration in enums {
        // In proto3, zero stays before the negative values, or the text would be invalid.
        declaration.value.sort_by_cached_key(|it| (is_proto3 && it.number() != 0, it.number, it.name.clone()));
        declaration.reserved_range.sort_by_key(|range| range.start);
        declaration.reserved_name.sort();
    }
    let mut first_positions = BTreeMap::new();
    for (position, field) in extensions.iter().enumerate() {
        first_positions.entry(field.extendee.clone()).or_insert(position);
    }
    extensions.sort_by_key(|field| (first_positions[&field.extendee], field.number));
}

/// Sorts by number, with the oneofs last, in the order of their lowest numbers.
fn sort_fields(fields: &mut [FieldDescriptorProto]) {
    fields.sort_by_key(|field| field.number);
    let mut lowest = BTreeMap::new();
    for field in &*fields {
        lowest.entry(oneof(field)).or_insert(field.number());
    }
    fields.sort_by_key(|field| oneof(field).map(|index| lowest[&Some(index)]));
}

/// Returns the index of the field's oneof, unless it only stands for proto3's `optional`.
fn oneof(field: &FieldDescriptorProto) -> Option<i32> {
    field.oneof_index.filter(|_| !field.proto3_optional())
}
