//! Single message transformations of a record's value, after the classes in `org.apache.kafka.connect.transforms`.

use lab_common::sorted::SortedSet;
use serde_json::Value;

use super::convert::{Data, Datum};

const MAX_TRANSFORMS: usize = 6;
const MAX_TEXT_BYTES: usize = 1000;

/// The syntax of each transformation. Its first word is the name, and the others give its settings.
const USAGES: [&str; 5] = [
    "MaskField fields=A,B [replacement=TEXT]",
    "ReplaceField [exclude=A,B] [renames=OLD:NEW]",
    "InsertField static.field=NAME static.value=TEXT",
    "HoistField field=NAME",
    "ExtractField field=NAME",
];

#[derive(Clone, Debug, PartialEq)]
pub(in crate::client::application) enum Transform {
    Mask { fields: Vec<String>, replacement: Option<String> },
    Replace { exclude: Vec<String>, renames: Vec<(String, String)> },
    Insert { field: String, value: String },
    Hoist(String),
    Extract(String),
}

/// Parses a chain such as `HoistField field=line | MaskField fields=line`, and returns each part with its text.
pub(super) fn parse_transforms(text: &str) -> Result<Vec<(String, Transform)>, String> {
    if text.len() > MAX_TEXT_BYTES || text.split('|').count() > MAX_TRANSFORMS {
        return Err(format!("transforms is too long; write at most {MAX_TRANSFORMS} in {MAX_TEXT_BYTES} bytes"));
    }
    let parse = |part: &str| {
        let words: Vec<&str> = part.split_whitespace().collect();
        let name = |usage: &'static str| usage.split(' ').next().unwrap_or_default();
        let invalid = |why: String| format!("the transformation {:?} is invalid: {why}", part.trim());
        let usage = USAGES.into_iter().find(|usage| words.first() == Some(&name(usage)));
        let usage = usage.ok_or_else(|| invalid(format!("the transformations are {}", USAGES.map(name).join(", "))))?;
        let transform = Transform::parse(&words, usage).ok_or_else(|| invalid(format!("write {usage}")))?;
        Ok((words.join(" "), transform))
    };
    text.split('|').filter(|_| !text.trim().is_empty()).map(parse).collect()
}

impl Transform {
    fn parse(words: &[&str], usage: &str) -> Option<Self> {
        let settings: Vec<_> = words[1..].iter().map(|word| word.split_once('=')).collect::<Option<_>>()?;
        let is_known = |name| usage.split([' ', '[']).any(|it| it.split_once('=').is_some_and(|it| it.0 == name));
        if settings.is_empty() || !settings.iter().all(|(name, value)| is_known(*name) && !value.is_empty()) {
            return None;
        }
        let get = |name: &str| settings.iter().rfind(|it| it.0 == name).map(|it| it.1.to_owned());
        let list = |name| get(name).map(|text| text.split(',').map(String::from).collect::<Vec<_>>());
        let rename = |pair: String| pair.split_once(':').map(|(old, new)| (old.into(), new.into()));
        Some(match words[0] {
            "MaskField" => Self::Mask { fields: list("fields")?, replacement: get("replacement") },
            "ReplaceField" => Self::Replace {
                exclude: list("exclude").unwrap_or_default(),
                renames: list("renames").unwrap_or_default().into_iter().map(rename).collect::<Option<_>>()?,
            },
            "InsertField" => Self::Insert { field: get("static.field")?, value: get("static.value")? },
            "HoistField" => Self::Hoist(get("field")?),
            _ => Self::Extract(get("field")?),
        })
    }

    pub(super) fn label(&self) -> String {
        match self {
            Self::Mask { fields, .. } => format!("Mask {}", fields.join(" and ")),
            Self::Replace { exclude, renames } => {
                let removals = exclude.iter().map(|field| format!("Remove {field}"));
                let renames = renames.iter().map(|(old, new)| format!("Rename {old} to {new}"));
                removals.chain(renames).collect::<Vec<_>>().join(". ")
            }
            Self::Insert { field, .. } => format!("Add the field {field}"),
            Self::Hoist(field) => format!("Wrap it in the field {field}"),
            Self::Extract(field) => format!("Keep only the value of {field}"),
        }
    }

    /// Transforms `data`. The error is the exception.
    pub(super) fn apply(&self, data: &mut Data) -> Result<(), String> {
        let has_schema = data.has_schema;
        let fields = match (self, &mut data.datum) {
            (Self::Hoist(field), datum) => {
                *datum = Datum::Fields(vec![(field.clone(), datum.clone())]);
                return Ok(());
            }
            (_, Datum::Scalar(Value::Null)) => return Ok(()),
            // `Requirements.requireStruct` and `requireMap`.
            (_, Datum::Scalar(_)) => {
                let needed = if has_schema { "Struct" } else { "Map" };
                return Err(format!("DataException: only {needed} objects are supported, but the value has no fields"));
            }
            (_, Datum::Fields(fields)) => fields,
        };
        match self {
            Self::Mask { fields: masked, replacement } => {
                for name in masked {
                    match fields.iter_mut().find(|(field, _)| field == name) {
                        Some((_, datum)) => *datum = mask(datum, replacement.as_deref())?,
                        // A missing field is no error: a `Struct` stays as it is, and a `Map` gains a null.
                        None if has_schema => {}
                        None => fields.push((name.clone(), Datum::NULL)),
                    }
                }
            }
            Self::Replace { exclude, renames } => {
                fields.retain(|(field, _)| !exclude.contains(field));
                for (field, _) in fields.iter_mut() {
                    if let Some((_, new)) = renames.iter().find(|(old, _)| old == field) {
                        field.clone_from(new);
                    }
                }
            }
            Self::Insert { field, value } => fields.push((field.clone(), Datum::Scalar(value.as_str().into()))),
            Self::Extract(name) => {
                let found = fields.iter().find(|(field, _)| field == name).map(|(_, datum)| datum.clone());
                let unknown = || format!("IllegalArgumentException: Unknown field: {name}");
                data.datum = found.or((!has_schema).then_some(Datum::NULL)).ok_or_else(unknown)?;
                return Ok(());
            }
            Self::Hoist(_) => {}
        }
        remove_duplicates(fields, has_schema)
    }
}

/// Keeps the last of the fields with one name, as a `Map` does. A schema rejects them instead (`SchemaBuilder.field`).
fn remove_duplicates(fields: &mut Vec<(String, Datum)>, has_schema: bool) -> Result<(), String> {
    let mut names = SortedSet::new();
    for at in (0..fields.len()).rev() {
        if !names.insert(fields[at].0.clone()) {
            if has_schema {
                return Err(format!("SchemaBuilderException: the field {} exists twice", fields[at].0));
            }
            fields.remove(at);
        }
    }
    Ok(())
}

/// Returns the empty value of the field's type, or `replacement` in that type (`MaskField.masked`).
fn mask(datum: &Datum, replacement: Option<&str>) -> Result<Datum, String> {
    let unfit = |text| format!("DataException: the replacement {text} does not fit the type of the field");
    Ok(Datum::Scalar(match (datum, replacement) {
        (Datum::Scalar(Value::Null), _) => Value::Null,
        (Datum::Scalar(Value::String(_)), text) => text.unwrap_or_default().into(),
        (Datum::Scalar(Value::Number(_)), None) => 0.into(),
        (Datum::Scalar(Value::Number(_)), Some(text)) => text.parse::<i64>().map_err(|_| unfit(text))?.into(),
        (_, Some(text)) => return Err(unfit(text)),
        (Datum::Scalar(Value::Bool(_)), None) => false.into(),
        (Datum::Scalar(_), None) => Value::Array(Vec::new()),
        (Datum::Fields(_), None) => return Ok(Datum::Fields(Vec::new())),
    }))
}
