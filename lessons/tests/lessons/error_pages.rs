//! The error pages' advice: each cause is written once, poll loops are snippets, scripts leave the reader's files alone, and
//! search does not mistake one message for another.

use std::{collections::BTreeSet, fs, path::Path, process::Command};

use lab_lessons::{
    course::catalog::course_entries,
    format::exercise::{self, Exercise},
    handbook::{
        error_pages::{self, Advice, ErrorPage},
        pasted::{Recognizer, near},
    },
    interview::answers,
};

/// The part of their pairs of words, in percent, from which two causes count as copies.
const MAX_SHARED_PERCENT: usize = 25;

fn pages() -> Vec<ErrorPage> {
    error_pages::parse(&error_pages::compiled_files()).unwrap()
}

/// Returns the pairs of adjacent words in the paragraphs and remedies that a cause's `section` itself has.
fn own_pairs(section: &str) -> BTreeSet<String> {
    let mut parts = section.split("\n- ");
    let paragraphs = parts.next().unwrap().lines().skip(1);
    let texts = paragraphs.chain(parts.filter_map(|item| item.strip_prefix("remedy: ")));
    let words = texts.flat_map(str::split_whitespace).map(|word| word.trim_matches(['.', ',']).to_lowercase());
    Vec::from_iter(words).windows(2).map(|pair| pair.join(" ")).collect()
}

#[test]
fn no_cause_is_a_near_duplicate_of_another() {
    let mut causes = Vec::new();
    for (file, text) in error_pages::compiled_files() {
        for section in text.split("\n## ").filter(|section| section.starts_with("cause.")) {
            causes.push((format!("{file} {}", section.split([':', '\n']).next().unwrap()), own_pairs(section)));
        }
    }

    let mut copies = Vec::new();
    for (index, (name, pairs)) in causes.iter().enumerate() {
        for (other, other_pairs) in &causes[..index] {
            let shared = pairs.intersection(other_pairs).count();
            if shared >= 12 && 100 * shared >= MAX_SHARED_PERCENT * pairs.len().min(other_pairs.len()) {
                copies.push(format!("{name} and {other}"));
            }
        }
    }
    assert!(copies.is_empty(), "move what these share to errors/_causes.md: {copies:#?}");
}

#[test]
fn every_shared_cause_and_snippet_is_used() {
    let files = error_pages::compiled_files();
    let uses = |line: String| files.values().flat_map(|text| text.lines()).filter(|it| *it == line).count();
    for name in files["_causes.md"].lines().filter_map(|line| line.strip_prefix("## cause.")) {
        assert!(uses(format!("- include: {name}")) >= 2, "fewer than two causes include {name}");
    }
    for name in files.keys().filter_map(|file| file.strip_suffix(".jsh")) {
        assert!(uses(format!("- snippet: {name}")) >= 1, "no remedy shows {name}.jsh");
    }
}

#[test]
fn a_remedy_that_changes_a_poll_loop_shows_it() {
    let changes = [
        "pause(",
        "resume(",
        "wakeup(",
        "consumer.seek(",
        "seek any",
        "`poll()`",
        "commitSync",
        "commitAsync",
        "onPartitions",
        "close the consumer",
        "continue after",
        "commits each",
    ];
    let mut untested = Vec::new();
    for page in pages() {
        for cause in page.causes.iter().filter(|cause| !cause.remedy.iter().any(|it| matches!(it, Advice::Java(_)))) {
            let is_change = |advice: &Advice| matches!(advice, Advice::Paragraph(text) if changes.iter().any(|it| text.contains(it)));
            if cause.remedy.iter().any(is_change) {
                untested.push(format!("{}: {}", page.name, cause.title));
            }
        }
    }
    assert!(untested.is_empty(), "these remedies need `- snippet: NAME`: {untested:#?}");
}

#[test]
fn advice_that_can_skip_records_names_its_precaution() {
    let precautions = [
        ("use `ErrorHandlingDeserializer`", "DeadLetterPublishingRecoverer"),
        ("LogAndContinueExceptionHandler", "errors.dead.letter.queue.topic.name"),
        ("errors.tolerance=all", "errors.deadletterqueue.topic.name"),
        ("its own `group.id`", "auto.offset.reset=earliest"),
        ("add partitions", "auto.offset.reset=earliest"),
        ("`pause()`", "enable.auto.commit=false"),
    ];
    for page in pages() {
        for remedy in page.causes.iter().map(|cause| format!("{:?}", cause.remedy)) {
            for (advice, precaution) in precautions {
                assert!(
                    !remedy.contains(advice) || remedy.contains(precaution),
                    "{}: {advice} needs {precaution}",
                    page.name
                );
            }
        }
    }
}

/// The native tests run the scripts with the real programs. Here those fail, as they do if they are not installed.
#[test]
fn a_pasted_script_leaves_the_files_and_the_shell_as_they_were() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("reader-{}", std::process::id()));
    fs::create_dir_all(&directory).unwrap();
    let only_file_tools = "for tool in cat mktemp rm mv; do \
        eval \"$tool() { $(command -v $tool) \\\"\\$@\\\"; }\"; done; PATH=/nonexistent";
    let state = "echo \"$PWD $-\" $(compgen -v -X '[[:upper:]_]*') $(trap) *";

    for page in pages() {
        // With the second directory, `mktemp` fails.
        for temporary in [directory.clone(), directory.join("missing")] {
            let script = &page.reproduction.script;
            let pasted = format!("{only_file_tools}\n{state}\n{{\n{script}\n}} >/dev/null 2>&1\n{state}");
            let output =
                Command::new("bash").args(["-c", &pasted]).current_dir(&directory).env("TMPDIR", temporary).output();
            let printed = String::from_utf8(output.unwrap().stdout).unwrap();
            let states = Vec::from_iter(printed.lines());
            assert!(matches!(states[..], [before, after] if before == after), "{}: {printed}", page.name);
        }
    }
    fs::remove_dir(directory).unwrap();
}

#[test]
fn exercises_redirect_to_no_relative_path_and_keep_the_directory() {
    for (name, text) in course_entries().iter().filter_map(|lesson| Some((lesson.name, exercise::text(lesson.name)?))) {
        for step in Exercise::parse(name, text).unwrap().steps {
            let unquoted = String::from_iter(step.run.split('\'').step_by(2));
            let mut targets = unquoted.split(" >").skip(1).map(|rest| rest.trim_start_matches(['>', ' ']));
            let is_private = |target: &str| ["\"$", "/dev/null", "&"].iter().any(|start| target.starts_with(start));
            let changes_shell = unquoted.split_whitespace().any(|word| ["cd", "export", "trap"].contains(&word));
            assert!(targets.all(is_private) && !changes_shell, "{name}: {}", step.run);
        }
    }
}

#[test]
fn a_message_with_another_deciding_word_is_not_recognized() {
    let pages = pages();
    let subjects = pages.iter().map(|page| (page.messages.iter().map(String::as_str).collect(), &*page.deciding));
    let recognizer = Recognizer::new(&Vec::from_iter(subjects));
    for text in [
        "ConfigException: Missing required configuration \"process.roles\" which has no default value.",
        "Invalid value a.B for configuration partitioner.class: Class a.B could not be found.",
        "Exception in thread \"consumer-1\" java.lang.OutOfMemoryError: Java heap space",
        "Could not find a 'KafkaServer' entry in the JAAS configuration. System property 'java.security.auth.login.config' is not set",
        "TimeoutException: Timeout expired after 60000ms while awaiting EndTxn",
        "partitons is not a recognized option",
        "Version 3 not found. (HTTP status code 404, SR code 40402)",
    ] {
        let found = Vec::from_iter(recognizer.find(text).iter().map(|found| &pages[found.subject].name));
        assert!(found.is_empty(), "{text}: {found:?}");
    }
}

#[test]
fn a_phrase_that_a_cause_quotes_finds_its_page() {
    let pages = pages();
    for (text, page) in [
        ("IllegalStateException: KafkaStreams is not running. State is ERROR.", "state-store-may-have-migrated"),
        ("java.io.IOException: No space left on device", "all-log-dirs-have-failed"),
    ] {
        assert_eq!(near::quoting(text, &pages).first().map(|(name, _)| *name), Some(page));
    }
}

#[test]
fn an_unknown_message_finds_the_nearest_lesson_or_answer() {
    let files = error_pages::compiled_files();
    let pages = pages();
    let answers = answers::parse(include_str!("../../asked.md")).unwrap();
    let areas = near::areas(&files).unwrap();
    for (text, nearest) in [
        ("ConnectException: Tolerance exceeded in error handler", Some("kafka-connect")),
        ("StreamsException: Exception caught in process. taskId=0_0", Some("Q131")),
        ("Missing required configuration \"process.roles\" which has no default value.", Some("server-properties")),
        ("TypeError: Cannot read properties of undefined", None),
    ] {
        assert_eq!(near::misses(text, &areas, &pages, &answers).first().copied(), nearest, "{text}");
    }

    for name in files["_areas.md"].lines().filter_map(|line| line.strip_prefix("- see: ")).flat_map(|it| it.split(", "))
    {
        let exists =
            course_entries().iter().any(|lesson| lesson.name == name) || answers.iter().any(|answer| answer.id == name);
        assert!(exists, "errors/_areas.md names {name}, which is no lesson or answer");
    }
}
