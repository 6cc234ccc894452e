//! Mutates a valid request by making any part of it null, empty, duplicated, unknown, negative or extreme.

use fastrand::Rng;

use super::{
    generate::TOPICS,
    generate_batch,
    names::{self, PREFIX},
    request::Request,
    schema::{Api, Field, Kind},
    value::Value,
};

/// Applies one random mutation to `request`. It usually changes one field's value. Otherwise it changes the client id,
/// adds an unknown tagged field, or truncates or pads the encoded request.
pub(super) fn mutate(rng: &mut Rng, api: &Api, request: &mut Request) {
    match rng.u8(..40) {
        0 => request.unknown_tag = true,
        1 => request.cut = rng.usize(1..12),
        2 => request.trailing = rng.usize(1..6),
        3 => {
            let others: [Option<&[u8]>; 5] = [None, Some(b""), Some(b"\xff\xfe"), Some(b"a b"), Some(&[b'x'; 300])];
            request.client_id = others[rng.usize(..5)].map(Into::into);
        }
        _ => {
            let mut places = 0;
            let version = request.version;
            each_place(&api.request.fields, &mut request.body, version, &mut |_, _, _| places += 1);
            if places == 0 {
                return;
            }
            let chosen = rng.usize(..places);
            let mut at = 0;
            each_place(&api.request.fields, &mut request.body, version, &mut |field, kind, value| {
                if at == chosen {
                    change(rng, api, field, kind, value);
                }
                at += 1;
            });
        }
    }
}

/// Calls `visit` on every field and array element of `body` that exists in this API `version`, parents before their
/// children.
fn each_place(fields: &[Field], body: &mut Value, version: i16, visit: &mut dyn FnMut(&Field, &Kind, &mut Value)) {
    let Value::Struct(values) = body else { return };
    for (field, value) in fields.iter().zip(values) {
        if field.versions.contains(version) {
            place(field, &field.kind, value, version, visit);
        }
    }
}

fn place(
    field: &Field,
    kind: &Kind,
    value: &mut Value,
    version: i16,
    visit: &mut dyn FnMut(&Field, &Kind, &mut Value),
) {
    visit(field, kind, value);
    match (kind, value) {
        (Kind::Array(element), Value::Array(items)) => {
            items.iter_mut().for_each(|item| place(field, element, item, version, visit));
        }
        (Kind::Struct(fields), value) => each_place(fields, value, version, visit),
        _ => {}
    }
}

fn change(rng: &mut Rng, api: &Api, field: &Field, kind: &Kind, value: &mut Value) {
    *value = match (kind, &*value) {
        (Kind::Bool, Value::Bool(on)) => Value::Bool(!on),
        (Kind::Int(size), Value::Int(number)) => change_number(rng, api, field, *size as u32, *number),
        (Kind::Uint16 | Kind::Uint32, Value::Int(number)) => change_number(rng, api, field, 2, *number),
        (Kind::Float64, _) => Value::Float([0.0, -1.0, f64::NAN, f64::INFINITY, f64::MIN_POSITIVE][rng.usize(..5)]),
        (Kind::Text, Value::Text(text)) => change_text(rng, text),
        (Kind::Text, _) => Value::text(""),
        (Kind::Uuid, _) => Value::Uuid(match rng.u8(..5) {
            0 => [0; 16],
            1 => [7; 16],
            2 => [&[0; 15][..], &[1]].concat().try_into().expect("16 bytes"),
            _ => names::topic_id(rng.usize(..TOPICS.len())),
        }),
        (Kind::Bytes, Value::Bytes(bytes)) => match rng.u8(..5) {
            0 => Value::Null,
            1 => Value::Bytes(Vec::new()),
            2 => Value::Bytes(vec![0xff; 5]),
            3 => Value::Bytes(bytes[..bytes.len() / 2].to_vec()),
            _ => Value::Bytes([bytes.as_slice(), &[0, 1, 2]].concat()),
        },
        (Kind::Records, Value::Batches(batches)) => match rng.u8(..10) {
            0 => Value::Null,
            1 => Value::Bytes(Vec::new()),
            2 => Value::Bytes(
                b"garbage that is no batch at all, but long enough to be taken for the header of one".to_vec(),
            ),
            3 => Value::Batches([batches.as_slice(), &[generate_batch::valid(rng)]].concat()),
            _ => Value::Batches(vec![generate_batch::malformed(rng)]),
        },
        (Kind::Array(element), Value::Array(items)) => change_array(rng, element, items.clone()),
        (Kind::Array(_), _) => Value::Array(Vec::new()),
        (Kind::Struct(_), Value::Null) => return,
        (Kind::Struct(_), _) if field.nullable.contains(i16::MAX) && rng.bool() => Value::Null,
        _ => return,
    };
}

fn change_number(rng: &mut Rng, api: &Api, field: &Field, size: u32, number: i64) -> Value {
    let most = i64::MAX >> (64 - 8 * size);
    let name = field.name.to_ascii_lowercase();
    let waits = ["wait", "timeout"].iter().any(|word| name.contains(word));
    let parks = matches!(api.name(), "Fetch" | "ShareFetch" | "Produce" | "JoinGroup" | "DeleteRecords");
    let of: &[i64] = match (waits && parks, rng.u8(..3)) {
        // Avoid values that would delay the response indefinitely.
        (true, _) => &[0, -1, 1, !most],
        // Avoid short timeouts, which could expire on one side only.
        (false, _) if waits => &[0, -1, -2, !most, most],
        (false, 0) => &[most, !most, most - 1],
        (false, _) => &[number.wrapping_add(1), number.wrapping_sub(1), 0, -1, -2, 1, 2, 3, 4, 5, 100],
    };
    Value::Int(of[rng.usize(..of.len())])
}

fn change_text(rng: &mut Rng, text: &[u8]) -> Value {
    match rng.u8(..12) {
        0 | 1 => Value::Null,
        2 => Value::text(""),
        3 => Value::text(&format!("{PREFIX}{}", ["u", "", "a ", ".", "é", "a/b", "a\0"][rng.usize(..7)])),
        4 => Value::Text([text, b"\xff\xc3"].concat()),
        5 => Value::Text([PREFIX.as_bytes(), &vec![b'l'; [238, 239, 300, 32_000][rng.usize(..4)]]].concat()),
        6 => Value::text([" ", ".", "..", "0", "-1", "true", "null", "__consumer_offsets"][rng.usize(..8)]),
        7 => {
            let (prefix, name) = text.split_at(text.len().min(PREFIX.len()));
            Value::Text([prefix, &name.to_ascii_uppercase()].concat())
        }
        8 => Value::Text([text, b" "].concat()),
        9 => Value::text(&format!("compare-{}", names::member(1))),
        _ => Value::text(&format!("{PREFIX}{}", TOPICS[rng.usize(..TOPICS.len())])),
    }
}

fn change_array(rng: &mut Rng, element: &Kind, mut items: Vec<Value>) -> Value {
    match rng.u8(..6) {
        0 => return Value::Null,
        1 => items.clear(),
        2 => items.push(Value::element(element)),
        3 => drop(items.pop()),
        _ if items.is_empty() => items.push(Value::element(element)),
        _ => items.push(items[rng.usize(..items.len())].clone()),
    }
    Value::Array(items)
}
