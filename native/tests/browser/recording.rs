//! Writes this version's fixtures by using its page. `hosting.rs`, `kept.rs` and `exported.rs` describe and open them.
//!
//! `cargo xtask compat --record` runs these tests with `LAB_FIXTURES`, a directory that stands for the repository. A full
//! run discards what they write, and only shows that they still work.
//!
//! When the page stores something new, use it in [`progress`]. Put new actions and scenario keys into [`NEW_SESSIONS`].

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
};

use serde_json::{Value, json};

use crate::{
    dead_letters::select,
    exported::{MANIFEST, host, lesson_command, read_lesson},
    hosting::saved_file,
    interview::Candidate,
    kept::{cluster_with_counts, plain_pages},
    learner::{Learner, PRIMARY},
    page::Page,
    quiz::pose,
    server::{Server, binary, has_browser_and_page, skip},
    site::until_text,
    topics::{fill, until_offsets},
};

const VERSION: &str = env!("CARGO_PKG_VERSION");
const STORED: &str = "JSON.parse(localStorage['kafka-lab.learner'])";

/// The fields of the saved progress that the recorded actions must fill.
const EXPECTED_PROGRESS: &[&str] = &[
    "places.keys.tries",
    "sitting.held_answer",
    "campaign['fire-and-forget']",
    "answers.some(it => it.scoring == 'untaught')",
    "answers.some(it => it.scoring == 'self_assessed')",
    "answers.some(it => it.stem && it.origin?.run)",
    "answers.some(it => it.stem && it.origin?.item && it.taught_in)",
];

/// The scenarios and actions that use what is new in the text of links.
const NEW_SESSIONS: &[(&str, &str)] = &[
    ("shop,disk-workers=on", r#"produce orders key=ana value="green tea: 100%""#),
    (r#"shop,accident "produce orders value=""green tea""" at=20000"#, "wait 5s"),
    ("shop,auto.create.topics.enable=false", "flush 2"),
];

/// Returns the directory for the fixtures of the repository's `directory`, or `None` if the test is skipped.
fn output(directory: &str) -> Option<PathBuf> {
    let root = match env::var_os("LAB_FIXTURES") {
        Some(root) => PathBuf::from(root),
        None if skip::unless_full_run() => return None,
        None => Path::new(env!("CARGO_TARGET_TMPDIR")).join("fixtures"),
    };
    fs::create_dir_all(root.join(directory)).unwrap();
    Some(root.join(directory))
}

fn write(output: &Path, name: &str, text: &str) {
    fs::write(output.join(format!("{VERSION}-{name}")), format!("{text}\n")).unwrap();
}

#[tokio::test]
async fn progress() {
    let Some(output) = output("web/testdata") else { return };
    let Some(server) = Server::serve() else { return };
    let passed = write_report(&output, "passed", "all");
    write_report(&output, "failed", "1");

    let candidate = Candidate { page: Page::open(&server.url("/#challenges"), 1440, 900).await };
    let page = &candidate.page;
    page.until("the list", "!!document.querySelector('input[type=file]')", |it| it == true).await;
    page.choose_file("input[type=file]", &passed).await;
    until_text(page, ".ch-pass", "The pass is recorded").await;

    page.goto(&server.url("/#lose=1")).await;
    page.press_button("Drop the order").await;
    until_text(page, ".lr-story", "You win").await;

    take_lessons(page, &server).await;
    leave_an_interview(&candidate, &server).await;
    miss_a_quiz_question(page, &server).await;

    let stored = page.eval("localStorage['kafka-lab.learner']").await;
    let stored = stored.as_str().unwrap();
    for fact in EXPECTED_PROGRESS {
        assert_eq!(page.eval(&format!("!!{STORED}.{fact}")).await, true, "{fact} is false in {stored}");
    }
    write(&output, "storage.json", stored);
    write(&output, "file.json", &saved_file(page).await.to_string());
    candidate.page.close().await;
}

/// Grades the lab's own producer with this `acks`, and returns the path of the report, which must have this `verdict`.
fn write_report(output: &Path, verdict: &str, acks: &str) -> PathBuf {
    let report = output.join(format!("{VERSION}-report-{verdict}.json"));
    // The report has the command, which must not name this machine's directories.
    let path = format!("{}:{}", binary().parent().unwrap().display(), env::var("PATH").unwrap());
    let mut command = Command::new(binary());
    command.args(["challenge", "run", "durable-producer", "--seed", "5", "--report"]).arg(&report).env("PATH", path);
    let run = command.args(["--", "kafka-lab", "produce", "orders", "--key-separator", " ", "--acks", acks]).output();

    let written: Value = serde_json::from_slice(&fs::read(&report).unwrap_or_default()).unwrap_or_default();
    assert_eq!(written["verdict"], verdict, "{run:?}");
    report
}

/// Leaves `keys` after the tries of a free step, and `isr` at the verdict on a wrong prediction.
async fn take_lessons(page: &Page, server: &Server) {
    page.goto(&server.url("/#lesson=keys&step=choose")).await;
    page.press_button("Run try 1").await;
    page.until("the try", &format!("!!{STORED}.places.keys?.tries"), |it| it == true).await;

    page.goto(&server.url("/#lesson=isr")).await;
    let learner = Learner::begin(page, "isr", 1440).await;
    learner.go_to(1).await;
    page.choose("radio", "Only an operator").await;
    page.press_button("Lock in").await;
    page.eval(&format!("(document.querySelector('.dr-press') ?? {PRIMARY}).focus()")).await;
    page.press("Enter").await;
    until_text(page, ".dr-status", "Not quite.").await;
}

async fn miss_a_quiz_question(page: &Page, server: &Server) {
    page.goto(&server.url("/#sandbox")).await;
    page.press_button("Pause").await;
    page.act("kill 1; wait 12s").await;

    // A broker that is down cannot be the next leader.
    pose(page, "next-leader").await;
    page.choose("radio", "Broker 1").await;
    page.press_button("Lock in").await;
    page.press_button("Skip to the result").await;
    page.until("the mistake", &format!("!!{STORED}.answers.at(-1).origin?.run"), |it| it == true).await;
    crate::quiz::leave(page).await;
}

/// Leaves an interview while it holds the answer to an open question.
async fn leave_an_interview(candidate: &Candidate, server: &Server) {
    let page = &candidate.page;
    page.goto(&server.url("/#interview")).await;
    page.choose("radio", "Intermediate").await;
    page.choose("radio", "5 minutes").await;
    page.press_button("Begin").await;
    candidate.answer().await;
    candidate.lock_in().await;
    page.press_button("Next question").await;

    // An arbitrary answer may be right, but a skipped question is always a mistake.
    candidate.wait_for_place("Question 2 of 3").await;
    page.press_button("Skip question").await;

    // The open question that ends a chain has no question on the cluster, so one that has is added.
    candidate.wait_for_place("Question 3 of 3").await;
    let change = "stored.sitting.rounds.push({ open: 'Q043' })";
    page.eval(&format!(
        "{{ const stored = {STORED}; {change}; localStorage['kafka-lab.learner'] = JSON.stringify(stored) }}"
    ))
    .await;
    page.reload().await;
    page.press_button("Skip question").await;
    candidate.wait_for_place("Question 4 of 4").await;
    page.find("textbox", "Your answer").await.focus().await;
    page.paste("A follower takes over.").await;
    page.press_button("Test it on the cluster").await;
    candidate.wait_for_place("Question 4 of 4, on the cluster").await;
}

/// The addresses that **Share** gives, without the scheme and host.
struct Shared {
    link: String,
    embed: String,
}

async fn share(page: &Page, captions: &[&str]) -> Shared {
    page.press_button("Share").await;
    for caption in captions {
        page.press_button("Add a caption").await;
        page.paste(caption).await;
    }

    let address =
        async |url: &str| page.eval(&format!("{url}.replace(location.origin, '')")).await.as_str().unwrap().to_owned();
    let link = address("document.querySelector('.sh-form .shared-link').textContent").await;
    let embed = address("document.querySelector('.sh-form a[target]').href").await;
    page.press("Escape").await;
    Shared { link, embed }
}

#[tokio::test]
async fn addresses() {
    let Some(output) = output("web/testdata") else { return };
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=isr&step=shrink"), 1440, 900).await;
    let step = share(&page, &["The follower is unreachable."]).await;
    page.goto(&server.url("/#lesson=isr&step=tune")).await;
    let free_step = share(&page, &[]).await;
    page.goto(&server.url("/#lesson=incident-lag")).await;
    let incident = share(&page, &[]).await;

    page.goto(&server.url("/#scenario=shop")).await;
    page.act("kill 1; wait 12s").await;
    let map = share(&page, &[]).await;
    page.choose_scene("replication").await;
    let scene = share(&page, &["Broker 1 is killed.", "Failover: <b>100%</b> & “no” loss, #1 + more"]).await;

    page.press("c").await;
    page.find("combobox", "Setting to change").await.focus().await;
    page.paste("broker.session.timeout.ms=3000").await;
    page.press_button("Rerun").await;
    until_text(&page, "[aria-label=Branches] [aria-checked=true]", "timeout.ms=3000").await;
    page.wait_until_idle().await;
    let rerun = share(&page, &[]).await;

    let mut links = vec![step.link, map.link, rerun.link];
    for (scenario, actions) in NEW_SESSIONS {
        page.goto(&server.url(&format!("/#scenario={scenario}"))).await;
        page.act(&format!("{actions}; kill 1; wait 1s")).await;
        links.push(share(&page, &[]).await.link);
    }
    write(&output, "links.txt", &links.join("\n"));

    let embeds = [step.embed, free_step.embed, incident.embed, map.embed, scene.embed, rerun.embed];
    write(&output, "embedded.txt", &embeds.join("\n"));
    write(&output, "plain-pages.txt", &Vec::from_iter(plain_pages(&page, &server).await).join("\n"));
    page.close().await;
}

#[tokio::test]
async fn search() {
    let Some(output) = output("web/testdata") else { return };
    let Some(server) = cluster_with_counts() else { return };
    let page = Page::open(&server.url("/#topic=counts"), 1440, 900).await;
    page.press_button("Formats").await;
    select(&page, "Key format", "Long").await;
    select(&page, "Value format", "Double").await;
    page.press_button("Apply").await;

    fill(&page, "Filter", "key == 42").await;
    until_offsets(&page, [2, 0]).await;
    page.choose("checkbox", "Latest per key").await;
    until_offsets(&page, [2]).await;
    page.press_button("Open offset 2 of partition 1").await;
    page.until("the record in the address", "location.hash", |it| it.to_string().contains("record=")).await;

    let search = page.eval("({ address: '/' + location.hash, storage: { ...localStorage } })").await;
    write(&output, "search.json", &format!("{search:#}"));
    page.close().await;
}

#[tokio::test]
async fn course() {
    let Some(output) = output("lessons/tests") else { return };
    if !has_browser_and_page() {
        return;
    }
    let release = output.join(format!("exported-{VERSION}"));
    let directories = write_sources(&release.join("sources"));
    let site = tempfile::tempdir().unwrap();
    lesson_command(&release, &["export", "sources", "--out", site.path().to_str().unwrap()]);
    fs::copy(site.path().join(MANIFEST), release.join(MANIFEST)).unwrap();

    let origin = host(site.path());
    let page = Page::open(&format!("{origin}/kafka/"), 1366, 650).await;
    let names = page.eval("JSON.parse(document.getElementById('catalog').textContent).own_course.lessons").await;
    let mut lessons = Vec::new();
    for (directory, name) in directories.iter().zip(names.as_array().unwrap()) {
        let address = format!("/kafka/#lesson={}", name.as_str().unwrap());
        page.goto(&format!("{origin}{address}")).await;
        let learner = Learner::of(&page, read_lesson(&release.join("sources").join(directory)), 1366).await;
        let Shared { link, embed } = share(&page, &[]).await;
        learner.go_to(1).await;
        lessons.push(json!({ "directory": directory, "address": address, "link": link, "embed": embed }));
    }

    page.goto(&format!("{origin}/kafka/#course")).await;
    let published = json!({ "lessons": lessons, "storage": page.eval("({ ...localStorage })").await });
    fs::write(release.join("published.json"), format!("{published:#}\n")).unwrap();
    page.close().await;
}

/// Writes a teacher's course, and returns the directories of its lessons. The first replays a session. The second has
/// an image, and the name of a built-in lesson, which changes its address.
fn write_sources(sources: &Path) -> [&'static str; 2] {
    // An earlier full run has left its files.
    let _ = fs::remove_dir_all(sources);
    fs::create_dir_all(sources).unwrap();
    fs::write(sources.join("en.md"), "# Kafka for our team\nTwo short lessons.\n").unwrap();
    let link = "#s=1/shop/32570/c28000000/16000000:kill:1~6893";
    lesson_command(sources, &["new", "1-failover", "--from", link]);
    lesson_command(sources, &["new", "lag"]);

    let words = fs::read_to_string(sources.join("lag/en.md")).unwrap();
    fs::write(sources.join("lag/en.md"), words + "\n- It *grows* while `poll()` is late.\n- ![A dot](dot.svg)\n")
        .unwrap();
    fs::write(sources.join("lag/dot.svg"), "<svg xmlns='http://www.w3.org/2000/svg' width='7' height='7'/>\n").unwrap();
    ["1-failover", "lag"]
}
