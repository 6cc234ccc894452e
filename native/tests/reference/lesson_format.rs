//! `lesson-format.md`, whose keys come from the doc comments of the structs that deserialize a lesson's files.

use std::fs;

use lab_lessons::format::scene::Scene;

use crate::{
    markdown::{code, code_list, escape, table},
    source::{find_all, read},
};

/// Each table's heading, with the file in `lessons/src` and the struct that define its keys.
const TABLES: &[(&str, &str, &str)] = &[
    ("`lesson.toml`", "format/raw.rs", "RawLesson"),
    ("`[start]`", "format/raw.rs", "RawStart"),
    ("`[[step]]`", "format/raw.rs", "RawStep"),
    ("`[[step.callout]]`", "step/raw.rs", "RawCallout"),
    ("`[[step.option]]`, `[[step.reply]]`, `[[step.figure]]`", "step/raw.rs", "RawNamed"),
    ("`[[step.knob]]`", "step/raw.rs", "RawKnob"),
    ("`[row.NAME]`", "step/raw.rs", "RawRow"),
    ("`[[row.NAME.item]]`", "step/raw.rs", "RawItem"),
    ("`[[goal]]`", "format/raw.rs", "RawGoal"),
    ("`[[script]]`", "format/raw.rs", "RawScript"),
    ("`[alert]`", "format/raw.rs", "RawAlert"),
    ("`[[alert.trial]]`", "format/raw.rs", "RawTrial"),
    ("`[former]`", "format/raw.rs", "RawFormer"),
    ("`[what_if]`", "format/raw.rs", "RawWhatIf"),
    ("`[[what_if.run]]`", "format/raw.rs", "RawRun"),
    ("`[[what_if.figure]]`", "format/raw.rs", "RawFigure"),
    ("`quiz.toml`", "format/raw.rs", "RawQuizzes"),
    ("`[[quiz]]`", "format/raw.rs", "RawQuiz"),
    ("`[[quiz.option]]`", "format/raw.rs", "RawOption"),
    ("`[quiz.pinned]`", "format/raw.rs", "RawPinned"),
    ("`exercise.toml`", "format/exercise.rs", "RawExercise"),
    ("`[[step]]` of an exercise", "format/exercise.rs", "RawStep"),
];

#[test]
fn the_page_lists_every_key() {
    let mut text = String::new();
    for (heading, file, name) in TABLES {
        let source = fs::read_to_string(crate::repository().join("lessons/src").join(file)).unwrap();
        let listed = TABLES.iter().filter(|(_, other, _)| other == file).count();
        assert_eq!(source.matches("struct Raw").count(), listed, "add the new struct of {file} to TABLES");

        text += &format!("### {heading}\n\n{}\n", table(["Key", "Type", "Meaning"], keys(&source, name)));
    }

    crate::check_page("lesson-format.md", &[("keys", text), ("scenes", scenes())]);
}

/// Returns the table of the scenes, each with the first sentence of its doc comment and with its parts.
fn scenes() -> String {
    let variants = read("core/picture/src/scene.rs");
    let arms = read("lessons/src/format/scene.rs");
    let rows = Scene::ALL.map(|scene| {
        let [comment] = find_all(&variants, &format!(r"((?: +///.*\n)+) +{scene:?},"))[0];
        let [subject] = find_all(comment, r"/// Shows ([^.\n]+)\.")[0];
        let [parts] = find_all(&arms, &format!(r"Scene::{scene:?} =>[^\[]+\[([^\]]+)\]"))[0];
        [code(scene.name()), escape(subject), code_list(find_all::<1>(parts, r#""([^"]+)""#).concat())]
    });
    table(["Scene", "Shows", "Parts"], rows)
}

/// Returns a row for each field of the struct `name` in `source`.
fn keys(source: &str, name: &str) -> Vec<[String; 3]> {
    let (_, body) = source.split_once(&format!("struct {name} {{\n")).expect(name);
    let mut rows = Vec::new();
    let mut comment = Vec::new();
    let mut attributes = String::new();
    for line in body.lines().map(str::trim).take_while(|line| *line != "}") {
        if let Some(text) = line.strip_prefix("///") {
            comment.extend(text.split_whitespace());
        } else if line.starts_with("#[") {
            attributes += line;
        } else if let Some((field, rust_type)) = line.trim_start_matches("pub ").split_once(": ") {
            assert!(!comment.is_empty(), "{name}::{field} needs a doc comment");
            rows.push([key(field, rust_type, &attributes), toml_type(rust_type).into(), escape(&comment.join(" "))]);
            comment.clear();
            attributes.clear();
        }
    }
    rows
}

/// Formats the names that serde accepts for a field, in bold if it is required.
fn key(field: &str, rust_type: &str, attributes: &str) -> String {
    let attribute = |name: &str| attributes.split_once(&format!("{name} = \""))?.1.split('"').next();
    let names = code_list([attribute("rename").unwrap_or(field)].into_iter().chain(attribute("alias")));
    if rust_type.starts_with("Option<") || attributes.contains("default") { names } else { format!("**{names}**") }
}

fn toml_type(rust_type: &str) -> &'static str {
    match rust_type.trim_start_matches("Option<").trim_start_matches("Spanned<").trim_end_matches(['>', ',']) {
        "Text" | "String" | "Need" => "string",
        "bool" => "boolean",
        "u32" | "u64" | "i64" => "integer",
        "Vec<Text" | "Vec<String" => "strings",
        "Vec<i64" => "integers",
        other if other.starts_with("Vec<Raw") => "tables",
        other if other.starts_with("Raw") || other.contains("Map<") => "table",
        other => panic!("add the type {other}"),
    }
}
