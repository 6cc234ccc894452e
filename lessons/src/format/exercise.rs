//! A lesson's `exercise.toml`: shell commands that demonstrate the lesson on a real cluster, with their expected
//! output.

use std::sync::{Mutex, PoisonError};

use lab_common::sorted::SortedMap;
use serde::Deserialize;
use toml::Spanned;

use crate::{
    course::library::EXERCISES,
    format::{
        diagnostic::{Diagnostic, SEE_FORMAT, Source},
        model::Lesson,
    },
};

/// The name of the file in a lesson's directory that holds its hands-on exercise.
pub const FILE: &str = "exercise.toml";
/// The instructions for a learner whose exercise needs Apache Kafka's distribution.
pub const GET_KAFKA: &str = "Install Java 17 or later, download and unpack the binary release of Apache Kafka 4.4.0 \
    from https://kafka.apache.org/downloads, and run `export KAFKA_HOME=/path/to/kafka_2.13-4.4.0`.";
/// The instructions for a learner whose exercise needs Python.
pub const GET_PYTHON: &str = "Install Python 3 with its `venv` module, which on Debian and Ubuntu is the \
    package `python3-venv`. One command downloads a client library from PyPI.";
const FIND_KAFKA: &str = "kafka-lab practice find-kafka";
const START: &str = "kafka-lab practice up";
const STOP: &str = "kafka-lab practice down";
const MAX_STEPS: usize = 14;

/// A lesson's hands-on exercise: shell commands that the learner pastes into one terminal, in order, to try the lesson
/// on a real cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exercise {
    pub goal: String,
    /// The steps listed in `exercise.toml`, followed by an automatically added step that stops and deletes the
    /// learner's practice cluster, if they use it. If the exercise needs Apache Kafka, an added step looks for it first.
    pub steps: Vec<Step>,
}

/// One step of a hands-on exercise: a shell command for the learner to run, with its explanation and expected result.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Step {
    pub text: String,
    pub run: String,
    /// A sentence that tells the learner what to look for in the command's output.
    pub expect: Option<String>,
    /// Patterns that the shell command's output must contain. See [`contains`] for the pattern syntax.
    pub contains: Vec<String>,
    /// Patterns that the shell command's output must not contain.
    pub lacks: Vec<String>,
    /// Whether the command is expected to exit with a nonzero status.
    pub fails: bool,
    /// The line number of this step's `run` key in `exercise.toml`, for diagnostics.
    pub line: usize,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawExercise {
    /// The purpose of the exercise, in one sentence.
    goal: String,
    /// `apache-kafka`, if a command uses `$KAFKA_HOME`.
    needs: Option<Need>,
    /// Up to 14 commands, in order.
    step: Vec<RawStep>,
}

/// Software that an exercise needs besides `kafka-lab` and a shell.
#[derive(Deserialize, PartialEq)]
#[serde(rename_all = "kebab-case")]
enum Need {
    ApacheKafka,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawStep {
    /// A description of the command.
    text: String,
    /// One line for a POSIX shell. Variables, functions and background jobs carry over to later steps.
    run: Spanned<String>,
    /// The observation, which is shown to the learner. It needs `contains` or `lacks`.
    expect: Option<String>,
    /// Whole words that the output must contain. Any white space matches a space, `#` is a digit, and `*` is any text
    /// within a line.
    #[serde(default)]
    contains: Vec<String>,
    /// Words that the output must not contain, in the same syntax.
    #[serde(default)]
    lacks: Vec<String>,
    /// Whether the command exits with a status other than 0.
    #[serde(default)]
    fails: bool,
}

/// The contents of the `exercise.toml` files that the web page has downloaded, by lesson name.
static REGISTERED: Mutex<SortedMap<String, &'static str>> = Mutex::new(SortedMap::new());

/// Registers `text` as the `exercise.toml` of `lesson` at run time, for an exercise that is not embedded in the binary.
/// The text is leaked, so it lives for the rest of the program.
pub fn register(lesson: &str, text: String) {
    REGISTERED.lock().unwrap_or_else(PoisonError::into_inner).insert(lesson.into(), text.leak());
}

/// Returns the content of the `exercise.toml` of the lesson named `lesson`. Returns `None` if that file is neither
/// compiled in nor has been passed to `register`.
pub fn text(lesson: &str) -> Option<&'static str> {
    let brought = REGISTERED.lock().unwrap_or_else(PoisonError::into_inner).get(lesson).copied();
    let lesson = crate::course::merged::lesson(lesson);
    brought.or_else(|| EXERCISES.iter().find(|(name, _)| *name == lesson).map(|(_, text)| *text))
}

/// Parses and validates a lesson's hands-on exercise from `text`, the content of its `exercise.toml`. Pass `None` if
/// the file is missing. The result is then an error if the lesson needs an exercise, and `Ok(None)` otherwise.
pub fn check(lesson: &Lesson, text: Option<&str>) -> Result<Option<Exercise>, Vec<Diagnostic>> {
    let source = Source { folder: &lesson.name, file: FILE, text: text.unwrap_or_default() };
    if text.is_none() {
        let has_scene = lesson.steps.iter().any(|step| step.scene.is_some());
        if has_scene && !lesson.boss && !lesson.words.has("for-real") {
            return Err(vec![source.at_line(1, "the lesson has no exercise", SEE_FORMAT)]);
        }
        return Ok(None);
    }
    let exercise = Exercise::parse(&lesson.name, source.text).map_err(|finding| vec![finding])?;
    let problems: Vec<Diagnostic> =
        exercise.mistakes().into_iter().map(|(line, (problem, fix))| source.at_line(line, problem, fix)).collect();
    if problems.is_empty() { Ok(Some(exercise)) } else { Err(problems) }
}

/// A validation error in an exercise, as (description of the problem, hint for fixing it).
type Mistake = (&'static str, &'static str);

impl Exercise {
    /// Parses `text`, the content of an `exercise.toml`, and appends a final step that stops the practice cluster.
    /// `lesson` is the lesson's directory name, used in error messages. The commands themselves are not validated.
    pub fn parse(lesson: &str, text: &str) -> Result<Self, Diagnostic> {
        let source = Source { folder: lesson, file: FILE, text };
        let raw: RawExercise = toml::from_str(text).map_err(|error| {
            let at = error.span().map_or(0, |span| span.start);
            source.diagnostic(at, error.message().replace('\n', " "), SEE_FORMAT)
        })?;
        let step = |RawStep { text, run, expect, contains, lacks, fails }| {
            let line = source.line(run.span().start);
            Step { text, run: run.get_ref().trim().into(), expect, contains, lacks, fails, line }
        };
        let find_kafka = (raw.needs == Some(Need::ApacheKafka)).then(|| Step {
            text: "Check that Java and Apache Kafka are installed.".into(),
            run: FIND_KAFKA.into(),
            line: 1,
            ..Step::default()
        });
        let mut steps: Vec<Step> = find_kafka.into_iter().chain(raw.step.into_iter().map(step)).collect();
        if !is_self_contained(&steps) {
            let text = "Stop the practice cluster and its clients, and delete its data.".into();
            steps.push(Step { text, run: STOP.into(), line: source.text.lines().count(), ..Step::default() });
        }
        Ok(Self { goal: raw.goal, steps })
    }

    /// Whether the commands need Java and Apache Kafka's distribution in `$KAFKA_HOME`.
    pub fn needs_kafka(&self) -> bool {
        self.steps.first().is_some_and(|step| step.run == FIND_KAFKA)
    }

    /// Whether the commands need Python, because they install a client library in a virtual environment.
    pub fn needs_python(&self) -> bool {
        self.steps.iter().any(|step| contains(&step.run, "python3 -m venv"))
    }

    /// Validates the exercise, and returns each violated rule as (line number in `exercise.toml`, (problem, hint for
    /// fixing it)).
    fn mistakes(&self) -> Vec<(usize, Mistake)> {
        let steps = &self.steps[usize::from(self.needs_kafka())..];
        let (first, uses_practice) = (&steps[0], !is_self_contained(&self.steps));
        let rules = [
            (self.goal.trim().is_empty(), 1, ("the goal is empty", "say in one sentence what the exercise shows")),
            (
                steps.len() > MAX_STEPS + usize::from(uses_practice),
                1,
                ("there are more than 14 steps", "show one thing only"),
            ),
            (
                self.steps.iter().all(|step| step.expect.is_none()),
                1,
                ("no step has an expected result", "add expect and contains to the step that shows the point"),
            ),
            (
                uses_practice && !contains(&first.run, START),
                first.line,
                ("the first step does not start a cluster", "begin with run = \"kafka-lab practice up\""),
            ),
            (
                steps.iter().any(|step| step.run.contains("KAFKA_HOME")) && !self.needs_kafka(),
                1,
                ("a command uses KAFKA_HOME", "add needs = \"apache-kafka\""),
            ),
        ];
        let whole = rules.into_iter().filter(|rule| rule.0).map(|(_, line, mistake)| (line, mistake));
        whole.chain(self.steps.iter().flat_map(|step| step.mistakes().map(|mistake| (step.line, mistake)))).collect()
    }
}

impl Step {
    fn mistakes(&self) -> impl Iterator<Item = Mistake> {
        let patterns = || self.contains.iter().chain(&self.lacks);
        let is_checked = patterns().next().is_some();
        let has_sentence = self.expect.as_ref().is_some_and(|text| !text.trim().is_empty());
        let rules = [
            (self.text.trim().is_empty(), ("the step has no text", "say what the command does")),
            (self.run.is_empty(), ("the step has no command", "write one complete shell command")),
            (
                !self.run.chars().all(|c| c == ' ' || c.is_ascii_graphic()),
                (
                    "the command is not one line of printable ASCII",
                    "use plain quotes and spaces, and join lines with ;",
                ),
            ),
            (
                !is_isolated(&self.run),
                (
                    "the command could reach the learner's own cluster",
                    "write kafka-lab practice COMMAND, or kafka-lab dev --port 0 -- COMMAND",
                ),
            ),
            (has_sentence && !is_checked, ("the observation is not checked", "add contains or lacks")),
            (
                !has_sentence && (is_checked || self.fails),
                ("the learner is not told what to observe", "add expect = \"...\""),
            ),
            (
                patterns().any(|pattern| pattern.chars().all(|c| c == '*' || c.is_whitespace())),
                ("a pattern has no text", "write words that the command prints"),
            ),
        ];
        rules.into_iter().filter_map(|(is_broken, mistake)| is_broken.then_some(mistake))
    }

    /// Checks the command's exit status and output against the expected result.
    pub fn verify(&self, status: i32, output: &str) -> Result<(), String> {
        if (status != 0) != self.fails {
            return Err(format!("the command exited with status {status}"));
        }
        if let Some(pattern) = self.contains.iter().find(|pattern| !contains(output, pattern)) {
            return Err(format!("the output does not contain {pattern:?}"));
        }
        let unwanted = self.lacks.iter().find(|pattern| contains(output, pattern));
        unwanted.map_or(Ok(()), |pattern| Err(format!("the output contains {pattern:?}")))
    }
}

/// Whether `steps` use only the temporary clusters of `dev` and `chaos`, which end with their commands.
fn is_self_contained(steps: &[Step]) -> bool {
    let uses = |command: &str| steps.iter().any(|step| step.run.contains(&format!("kafka-lab {command} ")));
    (uses("dev") || uses("chaos")) && !uses("practice")
}

/// Whether every `kafka-lab` command in the shell command `line` uses a disposable cluster.
fn is_isolated(mut line: &str) -> bool {
    while let Some((_, rest)) = line.split_once("kafka-lab") {
        let command = simple_command(rest);
        let (options, program) = command.split_once(" -- ").unwrap_or((command, ""));
        let words: Vec<&str> = options.split_whitespace().collect();
        // These commands select the cluster of their program through its environment.
        let has_program = match words[..] {
            ["dev", ..] => words.windows(2).any(|pair| pair == ["--port", "0"]),
            ["chaos", ..] | ["practice", .., "run"] => true,
            _ => false,
        };
        line = match words[..] {
            _ if has_program && !program.is_empty() => &rest[command.len()..],
            ["practice", _, ..] => rest,
            _ => return false,
        };
    }
    true
}

/// Returns `line` up to the first unquoted character that ends a simple command of the shell.
fn simple_command(line: &str) -> &str {
    let (mut quote, mut previous) = (None, ' ');
    for (at, character) in line.char_indices() {
        match (quote, character) {
            (None | Some('"'), _) if previous == '\\' => {}
            (None, '\'' | '"') => quote = Some(character),
            // A redirection such as 2>&1.
            (None, '&') if previous == '>' => {}
            (None, ';' | '&' | '|' | ')') => return &line[..at],
            _ if quote == Some(character) => quote = None,
            _ => {}
        }
        previous = character;
    }
    line
}

/// Whether `output` contains `pattern` as whole words. For example, `Isr: 1,2` does not match `Isr: 1,2,3`.
///
/// Differences in white space are ignored. In the pattern, `#` matches one digit and `*` matches any text within a
/// line.
pub fn contains(output: &str, pattern: &str) -> bool {
    let squeeze = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let lines: Vec<String> = output.lines().map(squeeze).filter(|line| !line.is_empty()).collect();
    let (output, pattern) = (format!("\n{}\n", lines.join("\n")), format!(" {} ", squeeze(pattern)));
    (0..output.len()).any(|start| starts_with(&output.as_bytes()[start..], pattern.as_bytes()))
}

fn starts_with(text: &[u8], pattern: &[u8]) -> bool {
    for (i, expected) in pattern.iter().enumerate() {
        let is_match = match (expected, text.get(i)) {
            (_, None) => false,
            (b'*', _) => {
                let rest_of_line = text[i..].iter().take_while(|byte| **byte != b'\n').count();
                return (i..=i + rest_of_line).any(|next| starts_with(&text[next..], &pattern[i + 1..]));
            }
            (b'#', Some(byte)) => byte.is_ascii_digit(),
            (b' ', Some(byte)) => byte.is_ascii_whitespace(),
            (_, Some(byte)) => byte == expected,
        };
        if !is_match {
            return false;
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    const VALID: &str = "goal = 'List topics.'\n[[step]]\ntext = 'Start.'\nrun = 'kafka-lab practice up'\n\
        [[step]]\ntext = 'List.'\nrun = 'kafka-lab practice topics list'\nexpect = 'It is empty.'\nlacks = ['orders']\n";

    fn problems(text: &str) -> String {
        let problems = check(&crate::course::library::lesson("keys").unwrap(), Some(text)).err().unwrap_or_default();
        problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn patterns_match_whole_words() {
        let output = "Topic: orders\tLeader: 2\r\n\n  Isr: 1,2,3 p50 812.5\n";
        for pattern in ["Topic: orders Leader: 2", "2 Isr: 1,2,3", "Topic: * 2", "Isr: 1,*", "p50 ###.#", "*der*"] {
            assert!(contains(output, pattern), "{pattern}");
        }
        for pattern in ["Isr: 1,2", "order", "Topic: * Isr: 1,2,3 p50 ####.#", "orders*Isr:", "812.5 more"] {
            assert!(!contains(output, pattern), "{pattern}");
        }
    }

    #[test]
    fn mistakes_are_reported_with_line_and_fix() {
        assert_eq!(problems(VALID), "");
        assert_eq!(problems(&format!("\u{feff}{}", VALID.replace('\n', "\r\n"))), "");
        for (from, to, report) in [
            ("practice topics", "topics", ":7: the command could reach the learner's own cluster; write"),
            ("practice up", "practice status", ":4: the first step does not start a cluster; begin"),
            ("lacks = ['orders']", "", ":7: the observation is not checked; add"),
            ("expect = 'It is empty.'", "", ":7: the learner is not told"),
            ("topics list", "topics\u{a0}list", ":7: the command is not one line"),
            ("'orders'", "' * '", ":7: a pattern has no text"),
            ("lacks", "lack", ":9: unknown field `lack`"),
            ("topics list", "run -- $KAFKA_HOME/bin/a.sh", ":1: a command uses KAFKA_HOME; add needs"),
            ("goal", "needs = 'java'\ngoal", ":1: unknown variant `java`, expected `apache-kafka`"),
        ] {
            let found = problems(&VALID.replace(from, to));
            assert!(found.contains(&format!("lessons/keys/exercise.toml{report}")), "{found}");
        }
    }

    #[test]
    fn an_exercise_that_needs_kafka_looks_for_it_first() {
        let text = format!("needs = 'apache-kafka'\n{}", VALID.replace("topics list", "run -- $KAFKA_HOME/bin/a.sh"));
        assert_eq!(problems(&text), "");
        let exercise = Exercise::parse("keys", &text).unwrap();
        assert!(exercise.needs_kafka() && !Exercise::parse("keys", VALID).unwrap().needs_kafka());
        assert_eq!([&exercise.steps[0].run, &exercise.steps[1].run], [FIND_KAFKA, START]);
    }

    #[test]
    fn an_exercise_with_only_temporary_clusters_needs_no_practice_cluster() {
        let text = VALID.replace("practice", "dev --port 0 --");
        assert_eq!(problems(&text), "");
        assert_eq!(Exercise::parse("keys", &text).unwrap().steps.len(), 2);
        assert!(problems("goal = 'Nothing.'\nstep = []").contains("does not start a cluster"));
    }

    #[test]
    fn other_commands_are_allowed_only_in_the_program_of_a_disposable_cluster() {
        for line in [
            "kafka-lab dev --port 0 -- sh -c 'kafka-lab fault list; kafka-lab kill 1' 2>&1 | tail -1",
            "kafka-lab chaos --input in -- sh -c \"echo \\\"; kafka-lab consume in\"",
            "kafka-lab practice --cluster dr run -- kafka-lab topics list &",
        ] {
            assert!(is_isolated(line), "{line}");
        }
        for line in [
            "kafka-lab dev -- true",
            "kafka-lab dev --port 0 &",
            "kafka-lab dev --port 0 -- true; kafka-lab kill 1",
            "kafka-lab practice run -- echo ';' | kafka-lab produce orders",
            "kafka-lab practice consume a -- $(kafka-lab topics list)",
            "kafka-lab fault clear",
        ] {
            assert!(!is_isolated(line), "{line}");
        }
    }

    #[test]
    fn only_scene_lessons_that_are_not_incidents_need_an_exercise() {
        let mut lesson = crate::course::library::lesson("keys").unwrap();
        assert!(check(&lesson, None).is_err());
        lesson.boss = true;
        assert_eq!(check(&lesson, None), Ok(None));
        lesson.boss = false;
        lesson.steps.iter_mut().for_each(|step| step.scene = None);
        assert_eq!(check(&lesson, None), Ok(None));
    }

    #[test]
    fn a_step_checks_status_and_output() {
        let step = Step { contains: vec!["a".into()], lacks: vec!["b".into()], ..Step::default() };
        assert_eq!(step.verify(0, "a c"), Ok(()));
        assert!(step.verify(1, "a").is_err() && step.verify(0, "c").is_err() && step.verify(0, "a b").is_err());
        assert!(Step { fails: true, ..step }.verify(0, "a").is_err());
    }

    #[test]
    fn every_exercise_is_valid() {
        for lesson in crate::course::library::lessons() {
            assert_eq!(check(&lesson, text(&lesson.name)).err(), None);
        }
    }
}
