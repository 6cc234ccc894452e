//! Generated pairs of JSON Schemas: a compatible reader without risks accepts every value that the writer accepts.
//! A reader with risks rejects a value only because several branches of a `oneOf` match it.

use fastrand::Rng;
use lab_formats::Format::Json;
use lab_formats::Schema;
use serde_json::{Map, Value, json};

use crate::parse_with;

const NAMES: [&str; 3] = ["a", "b", "ab"];
const TYPES: [&str; 7] = ["null", "boolean", "integer", "number", "string", "array", "object"];

fn value(random: &mut Rng, depth: usize) -> Value {
    match random.u8(..if depth == 2 { 5 } else { 10 }) {
        0 => random.choice([json!(null), json!(true), json!(false)]).unwrap(),
        1 => json!(random.i8(-1..5)),
        2 => json!(f64::from(random.i8(-1..6)) / 2.0),
        3 | 4 => json!(random.choice(["", "a", "b", "ab", "bab"])),
        5 | 6 => (0..random.u8(..4)).map(|_| value(random, depth + 1)).collect(),
        _ => (0..random.u8(..4))
            .map(|_| (random.choice(["a", "b", "ab", "ba", "c"]).unwrap(), value(random, depth + 1)))
            .collect(),
    }
}

fn schema(random: &mut Rng, depth: usize) -> Value {
    match random.u8(..12) {
        0 => json!(false),
        1 if depth > 0 => json!({"$ref": "#"}),
        _ => (0..random.u8(..if depth == 0 { 5 } else { 3 }))
            .map(|_| keyword(random, depth))
            .collect::<Map<_, _>>()
            .into(),
    }
}

/// Generates any keyword but `default`, which makes a missing required property compatible by Confluent's rule.
fn keyword(random: &mut Rng, depth: usize) -> (String, Value) {
    let simple = "type type type enum const minimum maximum exclusiveMinimum exclusiveMaximum multipleOf minLength \
                  maxLength pattern minItems maxItems uniqueItems required required minProperties maxProperties \
                  dependentRequired";
    let nested = "properties properties properties patternProperties additionalProperties additionalProperties items \
                  prefixItems contains propertyNames dependentSchemas allOf anyOf anyOf oneOf oneOf not if then else \
                  unevaluatedProperties unevaluatedItems";
    let names: Vec<_> = (if depth < 3 && random.bool() { nested } else { simple }).split(' ').collect();
    let name = random.choice(names).unwrap();
    let child = |random: &mut Rng| schema(random, depth + 1);
    let contents = match name {
        "type" => (0..random.u8(1..3)).map(|_| random.choice(TYPES)).collect(),
        "enum" => (0..random.u8(1..4)).map(|_| value(random, 1)).collect(),
        "const" => value(random, 2),
        "multipleOf" => json!(random.choice([0.5, 1.0, 1.5, 2.0])),
        "pattern" => json!(random.choice(["^a", "b$"])),
        "uniqueItems" => json!(true),
        "required" => json!([random.choice(NAMES)]),
        "dependentRequired" => json!({random.choice(NAMES).unwrap(): [random.choice(NAMES)]}),
        "properties" | "dependentSchemas" => {
            (0..random.u8(1..3)).map(|_| (random.choice(NAMES).unwrap(), child(random))).collect()
        }
        "patternProperties" => json!({random.choice(["^a", "b$"]).unwrap(): child(random)}),
        "prefixItems" | "allOf" | "anyOf" | "oneOf" => (0..random.u8(1..4)).map(|_| child(random)).collect(),
        _ if simple.split(' ').any(|it| it == name) => json!(random.u8(..4)),
        _ => child(random),
    };
    (name.to_owned(), contents)
}

/// Adds, removes or replaces one keyword at a random depth. The result may be invalid.
fn mutate(target: &mut Value, random: &mut Rng) {
    match target {
        Value::Array(items) if !items.is_empty() && random.bool() => {
            let index = random.usize(..items.len());
            mutate(&mut items[index], random);
        }
        Value::Array(items) if random.bool() => _ = items.pop(),
        Value::Array(items) => items.push(schema(random, 2)),
        Value::Object(members) => match (random.choice(members.keys().cloned()), random.u8(..4)) {
            (Some(name), 0) => _ = members.remove(&name),
            (Some(name), 1 | 2) => mutate(&mut members[&name], random),
            _ => members.extend([keyword(random, 1)]),
        },
        Value::Number(_) => *target = json!(random.u8(..4)),
        _ => *target = schema(random, 2),
    }
}

fn parse(schema: &Value) -> Option<Schema> {
    let mut schema = schema.as_object()?.clone();
    schema.insert("$schema".into(), "https://json-schema.org/draft/2020-12/schema".into());
    parse_with(Json, &Value::from(schema).to_string(), &[]).ok()
}

/// Replaces each `oneOf` with an `anyOf`, so that its branches may overlap.
fn allow_overlap(schema: &mut Value) {
    match schema {
        Value::Array(items) => items.iter_mut().for_each(allow_overlap),
        Value::Object(members) => {
            members.values_mut().for_each(allow_overlap);
            let Some(branches) = members.remove("oneOf") else { return };
            // The schema may have an `anyOf` already.
            if let Value::Array(parts) = members.entry("allOf").or_insert(json!([])) {
                parts.push(json!({"anyOf": branches}));
            }
        }
        _ => {}
    }
}

/// Compares generated pairs. Returns the number of values that were read without risks, and the number with risks.
fn check_pairs(generate: fn(&mut Rng) -> Value) -> [usize; 2] {
    let mut random = Rng::with_seed(1);
    let mut checked = [0, 0];
    let values: Vec<_> = (0..500).map(|_| value(&mut random, 0).to_string()).collect();
    for _ in 0..if std::env::var_os("LAB_FULL").is_some() { 10_000 } else { 300 } {
        let first = generate(&mut random);
        let mut second = first.clone();
        (0..random.u8(1..4)).for_each(|_| mutate(&mut second, &mut random));
        for (read, written) in [(&first, &second), (&second, &first)] {
            let (Some(mut reader), Some(writer)) = (parse(read), parse(written)) else { continue };
            assert_eq!(reader.violations_reading(&reader), []);
            if read == written || !reader.violations_reading(&writer).is_empty() {
                continue;
            }
            let has_risks = !reader.risks(&writer).is_empty();
            if has_risks {
                let has = |keyword| reader.text().contains(&format!("\"{keyword}\""));
                // Under these keywords, a subschema that accepts more can make the whole schema accept less.
                if has("not") || has("if") {
                    continue;
                }
                let mut relaxed = read.clone();
                allow_overlap(&mut relaxed);
                reader = parse(&relaxed).unwrap();
            }
            for value in (0..100).map(|_| &values[random.usize(..values.len())]) {
                if writer.encode(1, value, None).is_ok() {
                    assert_eq!(reader.encode(1, value, None).err(), None, "{value} of {writer:?} read as {reader:?}");
                    checked[usize::from(has_risks)] += 1;
                }
            }
        }
    }
    checked
}

#[test]
fn compatible_readers_accept_every_written_value() {
    let [without_risks, _] = check_pairs(|random| schema(random, 0));
    assert!(without_risks > 5000, "{without_risks}");
}

#[test]
fn an_accepted_change_to_one_of_loses_values_only_by_overlap() {
    let [_, with_risks] = check_pairs(|random| json!({"oneOf": [schema(random, 1), schema(random, 1)]}));
    assert!(with_risks > 500, "{with_risks}");
}
