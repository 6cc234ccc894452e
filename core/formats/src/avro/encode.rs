//! JSON to Avro's binary encoding.

use std::collections::BTreeMap;

use lab_schema::avro::{Field, Kind, Schema, Type, TypeId};

use super::Avro;
use super::logical::{Logical, is_uuid};
use super::union::Class;
use crate::decimal::Decimal;
use crate::error::{Error, Problem, excerpt, list};
use crate::json::{Json, Member};
use crate::limits::{Budget, MAX_DEPTH};
use crate::wire::write_zigzag;

struct Encoder<'a> {
    types: &'a Schema,
    budget: &'a mut Budget,
    out: &'a mut Vec<u8>,
    /// The number of enclosing types. Defaults can make it grow without the JSON being deep.
    depth: usize,
    /// Whether the value is a field's default, which is written as the underlying type and without union wrappers.
    is_default: bool,
}

impl Avro {
    pub(crate) fn encode(&self, value: &Json, budget: &mut Budget, out: &mut Vec<u8>) -> Result<(), Error> {
        if let Some(schema) = self.raw_bytes() {
            out.extend_from_slice(&bytes(Logical::of(schema), value)?);
            return Ok(());
        }
        self.encode_datum(value, budget, out)
    }

    /// Writes Avro's binary encoding, without the serializers' special case for `bytes`.
    pub(crate) fn encode_datum(&self, value: &Json, budget: &mut Budget, out: &mut Vec<u8>) -> Result<(), Error> {
        Ok(Encoder { types: &self.types, budget, out, depth: 0, is_default: false }.value(self.types.root(), value)?)
    }
}

impl Encoder<'_> {
    fn value(&mut self, id: TypeId, value: &Json) -> Result<(), Problem> {
        self.budget.spend(1 + value.as_str().map_or(0, str::len) / 8)?;
        // A union and its branch are two types at one level of JSON.
        if self.depth > 2 * MAX_DEPTH + 1 {
            return Err(Problem::new(format!("is nested more than {MAX_DEPTH} levels deep")));
        }
        self.depth += 1;
        let schema = &self.types[id];
        let result = match (&schema.kind, value) {
            (Kind::Union(branches), _) => self.union(branches, value),
            (Kind::Record { name, fields }, Json::Object(members)) => self.record(&name.full, fields, members),
            (Kind::Array(id), Json::Array(items)) => {
                self.block(items, |this, index, item| this.value(*id, item).map_err(|problem| problem.in_item(index)))
            }
            (Kind::Map(id), Json::Object(members)) => self.block(members, |this, _, (key, value)| {
                this.sized(key.as_bytes());
                this.value(*id, value).map_err(|problem| problem.in_field(key))
            }),
            _ => self.scalar(schema, value),
        };
        self.depth -= 1;
        result
    }

    fn scalar(&mut self, schema: &Type, value: &Json) -> Result<(), Problem> {
        let expected = |description: &str| Problem::expected(description, value);
        let logical = Logical::of(schema).filter(|_| !self.is_default);
        match (&schema.kind, value) {
            (Kind::Null, Json::Null) => {}
            (Kind::Null, _) => return Err(expected("null")),
            (Kind::Boolean, &Json::Bool(value)) => self.out.push(u8::from(value)),
            (Kind::Boolean, _) => return Err(expected("true or false")),
            (Kind::Int | Kind::Long, _) => write_zigzag(integer(&schema.kind, logical, value)?, self.out),
            (Kind::Float, _) => self.out.extend(value.to_float::<f32>()?.to_le_bytes()),
            (Kind::Double, _) => self.out.extend(value.to_float::<f64>()?.to_le_bytes()),
            (Kind::String, Json::String(text)) if logical.is_none() || is_uuid(text) => self.sized(text.as_bytes()),
            (Kind::String, _) => return Err(expected(if logical.is_some() { "a UUID" } else { "a string" })),
            (Kind::Bytes, _) => self.sized(&bytes(logical, value)?),
            (&Kind::Fixed { size, .. }, _) => {
                let bytes = bytes(logical, value)?;
                let is_padded = logical.is_some() && bytes.len() < size;
                if bytes.len() != size && !is_padded {
                    return Err(Problem::new(format!("must have {size} bytes, but has {}", bytes.len())));
                }
                self.budget.spend(size)?;
                let sign = if bytes.first().is_some_and(|&byte| byte >= 0x80) { 0xff } else { 0 };
                self.out.extend(std::iter::repeat_n(sign, size - bytes.len()).chain(bytes));
            }
            (Kind::Enum { symbols, .. }, _) => {
                let index = symbols.iter().position(|symbol| Some(symbol.as_str()) == value.as_str());
                write_zigzag(index.ok_or_else(|| expected(&format!("one of {}", list(symbols))))? as i64, self.out);
            }
            (Kind::Array(_), _) => return Err(expected("an array")),
            (Kind::Map(_) | Kind::Record { .. } | Kind::Union(_), _) => return Err(expected("an object")),
        }
        Ok(())
    }

    fn record(&mut self, name: &str, fields: &[Field], members: &[Member]) -> Result<(), Problem> {
        self.budget.spend(members.len() + fields.len())?;
        let mut given: BTreeMap<_, _> = fields.iter().map(|field| (field.name.as_str(), None)).collect();
        for (key, value) in members {
            let unknown = || format!("is not in the record {}, which has {}", excerpt(name), field_names(fields));
            let slot = given.get_mut(&**key).ok_or_else(|| Problem::new(unknown()).in_field(key))?;
            if slot.replace(value).is_some() {
                return Err(Problem::new("appears twice").in_field(key));
            }
        }
        fields.iter().try_for_each(|field| {
            let result = match given[field.name.as_str()] {
                Some(value) => self.value(field.type_id, value),
                None => self.default(field),
            };
            result.map_err(|problem| problem.in_field(&field.name))
        })
    }

    fn default(&mut self, field: &Field) -> Result<(), Problem> {
        let text = field.default.as_ref().ok_or_else(|| Problem::new("is missing, and has no default"))?.to_string();
        self.budget.spend(text.len() / 8)?;
        let value = Json::parse(&text).map_err(Problem::new)?;
        let was_default = std::mem::replace(&mut self.is_default, true);
        let result = self.value(field.type_id, &value);
        self.is_default = was_default;
        match result {
            Err(_) if !self.budget.is_spent() => Err(Problem::new("is missing, and its default is not valid")),
            result => result,
        }
    }

    /// Writes the branch that a wrapper names, or else the first one that accepts the value.
    fn union(&mut self, branches: &[TypeId], value: &Json) -> Result<(), Problem> {
        let types = self.types;
        self.budget.spend(branches.len() / 8)?;
        let mut attempts = Vec::new();
        if let (Json::Object(members), false) = (value, self.is_default)
            && let [(label, inner)] = &members[..]
        {
            attempts.extend(branches.iter().position(|&id| types[id].kind.label() == label).map(|at| (at, inner)));
        }
        let class = Class::of_value(value);
        attempts.extend((0..branches.len()).filter(|&at| class.fits(&types[branches[at]])).map(|at| (at, value)));
        let (start, mut best) = (self.out.len(), None::<Problem>);
        for (index, value) in attempts {
            write_zigzag(index as i64, self.out);
            match self.value(branches[index], value) {
                Err(problem) if !self.budget.is_spent() => {
                    best = best.filter(|best| best.depth() >= problem.depth()).or(Some(problem));
                }
                result => return result,
            }
            self.out.truncate(start);
        }
        let labels = branches.iter().map(|&id| types[id].kind.label());
        Err(best.unwrap_or_else(|| Problem::expected(&format!("one of the types {}", list(labels)), value)))
    }

    /// Writes an array or a map as one block.
    fn block<T>(
        &mut self,
        items: &[T],
        mut write: impl FnMut(&mut Self, usize, &T) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        if !items.is_empty() {
            write_zigzag(items.len() as i64, self.out);
        }
        for (index, item) in items.iter().enumerate() {
            write(self, index, item)?;
        }
        self.out.push(0);
        Ok(())
    }

    fn sized(&mut self, bytes: &[u8]) {
        write_zigzag(bytes.len() as i64, self.out);
        self.out.extend(bytes);
    }
}

fn field_names(fields: &[Field]) -> String {
    if fields.is_empty() { "no fields".to_owned() } else { list(fields.iter().map(|field| &field.name)) }
}

fn integer(kind: &Kind, logical: Option<Logical>, value: &Json) -> Result<i64, Problem> {
    let is_long = matches!(kind, Kind::Long);
    let number = match (logical, value) {
        (Some(Logical::Temporal(temporal)), Json::String(text)) => temporal.parse(text),
        _ => value.as_integer(),
    };
    number.filter(|&number| is_long || i32::try_from(number).is_ok()).ok_or_else(|| match logical {
        Some(Logical::Temporal(temporal)) => Problem::expected(&temporal.description(), value),
        _ => Problem::expected(if is_long { "a long (64-bit integer)" } else { "an int (32-bit integer)" }, value),
    })
}

fn bytes(logical: Option<Logical>, value: &Json) -> Result<Vec<u8>, Problem> {
    if let Some(Logical::Decimal { precision, scale }) = logical {
        let text = if let &Json::Number(text) = value { Some(text) } else { value.as_str() };
        let expected =
            || format!("a decimal with at most {} digits before the point and {scale} after", precision - scale);
        let bytes = text.and_then(Decimal::parse).and_then(|number| number.to_bytes(scale, precision));
        return bytes.ok_or_else(|| Problem::expected(&expected(), value));
    }
    let bytes = value.as_str().and_then(|text| text.chars().map(|c| u8::try_from(c).ok()).collect());
    bytes.ok_or_else(|| Problem::expected("bytes, as a string of the characters \\u0000 to \\u00ff", value))
}
