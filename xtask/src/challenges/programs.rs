//! The programs with a known verdict: those in `xtask/challenges/NAME`, the starters in `lessons/challenges/NAME`, and
//! the lessons' samples.

use std::{
    collections::BTreeMap,
    fmt, fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, bail, ensure};

const STARTERS: &str = "xtask/challenges/starters.toml";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Language {
    Python,
    Java,
    Go,
    Node,
}

impl Language {
    pub(super) const ALL: [Self; 4] = [Self::Python, Self::Java, Self::Go, Self::Node];

    /// Returns the value of `challenge init --lang`.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Python => "python",
            Self::Java => "java",
            Self::Go => "go",
            Self::Node => "node",
        }
    }

    /// Returns the executables that building and running a program needs.
    pub(super) fn tools(self) -> &'static [&'static str] {
        match self {
            Self::Python => &["python3"],
            Self::Java => &["java", "javac", "mvn"],
            Self::Go => &["go"],
            Self::Node => &["node", "npm"],
        }
    }

    fn of(file: &Path) -> Option<Self> {
        match file.extension()?.to_str()? {
            "py" => Some(Self::Python),
            "java" => Some(Self::Java),
            "go" => Some(Self::Go),
            "js" => Some(Self::Node),
            _ => None,
        }
    }
}

/// The verdict that a program must get on every seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Expected {
    Passes,
    /// The round must fail with a violation of this kind. `|` separates kinds of which any one will do.
    Fails {
        round: String,
        kind: String,
    },
}

impl Expected {
    /// Parses `ROUND KIND`.
    pub(super) fn failure(text: &str) -> Result<Self> {
        match text.split_whitespace().collect::<Vec<_>>()[..] {
            [round, kind] | [round, kind, "*/" | "\"\"\""] => {
                Ok(Self::Fails { round: round.into(), kind: kind.into() })
            }
            _ => bail!("expected ROUND KIND, but found {text:?}"),
        }
    }

    fn of_starter(challenge: &str, name: &str) -> Result<Self> {
        let failures: BTreeMap<String, String> = toml::from_str(&fs::read_to_string(crate::root().join(STARTERS))?)?;
        let failure = failures.get(&format!("{challenge}/{name}")).or(failures.get(challenge));
        Self::failure(failure.with_context(|| format!("{STARTERS} has no entry for {challenge}"))?)
    }

    fn of_wrong_program(source: &str) -> Result<Self> {
        let line = source.lines().find_map(|line| line.split_once("Fails: "));
        Self::failure(line.context("a wrong program needs a comment `Fails: ROUND KIND`")?.1)
    }
}

impl fmt::Display for Expected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passes => write!(f, "passed"),
            Self::Fails { round, kind } => write!(f, "failed ({round}: {kind})"),
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Program {
    pub challenge: String,
    /// Such as `right-batches.py` or `starter.java`.
    pub name: String,
    pub source: PathBuf,
    pub language: Language,
    /// Whether a Java program needs Spring Kafka besides kafka-clients.
    pub needs_spring: bool,
    pub expected: Expected,
}

impl Program {
    pub(super) fn is_starter(&self) -> bool {
        self.name.starts_with("starter.")
    }
}

/// Returns every program, sorted by challenge.
pub(super) fn all() -> Result<Vec<Program>> {
    let mut programs = super::samples::programs()?;
    for (parent, are_starters) in [("xtask/challenges", false), ("lessons/challenges", true)] {
        for directory in entries(&crate::root().join(parent))? {
            let challenge = file_name(&directory);
            if ["chaos", "samples", "starters"].contains(&challenge.as_str()) {
                continue;
            }
            for source in entries(&directory)? {
                let program = read(&challenge, &source, are_starters).with_context(|| source.display().to_string())?;
                programs.extend(program);
            }
        }
    }
    programs.sort_by(|a, b| (&a.challenge, &a.name).cmp(&(&b.challenge, &b.name)));
    Ok(programs)
}

fn read(challenge: &str, source: &Path, is_starter: bool) -> Result<Option<Program>> {
    let Some(language) = Language::of(source) else { return Ok(None) };
    let name = file_name(source);
    let (name, expected) = if is_starter {
        let name = format!("starter.{}", source.extension().unwrap_or_default().display());
        let expected = Expected::of_starter(challenge, &name)?;
        (name, expected)
    } else if name.starts_with("right-") {
        (name, Expected::Passes)
    } else {
        ensure!(name.starts_with("wrong-"), "a program's name must start with right- or wrong-");
        (name, Expected::of_wrong_program(&fs::read_to_string(source)?)?)
    };
    Ok(Some(Program {
        challenge: challenge.into(),
        name,
        source: source.into(),
        language,
        needs_spring: false,
        expected,
    }))
}

/// Returns the entries of `directory`, or none if it is not a directory.
fn entries(directory: &Path) -> Result<Vec<PathBuf>> {
    if !directory.is_dir() {
        return Ok(Vec::new());
    }
    crate::checkout::entries(directory)
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().display().to_string()
}

/// Keeps the programs that match any of `filters`, each `NAME[/PROGRAM]`. Without filters, keeps all.
pub(super) fn select(mut programs: Vec<Program>, filters: &[String]) -> Result<Vec<Program>> {
    let matches = |filter: &str, program: &Program| {
        let (challenge, start) = filter.split_once('/').unwrap_or((filter, ""));
        (challenge == "*" || challenge == program.challenge) && program.name.starts_with(start)
    };
    if let Some(filter) = filters.iter().find(|filter| !programs.iter().any(|program| matches(filter, program))) {
        bail!("no program matches {filter}. Write NAME[/PROGRAM], as in at-least-once/right.");
    }
    programs.retain(|program| filters.is_empty() || filters.iter().any(|filter| matches(filter, program)));
    ensure!(!programs.is_empty(), "there are no programs in xtask/challenges");
    Ok(programs)
}

/// Returns the filters for the programs that the test stage grades without `--full`: one right and one wrong program of
/// each challenge.
pub(super) fn stage_list() -> Result<Vec<String>> {
    let list = fs::read_to_string(crate::root().join("xtask/challenges/stage-list.txt"))?;
    Ok(list.split_whitespace().map(String::from).collect())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn names(programs: &[Program]) -> Vec<String> {
        programs.iter().map(|program| format!("{}/{}", program.challenge, program.name)).collect()
    }

    #[test]
    fn a_wrong_program_must_name_its_failure() {
        let expected = Expected::Fails { round: "zombie".into(), kind: "duplicated".into() };
        for source in ["# A mistake.\n# Fails: zombie duplicated\n", "/* Fails: zombie duplicated */"] {
            assert_eq!(Expected::of_wrong_program(source).unwrap(), expected);
        }
        assert!(Expected::of_wrong_program("# A mistake.").is_err());
        assert!(Expected::of_wrong_program("# Fails: zombie").is_err());
    }

    #[test]
    fn filters_select_by_challenge_and_start_of_name() {
        let select = |filter: &str| select(all().unwrap(), &[filter.to_owned()]);
        assert_eq!(
            names(&select("exactly-once/starter.j").unwrap()),
            ["exactly-once/starter.java", "exactly-once/starter.js"]
        );
        assert!(select("*/right").unwrap().iter().all(|program| program.expected == Expected::Passes));
        assert!(select("exactly").is_err());
    }

    #[test]
    fn the_stage_grades_a_right_and_a_wrong_program_of_every_challenge() {
        let class = |program: &Program| (program.challenge.clone(), program.expected == Expected::Passes);
        let stage = select(all().unwrap(), &stage_list().unwrap()).unwrap();
        assert_eq!(stage.len(), stage_list().unwrap().len());
        let classes = |programs: &[Program]| programs.iter().map(class).collect::<BTreeSet<_>>();
        assert_eq!(classes(&stage), classes(&all().unwrap()));
    }

    #[test]
    fn each_challenge_has_two_right_and_three_wrong_programs() {
        for programs in all().unwrap().chunk_by(|a, b| a.challenge == b.challenge) {
            let count = |start: &str| programs.iter().filter(|program| program.name.starts_with(start)).count();
            assert!(count("right-") >= 2 && count("wrong-") >= 3 && count("starter.") >= 2, "{:?}", names(programs));
        }
    }
}
