//! `docs/reference/views.md`: the JSON of `window.lab.view()` and `window.lab.events()`, read from the types' source.

use std::{collections::BTreeMap, fs, path::Path};

use lab_core::sim::{Session, World};
use syn::{Attribute, Fields, GenericArgument, Item, Meta, PathArguments, Type};

use crate::{check_page, markdown, repository};

/// The serializable structs and enums of the crates that define views and events, by name.
struct Types(BTreeMap<String, Item>);

impl Types {
    fn read() -> Self {
        let mut types = Self(BTreeMap::new());
        for directory in ["core/protocol/src", "core/common/src", "core/runtime/src"] {
            types.read_directory(&repository().join(directory));
        }
        types
    }

    fn read_directory(&mut self, directory: &Path) {
        for path in crate::checkout::entries(directory) {
            if path.is_dir() {
                self.read_directory(&path);
            } else if path.extension().is_some_and(|ending| ending == "rs") {
                for item in syn::parse_file(&fs::read_to_string(&path).unwrap()).unwrap().items {
                    let (name, attributes) = match &item {
                        Item::Struct(item) => (item.ident.to_string(), &item.attrs),
                        Item::Enum(item) => (item.ident.to_string(), &item.attrs),
                        _ => continue,
                    };
                    if arguments(attributes, "derive").contains("Serialize") {
                        self.0.insert(name, item);
                    }
                }
            }
        }
    }

    /// Describes `root` and every type that it contains, except those in `seen`, which it extends.
    fn sections(&self, root: &str, seen: &mut Vec<String>) -> String {
        let (mut text, mut next) = (String::new(), seen.len());
        seen.push(root.to_owned());
        while let Some(name) = seen.get(next).cloned() {
            next += 1;
            let (attributes, table) = match &self.0[&name] {
                Item::Struct(item) => {
                    (&item.attrs, markdown::table(["Field", "Type", "Meaning"], self.fields(&item.fields, seen)))
                }
                Item::Enum(item) => (&item.attrs, self.variants(item, seen)),
                _ => unreachable!(),
            };
            text += &format!("### {name}\n\n{}\n\n{table}\n", documentation(attributes)).replace("\n\n\n\n", "\n\n");
        }
        text
    }

    fn fields(&self, fields: &Fields, seen: &mut Vec<String>) -> Vec<[String; 3]> {
        let mut rows = Vec::new();
        for field in fields {
            let serde = arguments(&field.attrs, "serde");
            let name = value_of(&serde, "rename").map(str::to_owned).or(field.ident.as_ref().map(ToString::to_string));
            if serde.contains("by_kind") {
                for (name, kind) in
                    [("producers", "Producer"), ("consumers", "Consumer"), ("applications", "Application")]
                {
                    let list = self.json(&syn::parse_str(&format!("Vec<{kind}View>")).unwrap(), seen);
                    rows.push([markdown::code(name), list, String::new()]);
                }
                continue;
            }
            let name = match name.filter(|_| !serde.contains("flatten")) {
                Some(name) => markdown::code(&name) + if serde.contains("skip_serializing_if") { "?" } else { "" },
                None => "…".to_owned(),
            };
            rows.push([name, self.json(&field.ty, seen), documentation(&field.attrs)]);
        }
        rows
    }

    fn variants(&self, item: &syn::ItemEnum, seen: &mut Vec<String>) -> String {
        let serde = arguments(&item.attrs, "serde");
        let tag = value_of(&serde, "tag");
        let rows = item.variants.iter().map(|variant| {
            let name = variant.ident.to_string();
            let snake =
                name.chars().map(|c| if c.is_uppercase() { format!("_{}", c.to_lowercase()) } else { c.into() });
            let name = if serde.contains("snake_case") { snake.collect::<String>()[1..].to_owned() } else { name };
            let fields =
                self.fields(&variant.fields, seen).into_iter().map(|[name, json, _]| format!("{name}: {json}"));
            [format!("`\"{name}\"`"), fields.collect::<Vec<_>>().join(", "), documentation(&variant.attrs)]
        });
        let first = tag.map_or("Value".to_owned(), |tag| format!("Value of `{tag}`"));
        markdown::table([&first, "Fields", "Meaning"], rows)
    }

    /// Describes the JSON of a Rust type, and adds the named types that it contains to `seen`.
    fn json(&self, rust: &Type, seen: &mut Vec<String>) -> String {
        let segment = match rust {
            Type::Path(path) => path.path.segments.last().unwrap(),
            Type::Reference(reference) => return self.json(&reference.elem, seen),
            Type::Array(array) => return format!("list of {}", self.json(&array.elem, seen)),
            Type::Slice(slice) => return format!("list of {}", self.json(&slice.elem, seen)),
            Type::Tuple(tuple) => {
                return format!(
                    "\\[{}\\]",
                    tuple.elems.iter().map(|t| self.json(t, seen)).collect::<Vec<_>>().join(", ")
                );
            }
            _ => panic!("a view has a type that the reference cannot describe"),
        };
        let mut inner = Vec::new();
        if let PathArguments::AngleBracketed(list) = &segment.arguments {
            for argument in &list.args {
                if let GenericArgument::Type(argument) = argument {
                    inner.push(self.json(argument, seen));
                }
            }
        }
        match segment.ident.to_string().as_str() {
            "bool" => "boolean".into(),
            "String" | "str" | "Uuid" => "string".into(),
            "i8" | "i16" | "i32" | "i64" | "u8" | "u16" | "u32" | "u64" | "usize" | "f32" | "f64" => "number".into(),
            "Time" => "time".into(),
            "Bytes" => "list of number".into(),
            "Box" | "Arc" | "Rc" | "Cow" => inner.remove(0),
            "Option" => format!("{} or null", inner[0]),
            "Vec" | "VecDeque" | "BTreeSet" => format!("list of {}", inner[0]),
            "Result" => format!("object with `Ok` ({}) or `Err` ({})", inner[0], inner[1]),
            "BTreeMap" => format!("map to {}", inner[1]),
            name => match self.0.get(name).unwrap_or_else(|| panic!("the type {name} was not found")) {
                Item::Struct(syn::ItemStruct { fields: Fields::Unnamed(fields), .. }) => {
                    self.json(&fields.unnamed[0].ty, seen)
                }
                _ => {
                    if !seen.iter().any(|known| known == name) {
                        seen.push(name.to_owned());
                    }
                    format!("[{name}](#{})", name.to_lowercase())
                }
            },
        }
    }
}

/// Returns the text between the parentheses of the attributes named `name`.
fn arguments(attributes: &[Attribute], name: &str) -> String {
    let lists = attributes.iter().filter(|attribute| attribute.path().is_ident(name));
    lists.filter_map(|attribute| Some(attribute.meta.require_list().ok()?.tokens.to_string())).collect()
}

/// Returns the value of `key = "value"` in an attribute's `arguments`.
fn value_of<'a>(arguments: &'a str, key: &str) -> Option<&'a str> {
    arguments.split_once(&format!("{key} = \""))?.1.split('"').next()
}

/// Returns the first paragraph of a doc comment, with JSON's null in place of Rust's `None`.
fn documentation(attributes: &[Attribute]) -> String {
    let lines = attributes.iter().filter_map(|attribute| match &attribute.meta {
        Meta::NameValue(syn::MetaNameValue { value: syn::Expr::Lit(literal), .. }) => match &literal.lit {
            syn::Lit::Str(line) => Some(line.value().trim().to_owned()),
            _ => None,
        },
        _ => None,
    });
    let text = lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>().join(" ");
    markdown::escape(&text.replace("[`", "`").replace("`]", "`").replace("`None`", "`null`"))
}

fn assert_described(json: &serde_json::Value, page: &str) {
    for (key, value) in json.as_object().into_iter().flatten() {
        // The keys of a map are data.
        if !page.contains(&format!("`{key}`: map")) && !page.contains(&format!("`{key}` | map")) {
            assert_described(value, page);
        }
        assert!(page.contains(&format!("`{key}`")), "the reference has no field {key}");
    }
    json.as_array().into_iter().flatten().for_each(|item| assert_described(item, page));
}

#[test]
fn the_page_is_current_and_describes_what_a_simulation_returns() {
    let (types, mut seen) = (Types::read(), Vec::new());
    let (view, events) = (types.sections("ClusterView", &mut seen), types.sections("Event", &mut seen));
    let session = Session::from_link("1/groups/7/c40000000/20000000:kill:1/30000000:start:1~bbe0").unwrap();
    let (world, page) = (World::from_session(&session).unwrap(), format!("{view}{events}"));
    assert_described(&serde_json::to_value(world.view()).unwrap(), &page);
    for event in world.events_since(0).step_by(7) {
        let json = serde_json::to_value(event).unwrap();
        assert!(page.contains(&format!("`{}`", json["kind"])), "{json}");
        assert_described(&json, &page);
    }
    check_page("views.md", &[("view", view), ("events", events)]);
}

/// The fields of an event's kind stand beside its own, so a field of the same name would replace one of those.
#[test]
fn no_kind_of_event_repeats_a_field_of_the_event() {
    let types = Types::read();
    for name in ["EventKind", "PipelineEvent", "GroupEvent", "SecurityEvent"] {
        let Item::Enum(kinds) = &types.0[name] else { panic!("{name} is an enum") };
        for kind in &kinds.variants {
            for [field, ..] in types.fields(&kind.fields, &mut Vec::new()) {
                let field = field.trim_matches(['`', '?']);
                assert!(!["id", "at", "node", "cause", "kind"].contains(&field), "{name}::{} has {field}", kind.ident);
            }
        }
    }
}
