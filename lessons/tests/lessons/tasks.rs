//! Runs each everyday task of the handbook in the simulator, and checks the output of its answer and of its trap.

use std::{fs, path::Path};

use lab_client::tool::block::{Shell, Step};
use lab_lessons::{
    course::lesson,
    handbook::tasks::{self, Task},
};
use lab_runtime::view::Action;
use lab_sim::sim::{Scenario, World};

const LEFT_OUT: &str = "...";
const COMMAND_LIMIT_MS: u64 = 30_000;
const POLL_MS: u64 = 50;

fn all() -> Vec<Task> {
    let entries = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("handbook")).unwrap().map(Result::unwrap);
    let file = |it: fs::DirEntry| Some((it.file_name().into_string().ok()?, fs::read_to_string(it.path()).ok()?));
    tasks::parse(&entries.filter_map(file).collect()).unwrap()
}

/// Runs the block `commands`, each after the previous one has ended, and returns what they print.
fn run(world: &mut World, shell: &mut Shell, commands: &str) -> String {
    let mut output = String::new();
    for command in shell.read(commands) {
        let line = match command.step {
            Step::Tool(line) => line,
            Step::Skip(_) if command.text.starts_with("cat >") => continue,
            step => panic!("`{}` does not run one of Kafka's tools: {step:?}", command.text),
        };
        world.act(&Action::Type { line }).unwrap();

        let limit = world.now().plus_ms(COMMAND_LIMIT_MS);
        while world.typed().unwrap().runs {
            assert!(world.now() < limit, "`{}` does not end", command.text);
            world.run_for(POLL_MS);
        }
        output += &world.typed().unwrap().said;
        output.push('\n');
    }
    output
}

/// Whether `line` is `pattern`, in which `*` stands for any text.
fn matches(pattern: &str, line: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else { return pattern == line };
    let Some(line) = line.strip_prefix(start) else { return false };
    (0..=line.len()).filter_map(|at| line.get(at..)).any(|end| matches(rest, end))
}

/// Whether `printed` has the `expected` lines in any order, and no others unless `expected` leaves some out.
fn agrees(expected: &str, printed: &str) -> bool {
    let lines = |text: &str| {
        let spaced = text.lines().map(|line| Vec::from_iter(line.split_whitespace()).join(" "));
        Vec::from_iter(spaced.filter(|line| !line.is_empty()))
    };
    let expected = lines(expected);
    let mut unmatched = lines(printed);

    for pattern in expected.iter().filter(|line| *line != LEFT_OUT) {
        let Some(index) = unmatched.iter().position(|line| matches(pattern, line)) else { return false };
        unmatched.remove(index);
    }
    unmatched.is_empty() || expected.iter().any(|line| line == LEFT_OUT)
}

/// Runs `task` once its Sandbox has been open for `delay_ms`, and describes each output that differs from the page's.
fn differences(task: &Task, seed: u64, delay_ms: u64) -> Vec<String> {
    let scenario = Scenario::parse(&task.scenario).unwrap_or_else(|error| panic!("{}: {error}", task.name));
    let opens_at = scenario.opens_at;
    let mut world = World::new(scenario, seed);
    world.run_until(opens_at.plus_ms(delay_ms));

    let mut shell = Shell::default();
    let mut differences = Vec::new();
    for example in [&task.answer, &task.trap] {
        let printed = run(&mut world, &mut shell, &example.commands);
        if !agrees(&example.output, &printed) {
            differences.push(format!("{}, seed {seed}: expected\n{}\nbut got\n{printed}", task.name, example.output));
        }
    }
    differences
}

#[test]
fn every_task_shows_its_effect_and_its_trap() {
    // A learner may run the commands immediately, or read for a while first.
    let runs = |task: &Task| [differences(task, 1, 0), differences(task, 2, 60_000)].concat();
    let differences = Vec::from_iter(all().iter().flat_map(runs));
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn a_count_without_transactions_has_no_trap() {
    let mut task = all().into_iter().find(|task| task.name == "count-records").unwrap();
    task.scenario = task.scenario.replace("P1.transactional.id=shop, P1.transaction=200, ", "");
    assert!(differences(&task, 1, 0)[0].contains("orders:0:3"));
}

#[test]
fn a_missing_or_further_line_is_a_difference() {
    assert!(agrees("b  *\na", "a\n\nb\t1\n") && agrees("a\n...", "a\nb"));
    assert!(!agrees("a", "a\nb") && !agrees("a\na\n...", "a\nb") && !agrees("a*c", "abcd"));
}

#[test]
fn every_task_links_to_steps_that_exist() {
    for link in all().iter().flat_map(|task| &task.links) {
        let steps = lesson(&link.lesson).unwrap().steps;
        assert!(steps.iter().any(|step| step.name == link.step), "there is no step {}/{}", link.lesson, link.step);
    }
}

const TASK: &str = "# Topics\n## task.a: How?\n- scenario: `shop`\n- premise: A shop.\n- see: acks/a | B\n\
    - answer: Thus.\n```sh\n## {\"a\": 1}\n```\n```text\nA\n```\n- trap: But.\n```sh\nb\n```\n```text\nB\n```\n";

/// Parses `topics` as the first group's file, and `others` as each of the rest.
fn parse(topics: &str, others: &str) -> Result<Vec<Task>, String> {
    let files = [("topics", topics), ("records", others), ("groups", others), ("cluster", others)];
    tasks::parse(&files.map(|(group, text)| (format!("tasks-{group}.md"), text.to_owned())).into())
}

#[test]
fn blocks_are_kept_as_written() {
    let task = parse(TASK, "# Empty").unwrap().remove(0);
    assert_eq!(task.script(), "## {\"a\": 1}\n# The trap\nb");
    assert_eq!([task.scenario, task.trap.text, task.trap.output], ["shop", "But.", "B"]);
}

#[test]
fn mistakes_are_named() {
    for (right, wrong, expected) in [
        ("# Topics\n", "", "start with `# GROUP`"),
        (": How?", "", "## task.a: QUESTION"),
        ("- trap: But.\n", "", "needs a line `- trap: ...`"),
        ("- premise:", "- premiss:", "no known label"),
        ("acks/a", "nonsense/a", "unknown lesson \"nonsense\""),
        ("```text\nA\n```\n", "", "for its answer and its trap"),
        ("b\n```\n", "b\n", "line 16 opens a block in another"),
        ("B\n```\n", "B\n", "the last block of task.a does not end"),
    ] {
        let error = parse(&TASK.replace(right, wrong), "# Empty").unwrap_err();
        assert!(error.starts_with("handbook/tasks-topics.md: ") && error.contains(expected), "{error}");
    }

    assert!(parse(TASK, TASK).unwrap_err().contains("another file has a task \"a\""));
}
