//! The lessons as files of the page. Each is fetched only when opened.

use std::path::Path;

use anyhow::{Context, Result};
use lab_catalog::{Catalog, files::lesson_directory};
use serde_json::{Value, json};

use super::{hashed_name, json_element, read};
use crate::tools::print_status;

/// Writes each lesson, the cluster quiz, the model answers, the handbook, the design exercises and the challenges to `folder`
/// with content-hashed names. Returns the HTML elements that list those file names, and the catalog.
pub(super) fn write(folder: &Path) -> Result<String> {
    let root = crate::root().join("lessons");
    let catalog = Catalog::read(&root);
    let lessons = Vec::from_iter(catalog.lessons.iter().map(|it| (it.name.clone(), lesson_directory(&root, &it.name))));

    for entry in std::fs::read_dir(root.join("course"))?.chain(std::fs::read_dir(&root)?) {
        let path = entry?.path();
        let is_lesson = path.join("lesson.toml").is_file() && !path.ends_with("cluster-quiz");
        if is_lesson && lessons.iter().all(|(_, listed)| *listed != path) {
            print_status(&format!("the page leaves out {path:?} until lessons/course.toml lists it"));
        }
    }

    let [lesson, words, quiz] =
        lab_catalog::files::read_parts(&root.join("cluster-quiz")).context("cannot read the cluster quiz")?;
    let mut contents = vec![("cluster".to_owned(), json!({ "lesson": lesson, "words": words, "quiz": quiz }))];
    for (lesson, path) in lessons {
        let content = read_lesson(&path).with_context(|| format!("cannot read the lesson {lesson}"))?;
        contents.push((lesson, content));
    }

    let mut names = serde_json::Map::new();
    for (lesson, content) in contents {
        let content = content.to_string();
        let name = hashed_name(Path::new(&format!("lesson-{lesson}.json")), content.as_bytes())?;
        std::fs::write(folder.join(&name), content)?;
        names.insert(lesson, name.into());
    }

    let answers = json!(read(&root.join("asked.md"))?).to_string();
    let name = hashed_name(Path::new("answers.json"), answers.as_bytes())?;
    std::fs::write(folder.join(&name), answers)?;
    names.insert("asked.md".into(), name.into());
    for directory in ["handbook", "errors", "worked-designs", "designs"] {
        names.insert(format!("{directory}/"), write_directory(directory, folder)?.into());
    }
    let challenges = super::challenges::write(folder, &mut names)?;
    Ok([json_element("lessons", &names)?, challenges, json_element("catalog", &catalog)?].concat())
}

/// Returns the files of the lesson in `directory`, as the page downloads them.
fn read_lesson(directory: &Path) -> Result<Value> {
    let text = |file: &str| read(&directory.join(file));
    let mut content = json!({ "lesson": text("lesson.toml")?, "words": text("en.md")?, "quiz": "" });

    for optional in ["quiz", "exercise"] {
        let file = format!("{optional}.toml");
        if directory.join(&file).exists() {
            content[optional] = text(&file)?.into();
        }
    }
    Ok(content)
}

/// Combines the files in `lessons/<directory>` into one JSON object that maps file names to their text. Writes it to
/// `folder` under a content-hashed name, and returns that name.
fn write_directory(directory: &str, folder: &Path) -> Result<String> {
    let mut files = std::collections::BTreeMap::new();
    for path in lab_catalog::files::list(&crate::root().join("lessons").join(directory))? {
        files.insert(path.file_name().unwrap_or_default().to_string_lossy().into_owned(), read(&path)?);
    }
    let content = json!(files).to_string();
    let name = hashed_name(Path::new(&format!("{directory}.json")), content.as_bytes())?;
    std::fs::write(folder.join(&name), content)?;
    Ok(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lesson_may_be_beside_the_course_as_in_0_5_0() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("course.toml"), "[[module]]\nlessons = ['old', 'new']").unwrap();
        for directory in ["old", "course/new"] {
            let path = root.path().join(directory);
            std::fs::create_dir_all(&path).unwrap();
            std::fs::write(path.join("lesson.toml"), "").unwrap();
            std::fs::write(path.join("en.md"), format!("# {directory}")).unwrap();
        }

        let titles = Vec::from_iter(Catalog::read(root.path()).lessons.into_iter().map(|lesson| lesson.title));
        assert_eq!(titles, ["old", "course/new"]);
    }

    #[test]
    fn the_catalog_has_the_glossary_with_unix_line_ends() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("glossary.md"), "## lag\r\nA distance.\r\n").unwrap();
        std::fs::write(root.path().join("messages.md"), "## Fetch\r\n").unwrap();

        let catalog = Catalog::read(root.path());
        assert_eq!([catalog.glossary, catalog.messages], ["## lag\nA distance.\n", "## Fetch\n"]);
    }

    #[test]
    fn a_lesson_needs_its_text_but_no_quiz() {
        let lesson = tempfile::tempdir().unwrap();
        std::fs::write(lesson.path().join("lesson.toml"), "steps").unwrap();
        assert!(read_lesson(lesson.path()).unwrap_err().to_string().ends_with("en.md"));

        std::fs::write(lesson.path().join("en.md"), "\u{feff}text\r\n").unwrap();
        assert_eq!(read_lesson(lesson.path()).unwrap(), json!({ "lesson": "steps", "words": "text\n", "quiz": "" }));
    }
}
