//! The lessons as files of the page. Each is fetched only when opened.

use std::path::Path;

use anyhow::Result;
use lab_catalog::Catalog;
use serde_json::json;

use super::{hashed_name, json_element, read};

/// Writes each lesson, the cluster quiz, the model answers, the handbook, the design exercises and the challenges to `folder`
/// with content-hashed names. Returns the HTML elements that list those file names, and the catalog.
pub(super) fn write(folder: &Path) -> Result<String> {
    let mut names = serde_json::Map::new();
    let mut lessons = vec![("cluster".to_owned(), crate::root().join("lessons/cluster-quiz"))];
    for entry in std::fs::read_dir(crate::root().join("lessons/course"))? {
        let entry = entry?;
        lessons.push((entry.file_name().to_string_lossy().into_owned(), entry.path()));
    }

    for (lesson, path) in lessons {
        if !path.join("lesson.toml").is_file() {
            continue;
        }
        let text = |file: &str| read(&path.join(file));
        let mut content =
            json!({ "lesson": text("lesson.toml")?, "words": text("en.md")?, "quiz": text("quiz.toml")? });
        if path.join("exercise.toml").is_file() {
            content["exercise"] = text("exercise.toml")?.into();
        }
        let content = content.to_string();
        let name = hashed_name(Path::new(&format!("lesson-{lesson}.json")), content.as_bytes())?;
        std::fs::write(folder.join(&name), content)?;
        names.insert(lesson, name.into());
    }
    let answers = json!(read(&crate::root().join("lessons/asked.md"))?).to_string();
    let name = hashed_name(Path::new("answers.json"), answers.as_bytes())?;
    std::fs::write(folder.join(&name), answers)?;
    names.insert("asked.md".into(), name.into());
    for directory in ["handbook", "errors", "worked-designs", "designs"] {
        names.insert(format!("{directory}/"), write_directory(directory, folder)?.into());
    }
    let challenges = super::challenges::write(folder, &mut names)?;
    let catalog = Catalog::read(&crate::root().join("lessons"));
    Ok([json_element("lessons", &names)?, challenges, json_element("catalog", &catalog)?].concat())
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
