//! Decides from `xtask/snippets/snippets.toml` which snippets are run, and inside which application code.

use std::{collections::BTreeMap, fs};

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;

use super::{Snippet, location};

const FILE: &str = "xtask/snippets/snippets.toml";

/// A snippet that contains this text, usually in a comment, gets a consumer with this setting.
pub(crate) const NO_AUTO_COMMIT: &str = "enable.auto.commit=false";

/// The contents of [`FILE`], whose comments describe each table.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Marks {
    pub must_not_compile: BTreeMap<String, String>,
    not_run: BTreeMap<String, Vec<String>>,
    wrong: BTreeMap<String, String>,
    wrong_not_run: BTreeMap<String, String>,
    application: Vec<Application>,
    control: Vec<Control>,
    omission: Vec<Omission>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Application {
    snippets: Vec<String>,
    #[serde(default)]
    setup: String,
    body: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Control {
    name: String,
    fails: String,
    #[serde(default)]
    setup: String,
    body: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Omission {
    snippet: String,
    without: String,
    fails: String,
}

impl Omission {
    /// Returns the snippet's program among `programs`, without the precaution.
    fn program(&self, programs: &[Program]) -> Result<Program> {
        let Self { snippet, without, fails } = self;
        let whole = programs.iter().find(|it| it.name == location(snippet) && it.body.contains(without));
        let whole =
            whole.with_context(|| format!("no snippet {snippet:?} contains {without:?}. Update its omission."))?;

        Ok(Program {
            name: format!("{} without `{without}`", whole.name),
            body: whole.body.replace(without, ""),
            fails: Some(fails.clone()),
            ..whole.clone()
        })
    }
}

/// A Java class for the harness to run: a subclass of `scope` with these members, `setup()` and `body()`.
#[derive(Clone, Debug, Default)]
pub(super) struct Program {
    pub name: String,
    pub scope: &'static str,
    pub members: String,
    pub setup: String,
    pub body: String,
    /// Text that the problems of at least one run must contain. Without it, no run may have a problem.
    pub fails: Option<String>,
}

pub(super) struct Plan {
    pub marks: Marks,
    pub programs: Vec<Program>,
}

impl Plan {
    pub(super) fn read(snippets: &[Snippet]) -> Result<Self> {
        Self::parse(&fs::read_to_string(crate::root().join(FILE))?, snippets).context(FILE)
    }

    fn parse(text: &str, snippets: &[Snippet]) -> Result<Self> {
        let marks: Marks = toml::from_str(text)?;
        marks.validate(snippets)?;
        let mut programs = Vec::new();
        for application in &marks.application {
            programs.push(marks.program(application, snippets)?);
        }
        let has_application = |name| marks.application.iter().any(|application| application.snippets.contains(name));
        for Snippet { name, .. } in snippets {
            if !has_application(name) && !marks.skipped().any(|skipped| skipped == name) {
                let alone = Application { snippets: vec![name.clone()], setup: String::new(), body: None };
                programs.push(marks.program(&alone, snippets)?);
            }
        }
        for omission in &marks.omission {
            programs.push(omission.program(&programs)?);
        }
        programs.extend(marks.control.iter().map(|Control { name, fails, setup, body }| Program {
            name: format!("the control {name:?}"),
            scope: "Step",
            members: String::new(),
            setup: setup.clone(),
            body: body.clone(),
            fails: Some(fails.clone()),
        }));
        Ok(Self { marks, programs })
    }

    /// Says how many of the `total` snippets were run, and why the others were not.
    pub(super) fn summary(&self, total: usize) -> String {
        let marks = &self.marks;
        let reasons = marks.not_run.iter().map(|(reason, names)| format!("{} {reason}", names.len()));
        format!(
            "{} snippets pass, and {} wrong snippets and {} controls fail as intended. Not run: {}, {} wrong",
            total - marks.skipped().count() - marks.wrong.len(),
            marks.wrong.len(),
            marks.control.len() + marks.omission.len(),
            reasons.collect::<Vec<_>>().join(", "),
            marks.wrong_not_run.len()
        )
    }
}

impl Marks {
    fn skipped(&self) -> impl Iterator<Item = &String> {
        self.not_run.values().flatten().chain(self.wrong_not_run.keys()).chain(self.must_not_compile.keys())
    }

    fn validate(&self, snippets: &[Snippet]) -> Result<()> {
        let marked: Vec<&String> = self.skipped().chain(self.wrong.keys()).collect();
        for (i, name) in marked.iter().enumerate() {
            find(snippets, name)?;
            ensure!(!marked[..i].contains(name), "{name:?} is marked twice. Remove one mark.");
        }
        for name in self.not_run.values().flatten() {
            let code = &find(snippets, name)?.code;
            if code.contains(".poll(") || code.contains(".send(") {
                bail!("{name:?} polls or sends, so it must be run. Remove it from [not-run].");
            }
        }
        Ok(())
    }

    fn program(&self, Application { snippets: names, setup, body }: &Application, all: &[Snippet]) -> Result<Program> {
        let mut program = Program { name: location(&names.join(" with ")), ..Program::default() };
        let mut statements = String::new();
        for name in names {
            let snippet = find(all, name)?;
            program.scope = snippet.scope;
            program.fails = program.fails.or_else(|| self.wrong.get(name).cloned());
            if snippet.code.contains(NO_AUTO_COMMIT) {
                program.setup += "props.put(\"enable.auto.commit\", \"false\");\n";
            }
            let part = if snippet.declares_members() { &mut program.members } else { &mut statements };
            *part += &format!("{}\n", snippet.code);
        }
        let body = body.as_deref().unwrap_or("SNIPPETS");
        ensure!(statements.is_empty() || body.contains("SNIPPETS"), "the body for {names:?} must contain SNIPPETS");
        program.setup += setup;
        program.body = body.replace("SNIPPETS", &statements);
        Ok(program)
    }
}

fn find<'a>(snippets: &'a [Snippet], name: &str) -> Result<&'a Snippet> {
    let snippet = snippets.iter().find(|snippet| snippet.name == name);
    snippet.with_context(|| format!("there is no snippet {name:?}. Write \"LESSON/FILE: NAME\", or remove the entry."))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(text: &str) -> Result<Plan> {
        let snippet = |name: &str, code: &str| Snippet { name: name.into(), scope: "Step", code: code.into() };
        Plan::parse(text, &[snippet("a", "producer.send(order);"), snippet("b", "// enable.auto.commit=false")])
    }

    #[test]
    fn a_snippet_is_run_unless_it_is_marked() {
        let names = |text| plan(text).unwrap().programs.into_iter().map(|program| program.name).collect::<Vec<_>>();
        assert_eq!(names(""), ["lessons/course/a", "lessons/course/b"]);
        assert_eq!(names("not-run.configuration = ['b']"), ["lessons/course/a"]);
        assert_eq!(names("[[application]]\nsnippets = ['b', 'a']"), ["lessons/course/b with a"]);
    }

    #[test]
    fn auto_commit_is_off_only_if_the_snippet_says_so() {
        let programs = plan("").unwrap().programs;
        assert!(programs[0].setup.is_empty() && programs[1].setup.contains("enable.auto.commit"), "{programs:?}");
    }

    #[test]
    fn a_mark_cannot_hide_a_snippet_or_outlive_it() {
        for (text, expected) in [
            ("not-run.configuration = ['a']", "must be run"),
            ("wrong.c = 'lost'", "no snippet \"c\""),
            ("wrong.a = 'lost'\nwrong-not-run.a = 'slow'", "marked twice"),
            ("[[application]]\nsnippets = ['a']\nbody = 'log(1);'", "must contain SNIPPETS"),
        ] {
            let error = plan(text).err().unwrap().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
