//! Describes the JSON of serializable types, from their source and doc comments.

use std::{collections::BTreeMap, fs, path::Path};

use syn::{Attribute, Fields, GenericArgument, Item, Meta, PathArguments, Type};

use crate::{markdown, repository};

/// Serializable structs and enums, by name.
pub(crate) struct Types(pub BTreeMap<String, Item>);

impl Types {
    /// Reads the files and directories at `paths`, which start at the repository.
    pub(crate) fn read(paths: &[&str]) -> Self {
        let mut types = Self(BTreeMap::new());
        for path in paths {
            types.read_path(&repository().join(path));
        }
        types
    }

    fn read_path(&mut self, path: &Path) {
        if path.is_dir() {
            for entry in crate::checkout::entries(path) {
                self.read_path(&entry);
            }
        } else if path.extension().is_some_and(|ending| ending == "rs") {
            self.read_source(&fs::read_to_string(path).unwrap());
        }
    }

    fn read_source(&mut self, source: &str) {
        // Parsing is slow without optimization, and most files have no such type.
        if !source.contains("Serialize") {
            return;
        }
        for item in syn::parse_file(source).unwrap().items {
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

    /// Describes `root` and every type that it contains, except those in `seen`, which it extends.
    pub(crate) fn sections(&self, root: &str, seen: &mut Vec<String>) -> String {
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

    /// Returns the name, the type and the meaning of each field.
    pub(crate) fn fields(&self, fields: &Fields, seen: &mut Vec<String>) -> Vec<[String; 3]> {
        let mut rows = Vec::new();
        for field in fields {
            let serde = arguments(&field.attrs, "serde");
            let name = value_of(&serde, "rename").map(str::to_owned).or(field.ident.as_ref().map(ToString::to_string));
            if serde.trim() == "skip" {
                continue;
            }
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
            let snake = snake.collect::<String>()[1..].to_owned();
            let name = match value_of(&serde, "rename_all") {
                Some("snake_case") => snake,
                Some("kebab-case") => snake.replace('_', "-"),
                Some("SCREAMING_SNAKE_CASE") => snake.to_uppercase(),
                Some(other) => panic!("add the naming rule {other}"),
                None => name,
            };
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
            _ => panic!("the reference cannot describe the type of a field"),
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
