//! Which spellings of an Avro schema or a JSON Schema are the same schema.

use lab_formats::Format::{Avro, Json};

use crate::{parse, parse_with};

const CART: &str = r#"{"type":"record","name":"shop.Cart","doc":"A cart","aliases":["shop.Bag","Basket"],"fields":[
    {"name":"rate","type":"double","default":1.50,"aliases":["a","b"]},
    {"name":"sum","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},
    {"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","PAID"],"default":"NEW"}},
    {"name":"hash","type":{"type":"fixed","name":"Hash","size":4},"doc":"A hash"},
    {"name":"next","type":["null","Cart",{"type":"array","items":"string"}]}]}"#;

#[track_caller]
fn assert_carts(changes: &[(&str, &str)], expected: bool) {
    let cart = parse(Avro, CART);
    for (old, new) in changes {
        assert!(CART.contains(old), "{old}");
        let changed = parse(Avro, &CART.replace(old, new));
        assert_eq!([cart.is_equivalent(&changed), changed.is_equivalent(&cart)], [expected; 2], "{old} as {new}");
    }
}

#[test]
fn avro_ignores_what_java_prints_differently() {
    let changes = [
        ("1.50", "1.5"),
        ("1.50", "15E-1"),
        (r#""precision":9,"scale":2"#, r#""scale":2,"precision":9"#),
        (r#"["shop.Bag","Basket"]"#, r#"["shop.Basket","Bag"]"#),
        (r#"["a","b"]"#, r#"["b","a"],"order":"ASCENDING""#),
        (r#""name":"shop.Cart""#, r#""name":"Cart","namespace":"shop""#),
        (r#""items":"string""#, r#""name":"dropped","items":{"type":"string","doc":"Dropped"}"#),
    ];
    assert_carts(&changes, true);
}

#[test]
fn avro_keeps_every_other_difference() {
    let changes = [
        ("1.50", "1.51"),
        ("A cart", "The cart"),
        ("A hash", "The hash"),
        ("shop.Bag", "store.Bag"),
        ("\"Hash\"", "\"Digest\""),
        ("\"rate\"", "\"ratio\""),
        ("\"size\":4", "\"size\":5"),
        ("\"scale\":2", "\"scale\":3"),
        ("\"PAID\"", "\"SENT\""),
        (r#""default":"NEW""#, r#""default":"PAID""#),
        (r#"["a","b"]"#, r#"["a"]"#),
        (r#"["a","b"]"#, r#"["a","b"],"order":"ignore""#),
        (r#"["a","b"]"#, r#"["a","b"],"owner":"sales""#),
        (r#""null","Cart""#, r#""Cart","null""#),
        (r#""string"}]"#, r#""string"},"int"]"#),
        (r#""items":"string""#, r#""items":{"type":"string","avro.java.string":"String"}"#),
    ];
    assert_carts(&changes, false);
}

#[test]
fn avro_keeps_the_sign_of_a_zero() {
    for template in ["ZERO", r#"1.5,"origin":[{"x":ZERO}]"#] {
        let with = |zero| parse(Avro, &CART.replace("1.50", &template.replace("ZERO", zero)));
        assert!(with("0.0").is_equivalent(&with("0.00")));
        assert!(!with("0.0").is_equivalent(&with("-0.0")));
    }
}

#[test]
fn avro_references_equal_their_definitions() {
    let referring = parse_with(Avro, r#"["null","shop.Cart"]"#, &[("shop.Cart", CART)]).unwrap();
    assert!(parse(Avro, &format!(r#"["null",{CART}]"#)).is_equivalent(&referring));
    assert!(!parse(Avro, &format!(r#"["null",{}]"#, CART.replace("double", "float"))).is_equivalent(&referring));
}

#[test]
fn json_schemas_are_compared_as_jackson_prints_them() {
    let schema = parse(Json, r#"{"type":"number","minimum":0.00000010}"#);
    for (text, expected) in [
        (r#"{ "type": "number", "minimum": 1.0E-7 }"#, true),
        (r#"{"type":"number","minimum":1E-7}"#, false),
        (r#"{"minimum":0.00000010,"type":"number"}"#, false),
        (r#"{"type":"number","minimum":0.00000010,"title":"Rate"}"#, false),
    ] {
        assert_eq!(schema.is_equivalent(&parse(Json, text)), expected, "{text}");
    }
    let with = |text| parse_with(Json, r#"{"$ref":"a.json"}"#, &[("a.json", text)]).unwrap();
    assert!(with(r#"{"type":"null"}"#).is_equivalent(&with(r#"{"type":"null"}"#)));
    assert!(!with(r#"{"type":"null"}"#).is_equivalent(&with(r#"{"type":"string"}"#)));
    assert!(!parse(Json, r#"{"type":"string"}"#).is_equivalent(&parse(Avro, r#"{"type":"string"}"#)));
}
