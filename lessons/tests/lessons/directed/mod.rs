//! Directed steps: their pictures follow the engine's events, and a mistake in one is named.

mod lines;
mod sessions;

use std::{fs, path::Path, process::Command};

use lab_lessons::{
    authoring::check::{Rules, check_steps},
    course::{self, CORE, FOLDERS, LessonFiles, lesson},
    format::{
        fill::Variables,
        model::{Lesson, StepKind},
    },
    step::{
        self, Captions, StepRun,
        picture::{Body, Picture, RecordStatusKind},
    },
};
use lab_sim::goal::Value;

fn statuses(picture: &Picture, row: usize) -> Vec<(i64, RecordStatusKind)> {
    let Body::Lane(lane) = &picture.rows[row].body else { panic!("row {row} is not a lane") };
    lane.statuses.iter().map(|status| (status.offset, status.kind)).collect()
}

/// Returns the files of the lesson `name` with `from` replaced by `to`.
fn edited(name: &str, from: &str, to: &str) -> LessonFiles {
    let mut files: LessonFiles = *FOLDERS.iter().find(|files| files.name == name).expect("a lesson");
    let text = [&mut files.lesson, &mut files.words].into_iter().find(|text| text.contains(from)).expect(from);
    *text = text.replacen(from, to, 1).leak();
    files
}

/// Returns the mistakes that are found in a lesson's `files`.
fn mistakes(files: &LessonFiles) -> String {
    let mistakes = Lesson::read(files).map_or_else(|mistakes| mistakes, |lesson| check_steps(Rules::Course, &lesson));
    mistakes.iter().map(ToString::to_string).collect()
}

#[test]
fn a_picture_shows_what_each_consumer_did() {
    use RecordStatusKind::{Again, Busy, Crash, Done, Held, Unknown};
    let lesson = lesson("commit-after").expect("a lesson");
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, 0, &mut runs).expect("the step runs");
    let run = &runs[0];
    let before = run.plan.draw(&lesson, &run.premise.progress, false);
    assert_eq!(statuses(&before, 1), [(5, Done), (6, Done), (7, Busy), (8, Held), (9, Held)]);
    assert!(statuses(&before, 2).iter().all(|(_, kind)| *kind == Unknown));
    assert!(!before.to_string().contains("paid twice"), "the result is hidden until it happens");

    let after = run.plan.draw(&lesson, &run.ending.progress, true);
    assert_eq!(statuses(&after, 1), [(5, Done), (6, Done), (7, Crash)]);
    assert_eq!(statuses(&after, 2), [(5, Again), (6, Again), (7, Done), (8, Done), (9, Done)]);
    assert!(after.to_string().contains("3. 2 customers paid twice"), "{after}");
    assert_eq!(run.outcome.holding, ["charged"]);
}

#[test]
fn a_try_follows_its_knobs_and_rejects_other_values() {
    let lesson = lesson("commit-after").expect("a lesson");
    let run = |early: &str, crash: i64| StepRun::of_try(&lesson, 2, &[early.into(), "off".into(), crash.into()]);
    let figures = |early, crash| run(early, crash).expect("a try").outcome.figures;
    assert_eq!(figures("off", 1), [0, 1].map(Value::Int));
    assert_eq!(figures("off", 3), [0, 3].map(Value::Int));
    assert_eq!(figures("on", 3), [2, 0].map(Value::Int));
    assert_eq!(run("on, brokers=9", 1).err().as_deref(), Some("early cannot be on, brokers=9"));
}

#[test]
fn mistakes_in_directed_steps_are_named() {
    for (from, to, expected) in [
        ("\"log:orders-0\"", "\"logs:orders-0\"", "write one of log, partitions"),
        ("\"tally:billing\"]", "\"scene:flow\"]", "write one of mirror, join"),
        ("\"tally:billing\"]", "\"scene:batch\", \"scene:mirror\"]", "at most one scene"),
        ("- callout: waits |", "- callout: wait |", "en.md has no text for this callout"),
        ("- callout: waits |", "- aside: A | B\n- aside: C | D\n- callout: waits |", "several lines `- aside:`"),
        ("at = 'ConsumerStop{}'", "at = 'calm'", "this is not an event"),
        ("right = \"charged\"", "right = \"paid\"", "\"paid\" is not allowed here; write one of "),
        ("kind = \"play\"", "kind = \"play\"\nright = \"id\"", "only a prediction with `option` has a right option"),
        ("result = \"bad\" }", "result = \"bad\", holds = 'agian == 2' }", "agian"),
        ("{ name = \"waits\",", "{ name = \"waits\", holds = 'calm',", "only a result callout has `holds`"),
        (
            "on = \"lane:{first}\"",
            "on = \"lane:E\"",
            "is on lane:E, which is not drawn; write one of log:orders-0, lane:",
        ),
        ("range = [1, 5]", "range = [4, 1]", "the knob's values are not valid"),
        ("'again == 1'", "'again >= 1'", "exactly one option must hold"),
        ("at = 'ConsumerStop{}'", "at = 'DiskFailed{}'", "the callout died has no event"),
        ("'[base + 5, base + 9]'", "'[base, base + 9]'", "at most 8 fit"),
        ("[Consumer C](consumer:C)", "[Consumer C](consumer:E)", "links to consumer:E, which is not drawn"),
        ("so {standby} starts there", "so {first_id} starts there", "which is not drawn"),
        (
            "[live]\n",
            "[live]\nhen = 'count(Killed{node: egg})'\negg = 'count(Killed{node: hen})'\n",
            "depends on this one",
        ),
        ("done = '", "done = '!ever(Killed{node: again}) && ", "`done` cannot use a [live] value"),
        ("solution = \"id\"", "solution = \"off\"", "the solution misses the target"),
    ] {
        let found = mistakes(&edited("commit-after", from, to));
        assert!(found.contains(expected), "{to}: {found}");
    }
}

#[test]
fn a_knob_needs_a_place_that_suits_its_values() {
    for (name, from, to, expected) in [
        ("keys", r#"on = "system""#, r#"on = "lane:A""#, "is on lane:A, which is not drawn"),
        ("keys", r#"on = "system""#, r#"on = "lane:{typed}""#, "only a knob with `choices`"),
        ("keys", r#"on = "system""#, r#"on = "time""#, "a moment needs a range"),
        ("first-record", "range = [0, 5]", "range = [0, 6]", "can be 6, which is not a column"),
        ("first-record", r#""3", on = "log:orders-0""#, r#""3", on = "lane:B""#, "lane:B is not a log"),
        ("followers-pull", r#"["1", "2", "3"]"#, r#"["1", "2", "4"]"#, "is on broker:4, which is not drawn"),
        ("followers-pull", "broker:{victim}", "broker:1", "each choice needs a row of its own"),
        ("followers-pull", r#", on = "broker:{victim}""#, "", "no button sets this moment"),
        ("followers-pull", "- button: Kill broker {victim}\n", "", "no text for this knob's button"),
        ("followers-pull", "wait {moment}ms", "wait 1s", "does not wait for this moment first"),
        ("followers-pull", r#"start = "7000""#, r#"start = "0""#, "must start at its highest value"),
    ] {
        let found = mistakes(&edited(name, from, to));
        assert!(found.contains(expected), "{name} with {to}: {found}");
    }
}

#[test]
fn each_chapter_of_the_core_path_has_a_knob_in_the_picture() {
    let has_placed_knob = |name: &&str| {
        let lesson = lesson(name).expect("a lesson");
        let plays = lesson.steps.iter().filter_map(|step| step::of(step)?.play.as_ref());
        plays.flat_map(|play| &play.knobs).any(|knob| knob.on.is_some())
    };

    for chapter in course::path(CORE).expect("the path").chapters() {
        assert!(chapter.lessons.iter().any(has_placed_knob), "{}", chapter.title);
    }
}

#[test]
fn a_prediction_fails_if_a_wrong_option_holds() {
    let mut files = edited("acks", "'survivors == 0'", "'survivors == 1'");
    files.lesson = files.lesson.replace("'survivors == 1 &&", "'survivors == 0 &&").leak();

    let found = mistakes(&files);
    assert!(found.contains(r#"the right option is "all", but the run makes "none" hold"#), "{found}");
}

#[test]
fn a_callout_fails_if_the_run_contradicts_it() {
    for (name, from, to, claim) in [
        ("send-callbacks", "cut P1 {now_leader}", "cut {now_leader} P1 one-way", "Eve's order is not stored"),
        ("java-clinic", "strategy=cooperative-sticky commit", "strategy=range commit", "A never stopped reading"),
    ] {
        let mut files = edited(name, from, to);
        files.lesson = files.lesson.replace(from, to).leak();

        let found = mistakes(&files);
        assert!(found.contains(claim) && found.contains("its `holds` is not true"), "{name}: {found}");
    }
}

#[test]
fn a_result_without_an_event_a_value_or_a_condition_is_an_unchecked_claim() {
    for lesson in course::lessons() {
        assert_eq!(step::unchecked_claims(&lesson), []);
    }

    let files = edited("commit-after", "{ name = \"waits\",", "{ name = \"waits\", result = \"good\",");
    let claims = step::unchecked_claims(&Lesson::read(&files).expect("a lesson"));
    assert!(matches!(&claims[..], [claim] if claim.problem.contains("waits states a result")), "{claims:?}");
}

#[test]
fn a_pattern_may_name_a_value_that_is_defined_later() {
    let files =
        edited("commit-after", "[live]\n", "[live]\na_kills = 'count(Killed{node: z_victim})'\nz_victim = '1101'\n");
    let lesson = Lesson::read(&files).expect("a lesson");
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, 0, &mut runs).expect("the step runs");
    assert_eq!(runs[0].outcome.variables.fill("{a_kills}"), "1");
}

#[test]
fn a_log_is_numbered_once_offsets_have_been_introduced() {
    let is_numbered = |name| {
        let lesson = lesson(name).expect("a lesson");
        let mut runs = Vec::new();
        step::runs_up_to(&lesson, lesson.steps.len() - 1, &mut runs).expect("the steps run");
        let mut rows = runs.iter().flat_map(|run| run.plan.draw(&lesson, &run.ending.progress, true).rows);
        rows.any(|row| match row.body {
            Body::Log(log) => log.has_offsets,
            Body::Tiers(tiers) => tiers.has_offsets,
            _ => false,
        })
    };
    assert_eq!(["what-is-kafka", "first-record"].map(is_numbered), [false, true]);
}

#[test]
fn the_options_of_predictions_are_shuffled() {
    let mut counts = [0; 3];
    for name in course::path(CORE).expect("the path").lessons {
        let lesson = lesson(name).expect("a lesson");
        for (index, step) in lesson.steps.iter().enumerate() {
            let Some(spec) = step::of(step).filter(|it| it.is_prediction()) else { continue };
            let captions = Captions::of(&lesson, index);
            let shown = captions.options(spec, &Variables::default());
            assert_eq!(shown, captions.options(spec, &Variables::default()), "a step keeps its order");
            let first = step::fields(captions.line("option").expect("an option"))[0];
            counts[shown.iter().position(|(name, _)| name == first).expect("it is shown").min(2)] += 1;
        }
    }
    let total: usize = counts.iter().sum();
    assert!(counts.iter().all(|count| *count > total / 8), "the places of the option written first: {counts:?}");
}

#[test]
fn each_lesson_of_the_core_path_has_a_free_step_and_ends_with_two_questions() {
    for name in course::path(CORE).expect("the path").lessons {
        let lesson = lesson(name).expect("a lesson");
        let is_free = |step| step::of(step).is_some_and(|spec| spec.play.is_some());
        assert!(lesson.steps.iter().any(is_free), "{name} has no free step");
        let mut closing = lesson.steps.iter().rev().skip(1).take(2);
        assert!(closing.all(|step| matches!(step.kind, StepKind::Predict(_))), "{name}");
    }
}

#[test]
fn every_lesson_but_an_incident_is_directed() {
    for lesson in course::lessons().iter().filter(|lesson| !lesson.boss) {
        assert!(step::is_directed(lesson), "{}", lesson.name);
    }
}

/// The released lessons that use most of the format. The others are played only with `--full`, because that is slow.
const ALWAYS_PLAYED: [&str; 3] = ["kill-the-leader", "testing", "committed-means-next"];

/// Tests the lessons in each `directed-VERSION.tar.gz`, which stand for those that authors wrote for that release.
#[test]
fn the_directed_lessons_of_releases_still_play() {
    let files = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests")).unwrap().map(Result::unwrap);
    let mut count = 0;
    for archive in files.filter(|file| file.file_name().to_string_lossy().starts_with("directed-")) {
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(archive.file_name());
        fs::create_dir_all(&directory).unwrap();
        let status = Command::new("tar").arg("xzf").arg(archive.path()).arg("-C").arg(&directory).status();
        assert!(status.expect("tar").success());

        for entry in fs::read_dir(&directory).unwrap() {
            assert_plays(&entry.unwrap().path());
            count += 1;
        }
        fs::remove_dir_all(directory).unwrap();
    }
    assert!(count >= 25, "only {count} lessons were found");
}

/// Asserts that the lesson in `directory` loads, and that its pictures, predictions and tries agree with its texts.
fn assert_plays(directory: &Path) {
    let files = LessonFiles::open(directory, lab_catalog::files::read_text).unwrap();
    let lesson = Lesson::read(&files).unwrap_or_else(|mistakes| panic!("{directory:?}: {mistakes:#?}"));
    assert!(step::is_directed(&lesson), "{directory:?}");
    if !ALWAYS_PLAYED.contains(&files.name) && std::env::var_os("LAB_FULL").is_none() {
        return;
    }

    // The order of terms depends on today's course and glossary, and not on the format.
    let mut mistakes = check_steps(Rules::Course, &lesson);
    mistakes.retain(|mistake| !mistake.problem.contains("is used before it is introduced"));
    // Only today's course must choose the offsets of rows that a question borrows. Other lessons show the first ones.
    mistakes.retain(|mistake| !mistake.problem.starts_with("in Show me: the subject has the offsets"));
    // Likewise, only today's course limits the length of a button.
    mistakes.retain(|mistake| !(mistake.problem.contains("the button ") && mistake.problem.ends_with(" characters")));
    assert!(mistakes.is_empty(), "{directory:?}: {mistakes:#?}");
}

#[test]
fn a_replica_of_the_offsets_topic_shows_the_offsets_that_the_coordinator_holds() {
    let lesson = lesson("kill-the-coordinator").expect("a lesson");
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, 2, &mut runs).expect("the step runs");
    let picture = runs[2].plan.draw(&lesson, &runs[2].ending.progress, true);

    let (Body::Shelf(memory), Body::Log(log)) = (&picture.rows[0].body, &picture.rows[1].body) else {
        panic!("{picture}")
    };
    assert_eq!(log.tiles.len(), 5, "{picture}");
    let newest = &log.tiles[4];
    assert!(memory.tiles.iter().any(|it| it.key == newest.key && it.value == newest.value), "{picture}");
}

#[test]
fn a_starting_broker_keeps_the_records_that_it_stored_before_a_clean_shutdown() {
    let mut files = edited("back-too-soon", "done = 'calm'", "done = 'true'");
    let until_in_sync = "'until successor in t(\"orders\").p(0).isr && calm',\n    \"wait 4s\"";
    files.lesson = files.lesson.replace(until_in_sync, "'wait 200ms'").leak();
    let lesson = Lesson::read(&files).expect("a lesson");
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, 3, &mut runs).expect("the steps run");

    let picture = runs[3].plan.draw(&lesson, &runs[3].ending.progress, true);
    let starting = picture.rows.iter().find(|row| row.participant.state == "Starting").expect("a starting broker");
    let Body::Log(log) = &starting.body else { panic!("{picture}") };
    assert!(log.tiles.iter().any(|tile| tile.value == "milk"), "{picture}");
}
