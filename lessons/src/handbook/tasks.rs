//! The everyday tasks, read from `handbook/tasks-GROUP.md`: a question, the command that answers it, and its trap.
//!
//! `docs/develop/course-files.md` describes the format.

use std::collections::BTreeMap;

use crate::{course::library::entry, format::words::Words, interview::answers::Link};

/// The files of the groups, in the order in which the handbook lists them.
pub(super) const FILES: [&str; 4] = ["tasks-topics.md", "tasks-records.md", "tasks-groups.md", "tasks-cluster.md"];
const FENCE: &str = "```";

#[derive(Clone, Debug, PartialEq)]
pub struct Task {
    /// The last part of the task's address.
    pub name: String,
    /// The heading under which the task is listed.
    pub group: String,
    pub question: String,
    /// Other wordings of the question, for search.
    pub terms: Vec<String>,
    pub answer: Example,
    pub trap: Example,
    /// The cluster on which the examples print their output.
    pub scenario: String,
    /// A description of that cluster.
    pub premise: String,
    pub links: Vec<Link>,
}

/// An explanation, with the commands that demonstrate it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Example {
    pub text: String,
    pub commands: String,
    /// What the commands print. `*` stands for a part that varies, and a line `...` for lines that are left out.
    pub output: String,
}

impl Task {
    /// Returns the commands of the answer and then those of the trap, as one block for the console.
    pub fn script(&self) -> String {
        format!("{}\n# The trap\n{}", self.answer.commands, self.trap.commands)
    }
}

/// Parses the tasks in `files`, which maps each file name in the `handbook` directory to its content. An error names
/// the file and the problem.
pub fn parse(files: &BTreeMap<String, String>) -> Result<Vec<Task>, String> {
    let mut tasks: Vec<Task> = Vec::new();
    for file in FILES {
        let text = files.get(file).ok_or_else(|| format!("handbook/{file} is missing"))?;
        for task in group(text).map_err(|error| format!("handbook/{file}: {error}"))? {
            if tasks.iter().any(|earlier| earlier.name == task.name) {
                return Err(format!("handbook/{file}: another file has a task {:?}; rename one", task.name));
            }
            tasks.push(task);
        }
    }
    Ok(tasks)
}

/// A fenced block, with the key of the section that has it.
struct Block<'a> {
    section: &'a str,
    language: &'a str,
    text: String,
}

fn group(text: &str) -> Result<Vec<Task>, String> {
    let (prose, blocks) = split_blocks(text)?;
    let words = Words::read(&prose);
    words.expect_sections(&["task.NAME"])?;
    if words.title.is_empty() {
        return Err("start with `# GROUP`".into());
    }

    words.keys().map(|key| task(&words, key, &blocks)).collect()
}

/// Returns `text` without its fenced blocks, and those blocks. [`Words`] would rewrite the braces of their JSON.
fn split_blocks(text: &str) -> Result<(String, Vec<Block<'_>>), String> {
    let mut prose = String::new();
    let mut blocks = Vec::new();
    let mut section = "";
    let mut open: Option<Block<'_>> = None;
    for (number, line) in (1..).zip(text.lines()) {
        match (&mut open, line.strip_prefix(FENCE)) {
            (None, Some(language)) => open = Some(Block { section, language, text: String::new() }),
            (Some(_), Some("")) => blocks.extend(open.take()),
            (Some(_), Some(_)) => return Err(format!("line {number} opens a block in another; end that with {FENCE}")),
            (Some(block), None) => block.text.extend([line, "\n"]),
            (None, None) => {
                if let Some(heading) = line.strip_prefix("## ") {
                    section = heading.split_once(':').map_or(heading, |(key, _)| key).trim();
                }
                prose.extend([line, "\n"]);
            }
        }
    }

    match open {
        Some(block) => Err(format!("the last block of {} does not end; add {FENCE}", block.section)),
        None => Ok((prose, blocks)),
    }
}

fn task(words: &Words, key: &str, blocks: &[Block<'_>]) -> Result<Task, String> {
    words.expect_labels(key, &["answer", "trap", "scenario", "premise", "term", "see"])?;
    words.required(key, "see")?;
    if words.heading(key).is_empty() || !words.paragraphs(key).is_empty() {
        return Err(format!("write {key} as `## {key}: QUESTION`, with only labelled lines and fenced blocks"));
    }

    let blocks = Vec::from_iter(blocks.iter().filter(|block| block.section == key && !block.text.trim().is_empty()));
    if !blocks.iter().map(|block| block.language).eq(["sh", "text", "sh", "text"]) {
        return Err(format!(
            "{key} needs a {FENCE}sh block and its output in {FENCE}text, for its answer and its trap"
        ));
    }
    let example = |label: &str, blocks: &[&Block<'_>]| {
        words.required(key, label).map(|text| Example {
            text: text.into(),
            commands: blocks[0].text.trim_end().into(),
            output: blocks[1].text.trim_end().into(),
        })
    };

    let links: Vec<Link> = words.labels(key, "see").map(Link::parse).collect::<Result<_, _>>()?;
    if let Some(link) = links.iter().find(|link| entry(&link.lesson).is_none()) {
        return Err(format!("{key} has the unknown lesson {:?}; use a name from course.toml", link.lesson));
    }

    Ok(Task {
        name: key.trim_start_matches("task.").into(),
        group: words.title.clone(),
        question: words.heading(key).into(),
        terms: words.labels(key, "term").map(String::from).collect(),
        answer: example("answer", &blocks[..2])?,
        trap: example("trap", &blocks[2..])?,
        scenario: words.required(key, "scenario")?.trim_matches('`').into(),
        premise: words.required(key, "premise")?.into(),
        links,
    })
}
