//! Worked answers to system-design prompts, read from `worked-designs/NAME.md` and `worked-designs/NAME.svg`.
//!
//! The page downloads these files when it needs them. The exercises that the simulator grades are in `design`.
//!
//! `docs/develop/course-files.md` describes the format.

use std::collections::BTreeMap;

use crate::{
    format::{citation::Citations, words::Words},
    handbook,
    handbook::Comparison,
    interview::answers::Link,
};

/// The parts that an interviewer expects of every design.
const REQUIRED_PARTS: [&str; 5] = ["requirements", "topics", "flow", "sizing", "failures"];

#[derive(Clone, Debug, PartialEq)]
pub struct WorkedDesign {
    /// The files' name without its extension, which is also the page's address.
    pub name: String,
    pub title: String,
    pub prompt: String,
    /// Further words under which search finds the design.
    pub terms: Vec<String>,
    /// The diagram's SVG markup.
    pub diagram: String,
    /// The diagram's text alternative.
    pub diagram_text: String,
    /// The sections of the answer. One without a table has no columns.
    pub parts: Vec<Comparison>,
    pub links: Vec<Link>,
    pub citations: Citations,
}

/// Parses the designs in `files`, which maps each file's name to its content. An error names the file and the problem.
pub fn parse(files: &BTreeMap<String, String>) -> Result<Vec<WorkedDesign>, String> {
    let read = |(name, text): (&str, &String)| {
        let diagram = files.get(&format!("{name}.svg"));
        let diagram = diagram.ok_or_else(|| format!("worked-designs/{name}.svg is missing"))?;
        design(name, text, diagram).map_err(|error| format!("worked-designs/{name}.md: {error}"))
    };
    files.iter().filter_map(|(file, text)| Some((file.strip_suffix(".md")?, text))).map(read).collect()
}

/// Returns the compiled-in files for [`parse`]. A binary includes them only if it calls this function.
#[inline]
pub fn compiled_files() -> BTreeMap<String, String> {
    crate::course::library::WORKED_DESIGNS.iter().map(|(name, text)| ((*name).into(), (*text).into())).collect()
}

fn design(name: &str, text: &str, diagram: &str) -> Result<WorkedDesign, String> {
    let words = Words::read(text);
    words.expect_sections(&["about", "diagram", "part.NAME"])?;
    words.expect_labels("about", &["term", "see", "asked", "source"])?;
    words.required("about", "see")?;
    if words.title.is_empty() || words.summary.is_empty() || words.heading("diagram").is_empty() {
        return Err("start with `# TITLE`, the prompt and `## diagram: TEXT ALTERNATIVE`".into());
    }
    if let Some(part) = REQUIRED_PARTS.iter().find(|part| !words.has(&format!("part.{part}"))) {
        return Err(format!("add a section `## part.{part}: HEADING`"));
    }
    let parts = words.keys().filter(|key| key.starts_with("part.")).map(|key| handbook::section(&words, key));
    Ok(WorkedDesign {
        name: name.into(),
        title: words.title.clone(),
        prompt: words.summary.clone(),
        terms: words.labels("about", "term").map(String::from).collect(),
        diagram: diagram.into(),
        diagram_text: words.heading("diagram").into(),
        parts: parts.collect::<Result<_, _>>()?,
        links: words.labels("about", "see").map(Link::parse).collect::<Result<_, _>>()?,
        citations: Citations::read(&words, "about")?,
    })
}
