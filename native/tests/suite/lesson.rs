//! Tests `lesson new`, the tutorial, which files `lesson check` reads, and that lessons can be passed on real processes,
//! by their solution scripts and by their exercises.

use std::{fs, path::Path, process::Output};

use tempfile::TempDir;

use crate::{
    lab::{lab, run, stderr, stdout},
    skip,
};

#[test]
fn kill_the_leader_is_passed_on_a_real_cluster() {
    let output = run(&["lesson", "check", "kill-the-leader", "--native"]);
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{printed}{}", stderr(&output));
    assert!(printed.contains("ok on a real cluster: 4 goals, 1 right scripts"), "{printed}");
    assert!(printed.contains("ok as an exercise"), "{printed}");
}

/// In the lesson `groups-share-partitions`, consumers join a group and share its partitions.
#[test]
fn groups_share_partitions_is_passed_on_a_real_cluster() {
    if skip::unless_full_run() {
        return;
    }
    let output = run(&["lesson", "check", "groups-share-partitions", "--native"]);
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{printed}{}", stderr(&output));
    assert!(printed.contains("ok on a real cluster: 4 goals, 1 right scripts"), "{printed}");
    assert!(printed.contains("ok as an exercise"), "{printed}");
}

#[test]
fn a_lesson_for_the_simulator_says_so() {
    let output = run(&["lesson", "check", "incident-disk", "--native"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains("only in the simulator"), "{}", stderr(&output));
}

/// Runs a short `lesson check NAME` in the working directory `directory`.
fn check_from(directory: &Path, name: &str) -> Output {
    lab(&["lesson", "check", name, "--seeds", "1", "--moments", "0"]).current_dir(directory).output().unwrap()
}

#[test]
fn a_name_selects_the_edited_files_or_else_the_built_in_lesson() {
    let checkout = TempDir::new().unwrap();
    let output = check_from(checkout.path(), "keys");
    assert!(output.status.success() && stdout(&output).starts_with("keys "), "{output:?}");
    assert!(stderr(&output).contains("the built-in lesson keys"), "{output:?}");

    let lesson = checkout.path().join("lessons/course/keys");
    fs::create_dir_all(&lesson).unwrap();
    fs::write(lesson.join("lesson.toml"), "garbage").unwrap();

    for (directory, name) in [
        (".", "keys"),
        (".", "lessons/course/keys"),
        ("lessons", "keys"),
        ("lessons/course", "keys"),
        ("lessons/course/keys", "keys"),
    ] {
        let output = check_from(&checkout.path().join(directory), name);
        assert_eq!(output.status.code(), Some(1), "{name} in {directory}");
        assert!(stdout(&output).contains("lessons/course/keys/lesson.toml:1: "), "{name} in {directory}: {output:?}");
    }
}

#[test]
fn only_a_built_in_lesson_must_name_its_right_options() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../lessons/course/keys");
    for (path, is_built_in) in [("lessons/course/keys", true), ("lessons/keys", false)] {
        let checkout = TempDir::new().unwrap();
        let lesson = checkout.path().join(path);
        fs::create_dir_all(&lesson).unwrap();
        for file in ["en.md", "quiz.toml", "exercise.toml"] {
            fs::copy(source.join(file), lesson.join(file)).unwrap();
        }
        let text = fs::read_to_string(source.join("lesson.toml")).unwrap();
        fs::write(lesson.join("lesson.toml"), text.replace("]\nright = ", "]\n# right = ")).unwrap();

        let output = check_from(checkout.path(), path);
        assert_eq!(output.status.success(), !is_built_in, "{output:?}");
        assert_eq!(stdout(&output).contains("does not name its right option"), is_built_in, "{output:?}");
    }
}

/// Returns a temporary directory in which `lesson new PATH` has run.
fn with_new_lesson(path: &str) -> TempDir {
    let home = TempDir::new().unwrap();
    let output = lab(&["lesson", "new", path]).current_dir(home.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    home
}

fn edit(file: &Path, from: &str, to: &str) {
    let text = fs::read_to_string(file).unwrap();
    assert!(text.contains(from), "{} lacks {from}", file.display());
    fs::write(file, text.replacen(from, to, 1)).unwrap();
}

#[test]
fn a_new_lesson_overwrites_nothing() {
    let home = TempDir::new().unwrap();
    fs::write(home.path().join("en.md"), "mine").unwrap();

    let output = lab(&["lesson", "new", "."]).current_dir(home.path()).output().unwrap();
    assert!(!output.status.success() && stderr(&output).contains("en.md already exists"), "{output:?}");
    assert_eq!(fs::read_to_string(home.path().join("en.md")).unwrap(), "mine");
    assert!(!home.path().join("lesson.toml").exists());
}

#[test]
fn a_shared_session_becomes_a_lesson_or_nothing_is_written() {
    let mut session = lab_sim::sim::Session::new("one-broker", 7);
    session.actions.push((lab_runtime::machine::Time(6_000_001), lab_sim::sim::read_action("kill 1").unwrap()));
    let link = lab_sim::sim::Session { cursor: session.actions[0].0, ..session }.to_link();
    let new = |home: &TempDir, link: &str| {
        lab(&["lesson", "new", "mine", "--from", link]).current_dir(home.path()).output().unwrap()
    };

    for (address, expected) in [
        (format!("http://127.0.0.1:8080/lab/#s={link}&release=0.6.0"), "\"kill 1\""),
        (format!("#s={}&if=P1.acks%3D0", link.replace('~', "%7E")), "P1.acks=0"),
    ] {
        let home = TempDir::new().unwrap();
        let output = new(&home, &address);
        assert!(output.status.success(), "{output:?}");
        assert!(fs::read_to_string(home.path().join("mine/lesson.toml")).unwrap().contains(expected));
        assert!(check_from(home.path(), "mine").status.success());
    }

    for (address, why) in [(&link[..link.len() - 1], "damaged or truncated"), ("#lesson=keys", "has no `#s=`")] {
        let home = TempDir::new().unwrap();
        let output = new(&home, address);
        assert!(!output.status.success() && stderr(&output).contains(why), "{output:?}");
        assert!(!home.path().join("mine").exists());
    }
}

/// Tests each `lessons/tests/new-VERSION`, which that release's `lesson new` wrote. The check plays every step.
#[test]
fn the_new_lessons_of_releases_still_load_and_play() {
    let mut lessons = crate::checkout::entries(concat!(env!("CARGO_MANIFEST_DIR"), "/../lessons/tests"));
    lessons.retain(|path| path.file_name().unwrap().to_string_lossy().starts_with("new-"));
    assert!(!lessons.is_empty());

    for lesson in lessons {
        let output = lab(&["lesson", "check"]).arg(&lesson).output().unwrap();
        assert!(output.status.success(), "{lesson:?}: {output:?}");
    }
}

#[test]
fn a_new_lesson_passes_with_the_steps_of_the_tutorial() {
    let tutorial = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../lessons/README.md")).unwrap();
    let (quoted, added) = tutorial.split_once("## Add a prediction").unwrap();
    let home = with_new_lesson("mine");

    for (file, fence, summary) in [
        ("mine/lesson.toml", "toml\n", "[[step]]\nname = \"summary\""),
        ("mine/en.md", "markdown\n", "## step.summary"),
    ] {
        let file = home.path().join(file);
        for block in quoted.split("```").filter_map(|block| block.strip_prefix(fence)) {
            assert!(fs::read_to_string(&file).unwrap().contains(block), "the tutorial misquotes {block}");
        }

        let blocks = Vec::from_iter(added.split("```").filter_map(|block| block.strip_prefix(fence)));
        assert_eq!(blocks.len(), 2);
        edit(&file, summary, &(blocks.concat() + summary));
    }

    let output = lab(&["lesson", "check", "mine"]).current_dir(home.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn a_new_lesson_follows_editorial_rules_only_in_the_course() {
    let quiz = "[[quiz]]\nname = 'q'\nconcept = 'lag'\nlevel = 'B'\ndo = ['kill A']\n\
                option = [{ name = 'yes', holds = 'true' }, { name = 'no', holds = 'false' }]";
    let text =
        "##\u{a0}quiz.q: Are 3 brokers left?\n- yes: Yes | A is a client.\n- no: No | A is no broker.\n## takeaway";

    // The name of a built-in lesson does not make a directory part of the course.
    for (path, is_built_in) in [("lessons/course/mine", true), ("lag", false)] {
        let home = with_new_lesson(path);
        fs::write(home.path().join(path).join("quiz.toml"), quiz).unwrap();
        edit(&home.path().join(path).join("en.md"), "## takeaway", text);

        let output = check_from(home.path(), path);
        assert_eq!(output.status.success(), !is_built_in, "{output:?}");
        for rule in [
            "does not list",
            "no source",
            "no goal",
            "two questions",
            "simplified",
            "no exercise",
            "pinned",
            "spell it out",
        ] {
            assert_eq!(stdout(&output).contains(rule), is_built_in, "{rule}: {output:?}");
        }
    }
}

#[test]
fn a_new_lesson_accepts_names_and_minutes_and_explains_its_mistakes() {
    for (from, to, expected) in [
        ("value=cake\"", "value=cake producer=P1\", \"wait 1m\", \"stop A\"", " ok: "),
        ("count(Processed{}) == 2", "each(Processed{}, \"key\") == [\"ana\", \"bob\"]", " ok: "),
        ("count(Processed{})", "each(Processed{}, \"kye\")", "the event has no field \"kye\""),
        ("do = [", "do = [\"kill a\", ", "  mine/lesson.toml:22: the action \"kill\" has \"a\" where a node belongs"),
        (" processing=500", "", "Processed events so far: 0 (a consumer reports them only with"),
    ] {
        let home = with_new_lesson("mine");
        edit(&home.path().join("mine/lesson.toml"), from, to);

        let output = check_from(home.path(), "mine");
        assert!(stdout(&output).contains(expected), "{to}: {output:?}");
    }
}

#[test]
fn a_setting_without_effect_is_a_warning() {
    let home = with_new_lesson("mine");
    edit(&home.path().join("mine/lesson.toml"), "producer P1", "acks=1\nproducer P1");

    let output = check_from(home.path(), "mine");
    let warning = "warning: the scenario of mine: acks=1 has no effect";
    assert!(output.status.success() && String::from_utf8_lossy(&output.stderr).contains(warning), "{output:?}");
}

#[test]
fn a_mistake_is_reported_at_its_own_line() {
    for (file, from, to, expected) in [
        ("en.md", "## takeaway", "## step.send: Again\n## takeaway", "en.md:14: the section step.send is repeated"),
        ("en.md", "Lag is the", "More\n{typo} is the", "en.md:16: the value {typo}"),
        ("en.md", "- button", "- buton", "en.md:7: \"buton: Send two orders\" has no known label"),
        ("en.md", "(consumer:A)", "(consumer:B)", "en.md:5: the text links to consumer:B"),
        ("en.md", "(consumer:A)", "(javascript:alert(1))", "en.md:5: a link cannot lead to"),
        ("en.md", "Lag is the", "![A](a.png) is the", "en.md:15: the image \"a.png\" cannot be read"),
        ("en.md", "Lag is the", "<!-- Lag is the", "en.md:15: the comment does not end"),
        ("lesson.toml", "committed:billing", "committed:biling", "lesson.toml:21: the pin committed:biling names no"),
    ] {
        let home = with_new_lesson("course/mine");
        edit(&home.path().join("course/mine").join(file), from, to);

        let output = check_from(home.path(), "course");
        assert!(!output.status.success() && stdout(&output).contains(expected), "{to}: {output:?}");
    }
}

#[test]
fn an_export_replaces_only_an_earlier_export_and_only_with_a_good_course() {
    let home = with_new_lesson("mine");
    let site = home.path().join("site");
    let export = |out| lab(&["lesson", "export", "mine", "--out", out]).current_dir(home.path()).output().unwrap();
    let lessons = || {
        let mut files = crate::checkout::entries(&site);
        files.retain(|path| path.file_name().unwrap().to_string_lossy().starts_with("course-mine-"));
        files
    };

    let output = export("site");
    if stderr(&output).contains("the page is not built") {
        return skip::unavailable("the page");
    }
    assert!(output.status.success(), "{output:?}");
    assert!(stderr(&export("mine")).contains("is not part of an earlier export"));
    let first = lessons();
    fs::write(site.join("CNAME"), "example.org").unwrap();

    edit(&home.path().join("mine/en.md"), "{lag}", "{typo}");
    assert!(stderr(&export("site")).contains("mine/en.md:10: "));
    assert_eq!(lessons(), first);

    edit(&home.path().join("mine/en.md"), "{typo}", "zero");
    assert!(export("site").status.success());
    assert!(lessons().len() == 1 && lessons() != first, "{:?}", lessons());
    assert_eq!(fs::read_to_string(site.join("CNAME")).unwrap(), "example.org");
}
