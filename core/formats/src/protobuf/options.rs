//! Options that no known file declares. They stay in the text unchecked, as in Confluent's registry, whose
//! `ProtobufSchema.validate` resolves only the names of types.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use prost_reflect::prost_types::{DescriptorProto, EnumDescriptorProto, FileDescriptorProto, UninterpretedOption};
use prost_reflect::{DescriptorPool, DynamicMessage, ExtensionDescriptor, FileDescriptor, Kind};

use super::print::option_name;

/// The options that were taken out of a file, by the position of their declaration in [`visit`].
#[derive(Default)]
pub(super) struct Undeclared(BTreeMap<usize, Vec<UninterpretedOption>>);

/// The declarations that a file can use: its own, those of its imports, and those that they import publicly.
struct Visible<'a> {
    pool: &'a DescriptorPool,
    files: BTreeSet<String>,
}

/// A callback for one declaration. Its arguments are the scope in which names are resolved, the type of the options
/// (such as `google.protobuf.FieldOptions`), and the options.
type Visitor<'a> = dyn FnMut(&str, &str, &mut Vec<UninterpretedOption>) + 'a;

/// Visits the options of any declaration. Their messages are different types with the same field.
macro_rules! visit_options {
    ($visitor:expr, $scope:expr, $layout:literal, $declaration:expr) => {{
        let options = &mut $declaration.options;
        let mut list = options.as_mut().map(|it| mem::take(&mut it.uninterpreted_option)).unwrap_or_default();
        $visitor($scope, concat!("google.protobuf.", $layout), &mut list);
        if !list.is_empty() {
            options.get_or_insert_default().uninterpreted_option = list;
        }
    }};
}

impl Undeclared {
    /// Removes the undeclared options from `file`. `outline` is the same file, resolved after [`strip`].
    pub(super) fn take(file: &mut FileDescriptorProto, outline: &FileDescriptor) -> Self {
        let visible = Visible::from(outline);
        let mut taken = BTreeMap::new();
        let mut position = 0;
        visit(file, &mut |scope, layout, options| {
            let mut undeclared: Vec<_> = options.extract_if(.., |it| !visible.declares(scope, layout, it)).collect();
            // The sort is stable, because the order of a repeated option's values has a meaning.
            undeclared.sort_by_cached_key(option_name);
            if !undeclared.is_empty() {
                taken.insert(position, undeclared);
            }
            position += 1;
        });
        Self(taken)
    }

    /// Adds the options to the file that they were taken from, after the declared ones.
    pub(super) fn restore(&self, file: &mut FileDescriptorProto) {
        let mut position = 0;
        visit(file, &mut |_, _, options| {
            options.extend(self.0.get(&position).into_iter().flatten().cloned());
            position += 1;
        });
    }

    pub(super) fn names(&self) -> BTreeSet<String> {
        self.0.values().flatten().map(option_name).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Removes every option, except those that decide whether the declarations are valid.
pub(super) fn strip(file: &mut FileDescriptorProto) {
    visit(file, &mut |_, layout, options| {
        let needed = match layout {
            "google.protobuf.MessageOptions" => "map_entry",
            "google.protobuf.EnumOptions" => "allow_alias",
            _ => "",
        };
        options.retain(|option| option_name(option) == needed);
    });
}

impl<'a> From<&'a FileDescriptor> for Visible<'a> {
    fn from(file: &'a FileDescriptor) -> Self {
        let mut files = BTreeSet::from([file.name().to_owned()]);
        let mut pending: Vec<_> = file.dependencies().collect();
        while let Some(import) = pending.pop() {
            let is_new = files.insert(import.name().to_owned());
            if is_new {
                pending.extend(import.public_dependencies());
            }
        }
        Self { pool: file.parent_pool(), files }
    }
}

impl Visible<'_> {
    /// Whether every part of the option's name is declared, and every field in its value.
    fn declares(&self, scope: &str, layout: &str, option: &UninterpretedOption) -> bool {
        let layout =
            self.pool.get_message_by_name(layout).or_else(|| DescriptorPool::global().get_message_by_name(layout));
        let kind = option.name.iter().fold(layout.map(Kind::Message), |kind, part| {
            let Kind::Message(parent) = kind? else { return None };
            if part.is_extension {
                self.extension(scope, &part.name_part)
                    .filter(|it| it.containing_message() == parent)
                    .map(|it| it.kind())
            } else {
                parent.get_field_by_name(&part.name_part).map(|field| field.kind())
            }
        });
        match (kind, &option.aggregate_value) {
            (Some(Kind::Message(layout)), Some(text)) => DynamicMessage::parse_text_format(layout, text).is_ok(),
            (kind, _) => kind.is_some(),
        }
    }

    /// Searches from the innermost scope outwards.
    fn extension(&self, mut scope: &str, name: &str) -> Option<ExtensionDescriptor> {
        let find = |name: &str| {
            self.pool.get_extension_by_name(name).filter(|it| self.files.contains(it.parent_file().name()))
        };
        while !scope.is_empty() && !name.starts_with('.') {
            if let Some(found) = find(&format!("{scope}.{name}")) {
                return Some(found);
            }
            scope = scope.rsplit_once('.').map_or("", |(outer, _)| outer);
        }
        find(name.trim_start_matches('.'))
    }
}

/// Visits every declaration, with or without options, in an order that resolving the file does not change.
fn visit(file: &mut FileDescriptorProto, visitor: &mut Visitor) {
    let scope = &file.package().to_owned();
    visit_options!(visitor, scope, "FileOptions", file);
    for message in &mut file.message_type {
        visit_message(message, scope, visitor);
    }
    visit_enums(&mut file.enum_type, scope, visitor);
    for field in &mut file.extension {
        visit_options!(visitor, scope, "FieldOptions", field);
    }
    for service in &mut file.service {
        visit_options!(visitor, scope, "ServiceOptions", service);
        for method in &mut service.method {
            visit_options!(visitor, scope, "MethodOptions", method);
        }
    }
}

fn visit_message(message: &mut DescriptorProto, parent: &str, visitor: &mut Visitor) {
    let scope = format!("{parent}.{}", message.name());
    let scope = scope.trim_start_matches('.');
    visit_options!(visitor, scope, "MessageOptions", message);
    for field in message.field.iter_mut().chain(&mut message.extension) {
        visit_options!(visitor, scope, "FieldOptions", field);
    }
    for oneof in &mut message.oneof_decl {
        visit_options!(visitor, scope, "OneofOptions", oneof);
    }
    for range in &mut message.extension_range {
        visit_options!(visitor, scope, "ExtensionRangeOptions", range);
    }
    for nested in &mut message.nested_type {
        visit_message(nested, scope, visitor);
    }
    visit_enums(&mut message.enum_type, scope, visitor);
}

fn visit_enums(enums: &mut [EnumDescriptorProto], scope: &str, visitor: &mut Visitor) {
    for declaration in enums {
        visit_options!(visitor, scope, "EnumOptions", declaration);
        for value in &mut declaration.value {
            visit_options!(visitor, scope, "EnumValueOptions", value);
        }
    }
}
