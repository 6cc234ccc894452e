//! Generates the catalog, and the tables of `course.toml` and `merged.toml`. With the `folders` feature, also embeds the
//! lessons' files.

use std::{
    env,
    fmt::Write as _,
    fs,
    path::{Path, PathBuf},
};

use lab_catalog::{
    Catalog, Lesson,
    files::{self, items, lesson_directory, read, strings, text},
};
use toml::{Table, Value};

fn main() {
    let root = PathBuf::from(env::var("CARGO_MANIFEST_DIR").expect("cargo sets it"));
    // The compiler tracks the source code and the files that it includes.
    let files_read = ["asked.md", "course.toml", "glossary.md", "merged.toml", "messages.md"];
    for input in files_read.into_iter().chain(["course", "designs", "errors", "handbook", "worked-designs"]) {
        println!("cargo:rerun-if-changed={}", root.join(input).display());
    }

    let with_files = env::var_os("CARGO_FEATURE_FOLDERS").is_some();
    let course = read(&root.join("course.toml"));
    let catalog = Catalog::read(&root);
    for lesson in &catalog.lessons {
        let directory = lesson_directory(&root, &lesson.name);
        if !directory.starts_with(root.join("course")) {
            println!("cargo:rerun-if-changed={}", directory.display());
        }
    }

    let code = [
        folders(&root, if with_files { &catalog.lessons } else { &[] }),
        bank(&root.join("cluster-quiz"), with_files),
        exercises(&root, &course, with_files),
        files("HANDBOOK", &root.join("handbook")),
        files("ERRORS", &root.join("errors")),
        files("WORKED_DESIGNS", &root.join("worked-designs")),
        modules(&course),
        paths(&course),
        chapters(&course),
        assumed_paths(&course),
        merges(&root, &course),
    ];

    let out = PathBuf::from(env::var("OUT_DIR").expect("cargo sets it"));
    fs::write(out.join("library.rs"), code.concat()).expect("OUT_DIR is writable");
    let catalog = serde_json::to_string(&catalog).expect("a catalog is JSON");
    fs::write(out.join("catalog.json"), catalog).expect("OUT_DIR is writable");
}

/// Returns Rust code that defines the constant `FOLDERS`, with the files of `lessons`.
fn folders(root: &Path, lessons: &[Lesson]) -> String {
    let mut rows = String::new();
    for Lesson { name, .. } in lessons {
        let [lesson, words, quiz] = ["lesson.toml", "en.md", "quiz.toml"].map(|file| {
            let path = lesson_directory(root, name).join(file);
            // The lesson check reports a missing file, with a fix hint.
            if path.is_file() { format!("include_str!({path:?})") } else { "\"\"".into() }
        });
        rows += &format!("LessonFiles {{ name: {name:?}, lesson: {lesson}, words: {words}, quiz: {quiz} }},\n");
    }
    format!("/// Every lesson that is compiled in.\npub const FOLDERS: &[LessonFiles] = &[\n{rows}];\n")
}

/// Returns Rust code that defines the constant `BANK`: the cluster quiz, which is loaded like a lesson but is not part
/// of the course. The list is empty unless `with_files` is set.
fn bank(directory: &Path, with_files: bool) -> String {
    let mut row = String::new();
    if with_files {
        println!("cargo:rerun-if-changed={}", directory.display());
        let [lesson, words, quiz] =
            files::read_parts(directory).unwrap_or_else(|error| panic!("{}: {error}", directory.display()));
        row =
            format!("LessonFiles {{ name: cluster_quiz::NAME, lesson: {lesson:?}, words: {words:?}, quiz: {quiz:?} }}");
    }
    format!("const BANK: &[LessonFiles] = &[{row}];\n")
}

/// Returns Rust code that defines the constant `MODULES`: (name, prerequisites, lessons) for each module.
fn modules(course: &Table) -> String {
    let row = |it| format!("({:?}, &{:?}, &{:?}),\n", text(it, "name"), strings(it, "after"), strings(it, "lessons"));
    let rows: String = items(course.get("module")).map(row).collect();
    format!("pub(crate) const MODULES: &[(&str, &[&str], &[&str])] = &[\n{rows}];\n")
}

/// Returns Rust code that defines the constant `EXERCISES`: (lesson name, content of its `exercise.toml`) for each
/// lesson with a hands-on exercise. The list is empty unless `with_files` is set.
fn exercises(root: &Path, course: &Table, with_files: bool) -> String {
    let mut rows = String::new();
    for name in items(course.get("module")).flat_map(|module| strings(module, "lessons")) {
        let path = lesson_directory(root, name).join("exercise.toml");
        if with_files && path.is_file() {
            writeln!(rows, "({name:?}, include_str!({path:?})),").expect("a string accepts writes");
        }
    }
    format!("pub(crate) const EXERCISES: &[(&str, &str)] = &[\n{rows}];\n")
}

/// Returns Rust code that defines two constants from `merged.toml`. `MERGED` has its tables. `FORMER_STEPS` has the
/// `former` steps of the lessons that kept their names, separated by `|`.
fn merges(root: &Path, course: &Table) -> String {
    let listed = Vec::from_iter(items(course.get("module")).flat_map(|module| strings(module, "lessons")));
    let mut rows = String::new();
    let mut former_steps = Vec::new();
    for (name, table) in &read(&root.join("merged.toml")) {
        let into = text(table, "lesson");
        assert!(listed.contains(&into), "merged.toml: set `lesson` in [{name}] to a lesson of course.toml");

        let mut former = strings(table, "former");
        if name == into && !former.is_empty() {
            former_steps.push((name.clone(), former.join("|")));
            former.clear();
        }

        // A listed lesson keeps its name, and `merged::check` reports the conflict.
        let is_absorbed = !listed.contains(&name.as_str());
        let has_old_names = ["title", "module", "steps", "questions"].iter().any(|key| table.get(key).is_some());
        if !(is_absorbed || name == into && has_old_names) {
            continue;
        }

        let pairs = |key| {
            let entries = table.get(key).and_then(Value::as_table).into_iter().flatten();
            entries.filter_map(|(old, new)| Some((old, new.as_str()?)))
        };
        let steps = Vec::from_iter(pairs("steps"));
        let questions = Vec::from_iter(pairs("questions"));
        let [title, module] = ["title", "module"].map(|key| text(table, key));
        writeln!(
            rows,
            "merged::Merge {{ name: {name:?}, into: {into:?}, title: {title:?}, module: {module:?}, former: &{former:?}, steps: &{steps:?}, questions: &{questions:?} }},"
        )
        .expect("a string accepts writes");
    }

    format!(
        "pub(crate) const MERGED: &[merged::Merge] = &[\n{rows}];\n\
         pub(crate) const FORMER_STEPS: &[(&str, &str)] = &{former_steps:?};\n"
    )
}

/// Returns Rust code that defines the constant `name`: (file name, content) for each file in `directory`.
fn files(name: &str, directory: &Path) -> String {
    let paths = files::list(directory).unwrap_or_else(|error| panic!("{}: {error}", directory.display()));
    let row = |path: &PathBuf| format!("({:?}, include_str!({path:?})),", path.file_name().unwrap_or_default());
    format!("pub(crate) const {name}: &[(&str, &str)] = &[{}];\n", String::from_iter(paths.iter().map(row)))
}

/// Returns Rust code that defines the constants `PATHS` and `PATH_CHALLENGES`: the learning paths (suggested sequences
/// of lessons) that `course.toml` lists, and their challenges.
fn paths(course: &Table) -> String {
    let (mut rows, mut challenges) = (String::new(), String::new());
    for path in items(course.get("path")) {
        let [name, title, summary] = ["name", "title", "summary"].map(|key| text(path, key));
        let icon = path.get("icon").and_then(Value::as_str).unwrap_or("book");
        let lessons = strings(path, "lessons");
        writeln!(
            rows,
            "crate::course::LearningPath {{ name: {name:?}, title: {title:?}, summary: {summary:?}, icon: {icon:?}, lessons: &{lessons:?} }},"
        )
        .expect("a string accepts writes");
        for challenge in items(path.get("challenges")) {
            let minutes = challenge.get("minutes").and_then(Value::as_integer).unwrap_or_default();
            let fields = format!("name: {:?}, after: {:?}", text(challenge, "name"), text(challenge, "after"));
            writeln!(challenges, "({name:?}, crate::course::PathChallenge {{ {fields}, minutes: {minutes} }}),")
                .expect("a string accepts writes");
        }
    }
    format!(
        "pub(crate) const PATHS: &[crate::course::LearningPath] = &[\n{rows}];\n\
         pub(crate) const PATH_CHALLENGES: &[(&str, crate::course::PathChallenge)] = &[\n{challenges}];\n"
    )
}

/// Returns Rust code that defines the constant `PATH_CHAPTERS`: (path name, chapter) for each chapter, in order.
fn chapters(course: &Table) -> String {
    let mut rows = String::new();
    for path in items(course.get("path")) {
        let name = text(path, "name");
        let firsts = Vec::from_iter(items(path.get("chapter")).map(|chapter| text(chapter, "first")));
        for chapter in items(path.get("chapter")) {
            let [title, question, picture, first] =
                ["title", "question", "picture", "first"].map(|key| text(chapter, key));
            let from_first = strings(path, "lessons").into_iter().skip_while(|lesson| *lesson != first);
            let lessons = Vec::from_iter(from_first.take_while(|lesson| *lesson == first || !firsts.contains(lesson)));
            let fields = format!("title: {title:?}, question: {question:?}, picture: {picture:?}");
            writeln!(rows, "({name:?}, crate::course::PathChapter {{ {fields}, lessons: &{lessons:?} }}),")
                .expect("a string accepts writes");
        }
    }
    format!("pub(crate) const PATH_CHAPTERS: &[(&str, crate::course::PathChapter)] = &[\n{rows}];\n")
}

/// Returns Rust code that defines the constant `ASSUMED_PATHS`: each path's name, with its `assumes` or an empty string.
fn assumed_paths(course: &Table) -> String {
    let rows = Vec::from_iter(items(course.get("path")).map(|path| (text(path, "name"), text(path, "assumes"))));
    format!("pub(crate) const ASSUMED_PATHS: &[(&str, &str)] = &{rows:?};\n")
}
