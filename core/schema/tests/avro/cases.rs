//! The pairs of schemas on which this crate is compared with Apache Avro's Java library. `cargo xtask avro` compiles
//! this file too.
//!
//! A pair is a random schema and a copy with a few changes. The changes ignore validity, so many copies are invalid.

use fastrand::Rng;
use serde_json::{Value, json};

const GENERATED: u64 = 6000;
const PRIMITIVES: [&str; 8] = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];
const NAMESPACES: [&str; 3] = ["shop", "shop.eu", ""];
const FIELDS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
const SYMBOLS: [&str; 4] = ["NEW", "PAID", "SENT", "LOST"];
const LOGICAL_TYPES: [&str; 6] = ["date", "decimal", "uuid", "timestamp-millis", "timestamp-micros", "duration"];
const ATTRIBUTES: [&str; 11] =
    ["type", "name", "namespace", "aliases", "fields", "symbols", "default", "size", "items", "values", "order"];

/// Two schemas. Each is the texts of its references, followed by its own.
pub(super) type Case = [Vec<String>; 2];

/// Returns each schema of `testdata/schemas.txt` paired with itself, and then the generated pairs.
pub(super) fn all() -> Vec<Case> {
    let listed = include_str!("../../testdata/schemas.txt").lines().filter(|it| !it.is_empty() && !it.starts_with('#'));
    listed.map(|text| [vec![text.into()], vec![text.into()]]).chain((0..GENERATED).map(generate)).collect()
}

/// Returns the first line of `testdata/verdicts.txt`, whose FNV-1a hash ties the verdicts to these cases.
pub(super) fn header(cases: &[Case]) -> String {
    let bytes = cases.iter().flatten().flatten().flat_map(|text| text.bytes());
    let hash =
        bytes.fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3));
    format!("# Recorded by `cargo xtask avro --rewrite` for {} cases with the hash {hash:016x}.", cases.len())
}

fn generate(seed: u64) -> Case {
    let mut random = Generator { rng: Rng::with_seed(seed), names: Vec::new() };
    let mut schemas = Vec::from_iter(random.one_in(6).then(|| random.record("", 1)));
    schemas.push(if random.one_in(5) { random.schema("", 2) } else { random.record("", 3) });
    let original = schemas.iter().map(Value::to_string).collect();
    for _ in 0..random.rng.u32(1..=3) {
        let index = random.below(schemas.len());
        // A reference is parsed leniently, unlike in Java, so it must stay valid.
        let is_reference = index + 1 < schemas.len();
        random.change(&mut schemas[index], is_reference);
    }
    [original, schemas.iter().map(Value::to_string).collect()]
}

struct Generator {
    rng: Rng,
    /// The full names of the types so far, including the records that are not complete.
    names: Vec<String>,
}

impl Generator {
    fn below(&mut self, limit: usize) -> usize {
        self.rng.u32(..limit as u32) as usize
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())].clone()
    }

    fn schema(&mut self, namespace: &str, depth: u32) -> Value {
        match self.below(if depth == 0 { 9 } else { 17 }) {
            0 => {
                let (base, logical) = (self.pick(&["int", "long", "bytes", "string"]), self.pick(&LOGICAL_TYPES));
                json!({"type": base, "logicalType": logical, "precision": self.rng.u32(4..7), "scale": self.below(3)})
            }
            1 => {
                let (mut schema, count) = (self.named("enum", namespace).0, 1 + self.below(3));
                schema["symbols"] = json!(SYMBOLS[..count]);
                if self.one_in(3) {
                    schema["default"] = json!(SYMBOLS[0]);
                }
                schema
            }
            2 => {
                let mut schema = self.named("fixed", namespace).0;
                schema["size"] = json!(self.pick(&[4, 12, 16]));
                schema
            }
            3 | 4 if !self.names.is_empty() => {
                let name = self.pick(&self.names.clone());
                json!(
                    name.strip_prefix(namespace)
                        .and_then(|it| it.strip_prefix('.'))
                        .filter(|it| !it.contains('.'))
                        .unwrap_or(&name)
                )
            }
            9 => json!({"type": "array", "items": self.schema(namespace, depth - 1)}),
            10 => json!({"type": "map", "values": self.schema(namespace, depth - 1)}),
            11..=13 => {
                let mut branches = Vec::from_iter((!self.one_in(3)).then(|| json!("null")));
                for _ in 0..=self.below(2) {
                    let branch = self.schema(namespace, depth - 1);
                    branches.extend(branch.as_array().cloned().unwrap_or_else(|| vec![branch]));
                }
                let earlier = |(index, branch): &(usize, &Value)| !branches[..*index].contains(branch);
                branches.iter().enumerate().filter(earlier).map(|(_, branch)| branch.clone()).collect()
            }
            14..=16 => self.record(namespace, depth),
            _ => json!(self.pick(&PRIMITIVES)),
        }
    }

    /// Starts the definition of a type with a new name. Returns it, and its namespace.
    fn named(&mut self, keyword: &str, enclosing: &str) -> (Value, String) {
        let (simple, other) = (format!("T{}", self.names.len()), self.pick(&NAMESPACES));
        let qualify = |namespace: &str| format!("{namespace}.{simple}").trim_start_matches('.').to_owned();
        let (schema, namespace) = match self.below(4) {
            0 => (json!({"type": keyword, "name": simple, "namespace": other}), other),
            1 if !other.is_empty() => (json!({"type": keyword, "name": qualify(other)}), other),
            _ => (json!({"type": keyword, "name": simple}), enclosing),
        };
        self.names.push(qualify(namespace));
        (schema, namespace.into())
    }

    fn record(&mut self, enclosing: &str, depth: u32) -> Value {
        let ((mut schema, namespace), count) = (self.named("record", enclosing), 1 + self.below(3));
        schema["fields"] = FIELDS[..count].iter().map(|name| self.field(name, &namespace, depth - 1)).collect();
        schema
    }

    fn field(&mut self, name: &str, namespace: &str, depth: u32) -> Value {
        let mut field = json!({"name": name, "type": self.schema(namespace, depth)});
        if let Some(default) = self.value(&field["type"]).filter(|_| self.one_in(3)) {
            field["default"] = default;
        }
        field
    }

    /// Returns a valid default for `schema`, unless that needs the definition behind a name.
    fn value(&mut self, schema: &Value) -> Option<Value> {
        if let Some(branches) = schema.as_array() {
            let branch = branches.get(self.below(branches.len().max(1)))?;
            return self.value(branch);
        }
        Some(match schema.get("type").unwrap_or(schema).as_str()? {
            "null" => Value::Null,
            "boolean" => json!(true),
            "int" => json!(7),
            "long" => json!(1_i64 << 40),
            "float" | "double" => json!(2.5),
            "bytes" | "string" | "fixed" | "enum" => json!(SYMBOLS[0]),
            "array" => self.value(&schema["items"]).into_iter().collect(),
            "map" => self.value(&schema["values"]).map(|value| ("key", value)).into_iter().collect(),
            "record" => {
                let entry = |field: &Value| Some((field["name"].as_str()?.to_owned(), self.value(&field["type"])?));
                schema["fields"].as_array()?.iter().map(entry).collect::<Option<_>>()?
            }
            _ => return None,
        })
    }

    /// Changes a random type within `root`.
    fn change(&mut self, root: &mut Value, must_stay_valid: bool) {
        let mut pointers = Vec::new();
        collect_types(root, String::new(), &mut pointers);
        let schema = root.pointer_mut(&self.pick(&pointers)).expect("the pointer was just collected");
        let keyword = schema["type"].as_str().unwrap_or_default().to_owned();
        match (keyword.as_str(), self.below(10)) {
            ("record", _) if must_stay_valid => {
                let field = json!({"name": format!("x{}", self.rng.u32(..)), "type": "int"});
                self.edit_array(&mut schema["fields"], field, 1);
            }
            ("fixed", _) if must_stay_valid => schema["size"] = json!(8),
            _ if must_stay_valid => {}
            (_, 0) => self.corrupt(schema),
            ("record" | "enum" | "fixed", 1..=3) => self.rename(schema),
            ("record", 4..=8) => self.change_fields(&mut schema["fields"]),
            ("enum", 4..=7) => self.edit_array(&mut schema["symbols"], json!(SYMBOLS[3]), 3),
            ("enum", 8) => schema["default"] = self.pick(&[Value::Null, json!(SYMBOLS[0]), json!(SYMBOLS[1])]),
            ("fixed", 4..=6) => schema["size"] = json!(self.pick(&[4, 12, 16])),
            ("fixed" | "int" | "long" | "bytes" | "string", 4..=8) => {
                schema["logicalType"] = json!(self.pick(&LOGICAL_TYPES));
                schema["precision"] = json!(self.rng.u32(4..7));
            }
            (_, 1..=7) if schema.is_array() => {
                let branch = self.schema("", 1);
                self.edit_array(schema, branch, 3);
            }
            (_, 8) if schema.is_array() => *schema = schema[self.below(2)].clone(),
            (_, 1 | 2 | 9) => *schema = json!([self.pick(&["null", "null", "string", "double"]), schema]),
            (_, 3) => *schema = self.schema("", 2),
            _ => *schema = json!(self.pick(&PRIMITIVES)),
        }
    }

    /// Appends `new`, removes an element or reverses the array, choosing among the first `choices` of these.
    fn edit_array(&mut self, array: &mut Value, new: Value, choices: usize) {
        let Some(items) = array.as_array_mut() else { return };
        match self.below(choices) {
            1 if !items.is_empty() => drop(items.remove(self.below(items.len()))),
            2 => items.reverse(),
            _ => items.push(new),
        }
    }

    /// Changes the name or namespace of a named type, and perhaps adds an alias, which may or may not be the old name.
    fn rename(&mut self, schema: &mut Value) {
        let old = schema["name"].as_str().unwrap_or_default().to_owned();
        if self.one_in(4) {
            schema["namespace"] = json!(self.pick(&NAMESPACES));
            return;
        }
        schema["name"] = json!(self.pick(&["Renamed", "Renamed", "shop.Renamed", "other.T0", "T1"]));
        if !self.one_in(3) {
            let qualified = format!("{}.{old}", self.pick(&NAMESPACES));
            schema["aliases"] = json!([self.pick(&[&old, &old, &qualified])]);
        }
    }

    fn change_fields(&mut self, fields: &mut Value) {
        let (name, index) = (self.pick(&FIELDS[3..]), self.below(2));
        match (self.below(8), fields.get_mut(index).and_then(Value::as_object_mut)) {
            (0, Some(field)) => {
                let old = field.insert("name".into(), json!(name));
                field.insert("aliases".into(), json!([old]));
            }
            (1, Some(field)) => drop(field.insert("aliases".into(), json!([self.pick(&FIELDS)]))),
            (2, Some(field)) => drop(field.insert("name".into(), json!(name))),
            (3, Some(field)) => drop(field.insert("default".into(), self.junk())),
            _ => {
                let field = self.field(name, "", 1);
                self.edit_array(fields, field, 3);
            }
        }
    }

    /// Removes an attribute of a type or of its first field, or gives it an arbitrary value.
    fn corrupt(&mut self, schema: &mut Value) {
        let pointer = if self.one_in(2) && schema.pointer("/fields/0").is_some() { "/fields/0" } else { "" };
        let (attribute, junk) = (self.pick(&ATTRIBUTES), self.junk());
        match schema.pointer_mut(pointer).expect("the pointer was just checked") {
            Value::Object(object) if self.one_in(3) => drop(object.remove(attribute)),
            Value::Object(object) => drop(object.insert(attribute.into(), junk)),
            other => *other = junk,
        }
    }

    fn junk(&mut self) -> Value {
        let junk = json!([null, true, 0, -1, 1.5, 3e9, 3_000_000_000_u32, "", "x", "9x", "a-b", "a.b", "int", "1.5", "NaN",
            [], [1], ["x"], ["x", "x"], {}, {"a": 1}, {"type": "long"}]);
        self.pick(junk.as_array().expect("it is an array"))
    }
}

/// Adds the JSON pointer of `schema`, and those of the types within it.
fn collect_types(schema: &Value, pointer: String, pointers: &mut Vec<String>) {
    let indexes = |array: &Value| 0..array.as_array().map_or(0, Vec::len);
    let branches = indexes(schema).map(|index| format!("/{index}"));
    let fields = indexes(&schema["fields"]).map(|index| format!("/fields/{index}/type"));
    for step in branches.chain(fields).chain(["/items".into(), "/values".into()]) {
        if let Some(inner) = schema.pointer(&step) {
            collect_types(inner, format!("{pointer}{step}"), pointers);
        }
    }
    pointers.push(pointer);
}
