//! The pages on common error messages, read from `errors/NAME.md`: causes, remedies and a command that reproduces each.
//!
//! Causes that several pages have are in `errors/_causes.md`, and the code of remedies is in `errors/NAME.jsh`.
//! The page downloads these files when it needs them.
//!
//! `docs/develop/course-files.md` describes the format.

use std::collections::BTreeMap;

use crate::{
    format::{citation::Citations, words::Words},
    interview::answers::Link,
};

const FENCE: &str = "```";
const SHARED_CAUSES: &str = "_causes.md";
/// Opens the subshell of every script. Scripts write files such as `server.properties`, which the reader may have too.
const SUBSHELL: &str = "(\nscratch=$(mktemp -d) && cd \"$scratch\" || exit\ntrap 'rm -rf \"$scratch\"' EXIT";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ErrorPage {
    /// The file's name without `.md`, which is also the page's address.
    pub name: String,
    pub title: String,
    pub summary: String,
    pub origin: Origin,
    /// The wordings of the message, with an example of each variable part in braces. The command prints the first.
    pub messages: Vec<String>,
    /// The phrases that set the wordings apart from similar messages, separated by commas.
    pub deciding: String,
    /// The names of the related entries in the handbook's list of error codes and exceptions.
    pub codes: Vec<String>,
    /// The likeliest cause comes first.
    pub causes: Vec<Cause>,
    pub reproduction: Reproduction,
    pub links: Vec<Link>,
    pub citations: Citations,
}

/// The program that prints a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    JavaClient,
    Librdkafka,
    Broker,
    Registry,
}

impl Origin {
    pub const ALL: [Self; 4] = [Self::JavaClient, Self::Librdkafka, Self::Broker, Self::Registry];

    pub fn label(self) -> &'static str {
        match self {
            Self::JavaClient => "Java client",
            Self::Librdkafka => "librdkafka",
            Self::Broker => "Broker",
            Self::Registry => "Schema Registry",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    pub title: String,
    pub paragraphs: Vec<String>,
    /// How to tell this cause from the others.
    pub check: String,
    pub remedy: Vec<Advice>,
}

/// A part of a remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Advice {
    Paragraph(String),
    /// A poll loop, which `cargo xtask snippets` runs.
    Java(String),
}

/// A shell script that makes a real client or node print the message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reproduction {
    pub caption: String,
    /// Runs in a subshell, in a temporary directory that it removes.
    pub script: String,
    /// A part of the script's output.
    pub expected: String,
}

impl Reproduction {
    /// Whether the script runs Apache Kafka's own tools or clients.
    pub fn needs_kafka(&self) -> bool {
        let is_tool = |word: &str| word.starts_with("kafka-") && word.ends_with(".sh");
        self.script.contains("KAFKA_HOME") || self.script.split_whitespace().any(is_tool)
    }

    pub fn needs_python(&self) -> bool {
        self.script.contains("python3")
    }
}

/// Returns the parts of `message` in order, each with whether it is an example of a variable part.
pub fn parts(message: &str) -> Vec<(&str, bool)> {
    let mut parts = Vec::new();
    let mut rest = message;
    while let Some((constant, variable)) = rest.split_once('{') {
        // The example itself may be in braces, as a Java map is.
        let end = if variable.starts_with('{') { variable.find("}}").map(|end| end + 1) } else { variable.find('}') };
        let Some(end) = end else { break };
        let after = &variable[end + 1..];
        parts.extend([(constant, false), (&variable[..end], true)]);
        rest = after;
    }
    parts.push((rest, false));
    parts
}

/// Parses the error pages in `files`, which maps each file's name to its content. An error names the file and the
/// problem.
pub fn parse(files: &BTreeMap<String, String>) -> Result<Vec<ErrorPage>, String> {
    let shared = Words::read(files.get(SHARED_CAUSES).map_or("", String::as_str));
    shared.expect_sections(&["cause.NAME"])?;

    let mut pages = Vec::new();
    for (file, text) in files {
        if file.starts_with('_') || file.ends_with(".jsh") {
            continue;
        }
        let name = file.strip_suffix(".md").ok_or_else(|| format!("errors/{file} does not end in .md"))?;
        pages.push(page(name, text, &shared, files).map_err(|error| format!("errors/{file}: {error}"))?);
    }
    Ok(pages)
}

/// Returns the compiled-in files for [`parse`]. A binary includes them only if it calls this function.
#[inline]
pub fn compiled_files() -> BTreeMap<String, String> {
    crate::course::library::ERRORS.iter().map(|(name, text)| ((*name).into(), (*text).into())).collect()
}

fn page(name: &str, text: &str, shared: &Words, files: &BTreeMap<String, String>) -> Result<ErrorPage, String> {
    // The script is taken out first, because its comments look like headings.
    let (text, script) = split_script(text)?;
    let words = Words::read(&text);
    words.expect_sections(&["about", "cause.NAME", "reproduce"])?;
    words.expect_labels("about", &["from", "message", "decides", "code", "see", "asked", "source"])?;
    words.expect_labels("reproduce", &["expect"])?;
    let from = words.required("about", "from")?;
    let origin = Origin::ALL.into_iter().find(|origin| origin.label() == from);
    let known = Origin::ALL.map(Origin::label).join(", ");
    let origin = origin.ok_or_else(|| format!("unknown origin {from:?}; use one of {known}"))?;
    words.required("about", "message")?;
    words.required("about", "see")?;
    let causes = words.keys().filter(|key| key.starts_with("cause.")).map(|key| cause(&words, key, shared, files));
    let causes: Vec<Cause> = causes.collect::<Result<_, _>>()?;
    if words.title.is_empty() || words.summary.is_empty() || causes.is_empty() {
        return Err("the page needs `# MESSAGE`, a summary and a section `## cause.NAME: CAUSE`".into());
    }
    Ok(ErrorPage {
        name: name.into(),
        origin,
        messages: words.labels("about", "message").map(String::from).collect(),
        deciding: words.label("about", "decides").unwrap_or_default().into(),
        codes: words.labels("about", "code").map(String::from).collect(),
        causes,
        reproduction: Reproduction {
            caption: [&[words.heading("reproduce").to_owned()], words.paragraphs("reproduce")].concat().join(" "),
            script: format!("{SUBSHELL}\n{script}\n)"),
            expected: words.required("reproduce", "expect")?.into(),
        },
        links: words.labels("about", "see").map(Link::parse).collect::<Result<_, _>>()?,
        citations: Citations::read(&words, "about")?,
        title: words.title.clone(),
        summary: words.summary.clone(),
    })
}

/// Returns `text` without its fenced script, and the script.
fn split_script(text: &str) -> Result<(String, String), String> {
    let lines: Vec<&str> = text.lines().collect();
    let fences: Vec<usize> = (0..lines.len()).filter(|index| lines[*index].starts_with(FENCE)).collect();
    let [start, end] = fences[..] else {
        return Err(format!("the page needs exactly one script between {FENCE}sh and {FENCE}"));
    };
    Ok(([&lines[..start], &lines[end + 1..]].concat().join("\n"), lines[start + 1..end].join("\n")))
}

fn cause(words: &Words, key: &str, shared: &Words, files: &BTreeMap<String, String>) -> Result<Cause, String> {
    words.expect_labels(key, &["check", "include", "remedy", "snippet"])?;
    let mut cause = Cause {
        title: words.heading(key).into(),
        paragraphs: Vec::new(),
        check: words.required(key, "check")?.into(),
        remedy: Vec::new(),
    };

    cause.add_section(words, key, shared, files)?;
    if cause.remedy.is_empty() {
        words.required(key, "remedy")?;
    }
    Ok(cause)
}

impl Cause {
    /// Adds the section `key` of `words`. Included paragraphs precede its own, and the remedy follows the order of its lines.
    fn add_section(
        &mut self,
        words: &Words,
        key: &str,
        shared: &Words,
        files: &BTreeMap<String, String>,
    ) -> Result<(), String> {
        for item in words.items(key) {
            match item.split_once(": ") {
                Some(("remedy", text)) => self.remedy.push(Advice::Paragraph(text.into())),
                Some(("snippet", name)) => {
                    let code =
                        files.get(format!("{name}.jsh").as_str()).ok_or_else(|| format!("there is no {name}.jsh"))?;
                    self.remedy.push(Advice::Java(code.trim_end().into()));
                }
                Some(("include", name)) => {
                    let included = format!("cause.{name}");
                    if !shared.has(&included) {
                        return Err(format!("{SHARED_CAUSES} has no {included}"));
                    }
                    shared.expect_labels(&included, &["remedy", "snippet"])?;
                    self.add_section(shared, &included, shared, files)?;
                }
                _ => {}
            }
        }

        self.paragraphs.extend_from_slice(words.paragraphs(key));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = "# Title\nSummary.\n## about\n- from: Broker\n- message: A {b} c\n- see: isr/cut | Caption.\n\
                        ## cause.a: Cause\nText.\n- check: Check.\n- remedy: Remedy.\n\
                        ## reproduce: Caption.\n- expect: c\n```sh\n# Comment\n  true\n```\n";

    fn page(name: &str, text: &str) -> Result<ErrorPage, String> {
        let shared = Words::read("## cause.b\nShared.\n- remedy: First.\n- snippet: c");
        super::page(name, text, &shared, &BTreeMap::from([("c.jsh".into(), "poll();\n".into())]))
    }

    #[test]
    fn a_shared_cause_is_included_with_its_snippet() {
        let cause = page("a", &PAGE.replace("- remedy", "- include: b\n- remedy")).unwrap().causes.remove(0);
        let text = |text: &str| Advice::Paragraph(text.into());
        assert_eq!(cause.paragraphs, ["Shared.", "Text."]);
        assert_eq!(cause.remedy, [text("First."), Advice::Java("poll();".into()), text("Remedy.")]);
    }

    #[test]
    fn the_script_keeps_its_comments_and_indentation() {
        for text in [PAGE.to_owned(), format!("\u{feff}{}", PAGE.replace('\n', "\r\n"))] {
            let page = page("a", &text).unwrap();
            assert_eq!(page.title, "Title");
            assert!(page.reproduction.script.ends_with("\n# Comment\n  true\n)"));
            assert_eq!(parts(&page.messages[0]), [("A ", false), ("b", true), (" c", false)]);
        }
        assert_eq!(parts("{{a=b}} {"), [("", false), ("{a=b}", true), (" {", false)]);
    }

    #[test]
    fn mistakes_are_named() {
        for (from, to, expected) in [
            ("from: Broker", "from: broker", "unknown origin \"broker\""),
            ("- remedy: ", "- remdy: ", "\"remdy: Remedy.\""),
            ("- check: Check.\n", "", "cause.a needs a line `- check: ...`"),
            ("## cause.a", "## cause", "unknown section \"cause\""),
            ("## reproduce", "## cause.a", "two sections \"cause.a\""),
            ("```sh\n", "", "exactly one script"),
            ("remedy: Remedy.", "include: x", "has no cause.x"),
            ("remedy: Remedy.", "snippet: x", "no x.jsh"),
            ("isr/cut", "isr", "LESSON/NAME"),
            ("- from: ", "- source: A | b\n- from: ", "\"b\" is not an address"),
        ] {
            let error = page("a", &PAGE.replace(from, to)).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
