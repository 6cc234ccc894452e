//! The challenges as files of the page: a short list in the document, and the rest for download on demand.

use std::path::Path;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::{hashed_name, json_element, read};
use crate::module::committed;

/// The self-contained modules in `static/challenge`, which the page imports on demand.
const SCRIPTS: [&str; 2] = ["editor.js", "runtime.js"];
const LICENSES: &str = "LICENSES.txt";

/// A challenge's entry in the course and in search.
#[derive(Serialize, Deserialize)]
struct Listing {
    number: u32,
    lesson: String,
    #[serde(default)]
    browser: bool,
    #[serde(default)]
    terms: Vec<String>,
    #[serde(skip_deserializing)]
    name: String,
    #[serde(skip_deserializing)]
    title: String,
    #[serde(skip_deserializing)]
    summary: String,
}

/// Writes each challenge, the editor and the JavaScript runtime to `folder`, and adds their file names to `names`.
/// Returns the list of challenges as an HTML element.
pub(super) fn write(folder: &Path, names: &mut Map<String, Value>) -> Result<String> {
    let mut list = Vec::new();
    for entry in std::fs::read_dir(crate::root().join("lessons/challenges"))? {
        let path = entry?.path();
        if !path.join("challenge.toml").is_file() {
            continue;
        }
        let name = path.file_name().and_then(|name| name.to_str()).context("a challenge without a name")?;
        let (definition, words) = (read(&path.join("challenge.toml"))?, read(&path.join("en.md"))?);
        let listing = listing(name, &definition, &words).with_context(|| path.display().to_string())?;
        let starter = listing.browser.then(|| read(&path.join("main.js"))).transpose()?;
        let starters = [("python", "main.py"), ("java", "Main.java"), ("go", "main.go"), ("node", "main.js")];
        let languages: Vec<_> = starters.iter().filter(|(_, file)| path.join(file).is_file()).map(|it| it.0).collect();
        let content = json!({ "definition": definition, "words": words, "starter": starter, "languages": languages });
        let content = content.to_string();
        let file = hashed_name(Path::new(&format!("challenge-{name}.json")), content.as_bytes())?;
        std::fs::write(folder.join(&file), content)?;
        names.insert(format!("challenges/{name}"), file.into());
        list.push(listing);
    }
    write_scripts(folder, names)?;
    list.sort_by_key(|listing| listing.number);
    json_element("challenge-list", &list)
}

fn listing(name: &str, definition: &str, words: &str) -> Result<Listing> {
    let introduction = words.split("\n## ").next().and_then(|text| text.strip_prefix("# ")?.split_once('\n'));
    let (title, summary) = introduction.context("en.md does not begin with a title and a summary")?;
    let summary = summary.split_whitespace().collect::<Vec<_>>().join(" ");
    Ok(Listing { name: name.into(), title: title.trim().into(), summary, ..toml::from_str(definition)? })
}

fn write_scripts(folder: &Path, names: &mut Map<String, Value>) -> Result<()> {
    let directory = crate::root().join("static/challenge");
    for script in SCRIPTS {
        let text = read(&directory.join(script))?;
        let file = hashed_name(Path::new(&format!("challenge-{script}")), text.as_bytes())?;
        std::fs::write(folder.join(&file), text)?;
        names.insert(format!("challenge/{script}"), file.into());
    }

    // The scripts and the application refer to the third-party notices by this name.
    let scripts = read(&directory.join(LICENSES))?;
    let crates = read(&committed::directory().join(LICENSES))?;
    Ok(std::fs::write(folder.join(LICENSES), format!("{scripts}\n{crates}"))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_has_the_notices_of_its_scripts_and_its_crates() {
        let page = tempfile::tempdir().unwrap();
        write_scripts(page.path(), &mut Map::new()).unwrap();

        let notices = read(&page.path().join(LICENSES)).unwrap();
        assert!(notices.contains("@codemirror/view") && notices.contains("Crate: plotters "));
    }
}
