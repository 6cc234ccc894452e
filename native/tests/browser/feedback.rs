//! Tests of lesson feedback: the verdict on a prediction, the reply to a wrong move, and the next lesson.

use lab_lessons::course::paths;

use crate::{
    learner::{Learner, PLACE, set_speed},
    page::Page,
    released,
    server::Server,
};

const PRIMARY: &str = "document.querySelector('.ls-action > .is-primary').innerText.trim()";
const VERDICT: &str = "form[aria-label=Question] .result";
const MARKS: &str = "[...document.querySelectorAll('#cluster [role=note] b')].map(b => b.textContent).join()";
const REPLY: &str = "[aria-label='Reply to your move']";

/// Returns the evidence without the time since the last heartbeat, which is checked by itself. The step before ends on
/// an animation frame, so the crash does not come at the same instant in every run.
async fn evidence_of(page: &Page) -> String {
    let evidence = page.text("[aria-label=Evidence]").await;
    let silence = evidence.split_once(" ms").and_then(|(before, _)| before.rsplit(' ').next()).expect("a duration");
    assert!((9000..11_000).contains(&silence.parse::<u32>().unwrap()), "{evidence}");
    evidence.replace(silence, "N")
}

#[tokio::test]
async fn a_prediction_is_played_before_it_is_judged() {
    let Some(server) = Server::serve() else { return };
    let address = "/#lesson=kill-the-leader";
    let page = released::open(&server, address, 1440, 900).await;
    Learner::of(&page, released::lesson("kill-the-leader"), 1440).await.go_to(1).await;
    let wrong = "The one that the other brokers vote for";
    let asked_at = page.eval("lab.view().at").await;
    page.choose("radio", wrong).await;
    set_speed(&page, 0.25).await;
    page.press_button("Lock in").await;
    page.press_button("Pause the step").await;
    assert_eq!(page.text(VERDICT).await, "");
    assert!(page.text("form[aria-label=Question]").await.contains("Locked in"));
    assert_eq!(page.axe_violations().await, Vec::<String>::new());

    set_speed(&page, 16.0).await;
    page.press_button("Continue").await;
    page.until("the verdict", PRIMARY, |label| label == "Next").await;
    assert_eq!(page.eval(MARKS).await, "1,2,3");
    assert!(page.text(VERDICT).await.starts_with("Not quite."));
    assert!(page.text(".option.missed").await.contains("Only controllers vote"));
    assert!(page.is_fully_visible("form[aria-label=Question] legend").await);
    let evidence = evidence_of(&page).await;
    assert!(evidence.contains("first candidate"), "{evidence}");
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());
    page.press_button("Next").await;
    assert_eq!(page.eval("lab.view().at").await, asked_at, "the lesson continues on the learner's own run");

    // With reduced motion the same result appears immediately. On a phone, the choices are in view.
    page.goto(&server.url("/#course")).await;
    page.emulate_display(390, 844, &[("prefers-reduced-motion", "reduce")]).await;
    page.eval("localStorage.clear()").await;
    page.goto(&server.url(address)).await;
    Learner::of(&page, released::lesson("kill-the-leader"), 390).await.go_to(1).await;
    page.find("radio", wrong).await;
    assert!(page.is_fully_visible("form[aria-label=Question] .option").await);
    page.choose("radio", wrong).await;
    page.press_button("Lock in").await;
    assert_eq!((page.eval(PRIMARY).await, evidence_of(&page).await), ("Next".into(), evidence));
    page.until("the marks", MARKS, |marks| marks == "1,2,3").await;

    page.reload().await;
    assert_eq!(page.text(".ls-answer").await, format!("Your answer was not correct: {wrong}"));
    page.press_button("Skip to the main button").await;
    assert_eq!(page.eval("document.activeElement.innerText.trim()").await, "Next");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_wrong_move_is_explained_and_undone_also_after_a_reload() {
    let Some(server) = Server::serve() else { return };
    let page = released::open(&server, "/#lesson=acls&step=write", 390, 844).await;
    let acls = "lab.view().security.acls.map(acl => acl.principal).join()";
    let wildcard = "Allow User:* All on every topic";
    page.find("button", wildcard).await;
    assert!(page.is_fully_visible(".ls-offers").await);
    let spoil = async || {
        set_speed(&page, 16.0).await;
        page.press_button(wildcard).await;
        page.until("the offer to undo", PRIMARY, |label| label == "Undo this move").await;
    };
    spoil().await;
    let reply = page.text(REPLY).await;
    assert!(reply.contains("out of reach") && reply.contains("User:*"), "{reply}");
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());
    page.press_button("Undo this move").await;
    assert_eq!((page.eval(acls).await, page.text(REPLY).await), ("".into(), String::new()));

    spoil().await;
    page.reload().await;
    page.until("the offer to undo", PRIMARY, |label| label == "Undo this move").await;
    set_speed(&page, 16.0).await;
    page.press_button("Hint").await;
    page.press_button("Do it for me").await;
    page.until("the end of the step", PRIMARY, |label| label == "Next").await;
    assert_eq!(page.eval(acls).await, "User:checkout");

    // A move in the scene gets a reply too, and time stops.
    page.goto(&server.url("/#lesson=unclean-election")).await;
    let leader = page.eval("+document.querySelector('[aria-label=\"Partition orders-0\"]').dataset.leader").await;
    page.press_button(&format!("Pause broker {leader}")).await;
    page.until("the offer to undo", PRIMARY, |label| label == "Undo this move").await;
    page.until("a pause", "steady.stands()", |stands| stands == true).await;
    let reply = page.text(REPLY).await;
    assert!(reply.contains(&format!("Broker {leader} was paused")), "{reply}");
    // The followers have not been paused either, but they still could be.
    assert!(page.text(".ls-unmet").await.contains("The leader must keep running"), "{reply}");
    page.press_button("Why?").await;
    let why = page.text(".ui-why").await;
    assert!(why.starts_with(&format!("Broker {leader} was paused")) && why.contains("leader accepts writes"), "{why}");

    // An offer that completes the step, but is not its solution, gets no tick.
    page.goto(&server.url("/#lesson=how-many-partitions&step=size")).await;
    page.press_button("Twelve partitions").await;
    page.until("the end of the step", PRIMARY, |label| label == "Next").await;
    assert!(page.text(".ls-instruction:not(.is-result)").await.contains("twice as many"));
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_step_keeps_its_moves_while_an_earlier_one_is_read() {
    let Some(server) = Server::serve() else { return };
    let page = released::open(&server, "/#lesson=kill-the-leader&step=stop", 1440, 900).await;
    let down = "lab.view().nodes.filter(node => node.id > 100 && node.process == 'down').length";
    page.find("button", "Your move").await;
    // The cluster is paused, so all three moves have the same time.
    page.eval("[101, 102, 103].forEach(id => lab.act(`kill ${id}`))").await;
    page.until("a step that can continue", PRIMARY, |label| label != "Your move").await;
    let started = page.eval(PRIMARY).await;
    page.press_button("Back").await;
    page.press_button("Next").await;
    assert_eq!((page.eval(PRIMARY).await, page.eval(down).await), (started, 3.into()));
    page.press_button("Undo this move").await;
    assert_eq!(page.eval(down).await, 2);
    page.close().await;
}

#[tokio::test]
async fn the_chosen_path_decides_what_comes_next() {
    let Some(server) = Server::serve() else { return };
    let path = paths().iter().find(|path| path.name == "hour").expect("the path");
    let page = Page::open(&server.url("/#course=hour"), 1440, 900).await;
    page.find("link", "Start").await.focus().await;
    page.press("Enter").await;
    let learner = Learner::begin(&page, path.lessons[0], 1440).await;
    page.find("link", &format!("{}, 1 of {}", path.title, path.lessons.len())).await;
    learner.go_to(path.entries()[0].steps - 1).await;
    let second = path.entries()[1];
    assert_eq!(page.text(".ls-action .is-onward").await, format!("Next: {}", second.title));
    page.press_button("Next lesson").await;
    page.until("the next lesson", "location.hash", |hash| *hash == format!("#lesson={}", second.name)).await;
    page.until("its first step", PLACE, |place| place.as_str().is_some_and(|it| it.starts_with("Step 1 "))).await;

    page.goto(&server.url("/#")).await;
    assert!(page.text(".hm-ways .is-next").await.contains(second.title));
    page.goto(&server.url("/#course")).await;
    assert!(page.text("[aria-label='Up next']").await.contains(&format!("{}, 2 of", path.title)));
    page.press_button(&format!("Stop following “{}”", path.title)).await;
    assert!(!page.text("[aria-label='Up next']").await.contains(path.title));
    page.close().await;
}

#[tokio::test]
async fn a_stalled_group_is_not_shown_as_healthy() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=incident-lag"), 1440, 900).await;
    let status = "document.querySelector('.cl-picture [data-lag-status]')?.innerText ?? ''";
    page.run_until("the stall", status, |text| text == "stalled").await;
    page.close().await;
}
