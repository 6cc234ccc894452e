//! Protobuf compatibility: the rules of "Updating A Message Type" in the language guide, as Confluent applies them.
//!
//! Messages are matched by name and fields by number, so a field may be renamed, added or removed.
//!
//! A field's type may change within one of these groups: `int32`, `int64`, `uint32`, `uint64`, `bool` and enums;
//! `sint32` and `sint64`; `fixed32` and `sfixed32`; `fixed64` and `sfixed64`; `string` and `bytes`. A narrower integer
//! truncates large values, and a `string` reader fails on bytes that are not UTF-8. A verbose test warns of those
//! changes, of a field or an enum value that keeps its name under another number, and of a changed default.
//!
//! A field's message may move to another package if it keeps its name and has compatible fields. An import that only
//! options use, such as `buf/validate/validate.proto`, needs no reference, and an option need not be declared. The
//! syntaxes are proto2 and proto3. Editions are rejected.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use lab_schema::Violation;
use prost_reflect::{Cardinality, FieldDescriptor, Kind, MessageDescriptor, OneofDescriptor};

use super::{Protobuf, risks};
use crate::limits::{Budget, MAX_VIOLATIONS};

struct Comparison {
    violations: Vec<Violation>,
    /// Pairs of the reader's and the writer's message, including imported ones that a field uses.
    pending: VecDeque<(MessageDescriptor, MessageDescriptor)>,
    seen: BTreeSet<[String; 2]>,
    /// Sentences on the changes that are accepted, if the caller wants them.
    risks: Option<Vec<String>>,
    /// A message can be paired with its namesake in every imported package, so the pairs can far outnumber the messages.
    budget: Budget,
}

/// A set of types whose values can be read as each other.
#[derive(PartialEq)]
enum Encoding {
    Varint,
    Zigzag,
    Fixed32,
    Fixed64,
    Float,
    Double,
    Bytes,
    Message,
    Group,
}

impl Protobuf {
    pub(crate) fn violations_reading(&self, writer: &Self) -> Vec<Violation> {
        self.compare(writer, None).violations
    }

    /// Returns a sentence on each change that is compatible, but can break the reader.
    pub(crate) fn risks(&self, writer: &Self) -> Vec<String> {
        let comparison = self.compare(writer, Some(Vec::new()));
        let mut risks = comparison.risks.unwrap_or_default();
        if comparison.budget.is_spent() {
            risks.push("The schemas are too large to check every field for risks.".to_owned());
        }
        risks
    }

    fn compare(&self, writer: &Self, risks: Option<Vec<String>>) -> Comparison {
        let mut comparison = Comparison {
            violations: Vec::new(),
            pending: VecDeque::new(),
            seen: BTreeSet::new(),
            risks,
            budget: Budget::for_comparison(),
        };
        let read = self.file.package_name();
        let written = writer.file.package_name();
        if read != written {
            let problem = format!("is written in the package \"{written}\" and read in \"{read}\"");
            comparison.violations.push(Violation { field: String::new(), rule: "PACKAGE_CHANGED", problem });
            return comparison;
        }
        for message in writer.messages() {
            match self.file.parent_pool().get_message_by_name(message.full_name()) {
                Some(reader) => comparison.enqueue(reader, message),
                None => comparison.violations.push(Violation {
                    field: String::new(),
                    rule: "MESSAGE_REMOVED",
                    problem: format!("is written with the message {} and read without it", message.full_name()),
                }),
            }
        }
        while let Some((reader, writer)) = comparison.pending.pop_front()
            && comparison.violations.len() < MAX_VIOLATIONS
        {
            let spent = comparison.budget.spend(1 + reader.fields().len() + writer.fields().len());
            if spent.is_err() {
                let problem = "takes too many steps to compare".to_owned();
                comparison.violations.push(Violation { field: String::new(), rule: "UNDECIDABLE", problem });
                break;
            }
            comparison.fields(&reader, &writer);
            comparison.oneofs(&reader, &writer);
        }
        comparison.violations.truncate(MAX_VIOLATIONS);
        comparison
    }
}

impl Comparison {
    fn enqueue(&mut self, reader: MessageDescriptor, writer: MessageDescriptor) {
        let is_new = self.seen.insert([&reader, &writer].map(|message| message.full_name().to_owned()));
        if is_new {
            self.pending.push_back((reader, writer));
        }
    }

    fn fields(&mut self, reader: &MessageDescriptor, writer: &MessageDescriptor) {
        let is_required = |field: &FieldDescriptor| field.cardinality() == Cardinality::Required;
        for read in reader.fields() {
            let written = writer.get_field(read.number());
            if is_required(&read) && !written.as_ref().is_some_and(is_required) {
                self.report(&read, "REQUIRED_FIELD_ADDED", "is required when read, but may not be written".to_owned());
            }
            self.note_renumbering(&read, writer);
            let Some(written) = written else { continue };
            match self.type_change(&read, &written) {
                Some(rule) => self.report(&read, rule, change(&read, &written)),
                None => self.note_risks(&read, &written),
            }
        }
        for written in writer.fields().filter(|field| is_required(field) && reader.get_field(field.number()).is_none())
        {
            self.report(&written, "REQUIRED_FIELD_REMOVED", "is required when written, but is not read".to_owned());
        }
    }

    /// Returns the rule that a change of type or label breaks.
    fn type_change(&mut self, read: &FieldDescriptor, written: &FieldDescriptor) -> Option<&'static str> {
        match (read.kind(), written.kind()) {
            // The name of a map's entry follows the field's name, which may change.
            (Kind::Message(reader), Kind::Message(writer)) if read.is_map() && written.is_map() => {
                let key = self.type_change(&reader.map_entry_key_field(), &writer.map_entry_key_field());
                key.or(self.type_change(&reader.map_entry_value_field(), &writer.map_entry_value_field()))
            }
            (Kind::Message(reader), Kind::Message(writer)) if encoding(read) == encoding(written) => {
                // A message may move to another package, and then its fields decide (`FieldSchemaDiff`).
                if local_name(&reader) != local_name(&writer) {
                    return Some("FIELD_NAMED_TYPE_CHANGED");
                }
                self.enqueue(reader, writer);
                None
            }
            (Kind::Message(_), _) | (_, Kind::Message(_)) => Some("FIELD_KIND_CHANGED"),
            _ if encoding(read) != encoding(written) => Some("FIELD_SCALAR_KIND_CHANGED"),
            // Repeated numbers are usually packed, and a reader of one number cannot parse that.
            _ if read.is_list() != written.is_list() && encoding(read) != Encoding::Bytes => {
                Some("FIELD_NUMERIC_LABEL_CHANGED")
            }
            _ => None,
        }
    }

    fn oneofs(&mut self, reader: &MessageDescriptor, writer: &MessageDescriptor) {
        let written_oneofs: BTreeMap<_, _> = writer.oneofs().map(|oneof| (oneof.name().to_owned(), oneof)).collect();
        for oneof in reader.oneofs().filter(|oneof| !oneof.is_synthetic()) {
            let name = oneof.name();
            let is_member = |field: &FieldDescriptor| real_oneof(field).is_some_and(|it| it.name() == name);
            // The reader could not distinguish such a value from a oneof that is not set.
            for written in written_oneofs.get(name).into_iter().flat_map(OneofDescriptor::fields) {
                if !reader.get_field(written.number()).is_some_and(|read| is_member(&read)) {
                    self.report(
                        &written,
                        "ONEOF_FIELD_REMOVED",
                        format!("is written in the oneof {name}, but not read in it"),
                    );
                }
            }
            // The reader keeps only the last member, so the writer must be unable to set two.
            let members: Vec<_> = oneof.fields().filter_map(|read| writer.get_field(read.number())).collect();
            let Some(first) = members.iter().find(|field| is_member(field)).or(members.first()) else { continue };
            let excludes_first =
                |field| field == first || real_oneof(field).is_some_and(|it| Some(it) == real_oneof(first));
            let rule =
                if is_member(first) { "FIELD_MOVED_TO_EXISTING_ONEOF" } else { "MULTIPLE_FIELDS_MOVED_TO_ONEOF" };
            for field in members.iter().filter(|&field| !excludes_first(field)) {
                let problem =
                    format!("can be written together with {}, but is read in the oneof {name} with it", first.name());
                self.report(field, rule, problem);
            }
        }
    }

    fn report(&mut self, field: &FieldDescriptor, rule: &'static str, problem: String) {
        let problem = format!("(number {}) {problem}", field.number());
        self.violations.push(Violation { field: path(field), rule, problem });
    }

    fn has_capacity_for_risks(&self) -> bool {
        self.risks.as_ref().is_some_and(|risks| risks.len() < MAX_VIOLATIONS)
    }

    /// Notes the risks of a compatible change between two fields with the same number.
    fn note_risks(&mut self, read: &FieldDescriptor, written: &FieldDescriptor) {
        if !self.has_capacity_for_risks() {
            return;
        }
        let parts = |field: &FieldDescriptor| match field.kind() {
            Kind::Message(entry) if read.is_map() && written.is_map() => {
                vec![entry.map_entry_key_field(), entry.map_entry_value_field()]
            }
            _ => vec![field.clone()],
        };
        let mut consequences = Vec::new();
        for (read_part, written_part) in parts(read).iter().zip(&parts(written)) {
            consequences.extend(risks::consequence(read_part, written_part, &mut self.budget));
        }
        consequences.extend(risks::changed_default(read, written));
        for consequence in consequences {
            self.warn(read, &change(read, written), &consequence);
        }
    }

    /// Warns if the writer's schema has the field `read` under another number. The compatibility rules miss this,
    /// because they see one field removed and another added.
    fn note_renumbering(&mut self, read: &FieldDescriptor, writer: &MessageDescriptor) {
        if let Some(namesake) = writer.get_field_by_name(read.name()).filter(|it| it.number() != read.number()) {
            let change = format!("is written with the number {}", namesake.number());
            self.warn(read, &change, "the reader does not find its value");
        }
    }

    fn warn(&mut self, read: &FieldDescriptor, change: &str, consequence: &str) {
        if self.has_capacity_for_risks()
            && let Some(risks) = &mut self.risks
        {
            risks.push(format!("The field {} (number {}) {change}: {consequence}.", path(read), read.number()));
        }
    }
}

/// Returns the name without the package.
fn local_name(message: &MessageDescriptor) -> &str {
    message.full_name().strip_prefix(message.package_name()).unwrap_or(message.full_name()).trim_start_matches('.')
}

fn path(field: &FieldDescriptor) -> String {
    format!("{}.{}", local_name(field.parent_message()), field.name())
}

fn change(read: &FieldDescriptor, written: &FieldDescriptor) -> String {
    format!("is written as {} and read as {}", describe(written), describe(read))
}

/// Returns the field's oneof, unless it only stands for proto3's `optional`.
fn real_oneof(field: &FieldDescriptor) -> Option<OneofDescriptor> {
    field.containing_oneof().filter(|oneof| !oneof.is_synthetic())
}

fn encoding(field: &FieldDescriptor) -> Encoding {
    match field.kind() {
        Kind::Int32 | Kind::Int64 | Kind::Uint32 | Kind::Uint64 | Kind::Bool | Kind::Enum(_) => Encoding::Varint,
        Kind::Sint32 | Kind::Sint64 => Encoding::Zigzag,
        Kind::Fixed32 | Kind::Sfixed32 => Encoding::Fixed32,
        Kind::Fixed64 | Kind::Sfixed64 => Encoding::Fixed64,
        Kind::Float => Encoding::Float,
        Kind::Double => Encoding::Double,
        Kind::String | Kind::Bytes => Encoding::Bytes,
        Kind::Message(_) if field.is_group() => Encoding::Group,
        Kind::Message(_) => Encoding::Message,
    }
}

fn describe(field: &FieldDescriptor) -> String {
    match field.kind() {
        Kind::Message(entry) if field.is_map() => {
            format!("map<{:?}, {:?}>", entry.map_entry_key_field().kind(), entry.map_entry_value_field().kind())
        }
        kind => {
            let label = if field.is_list() { "repeated " } else { "" };
            format!("{label}{}{kind:?}", if field.is_group() { "group " } else { "" })
        }
    }
}
