//! The first steps on the page: the tour, the first lesson and the sandbox.

use crate::{page::Page, server::Server};

const DONE: &str = ".lesson .foot [role=status]";
const GOALS: &str = "[...document.querySelectorAll('[aria-label=Goals] li')].map(li => li.dataset.met).join()";
/// How many buttons have the colour of the lesson's main one.
const PRIMARY: &str = "(all => all.filter(colour => colour === all[0]).length)\
    ([...document.querySelectorAll('.btn.main')].map(e => getComputedStyle(e).backgroundColor))";

async fn plays(page: &Page) -> bool {
    page.try_find("button", "Pause").await.is_some()
}

/// A step of the tour fits, has one button that stands out, and is done by this and not before.
async fn step(page: &Page, work: impl Future<Output = ()>) {
    let title = page.text(".lesson h1").await;
    assert_eq!(page.misfits().await, Vec::<String>::new(), "{title}");
    assert_eq!(page.eval(PRIMARY).await, 1, "{title}");
    assert_eq!(page.text(DONE).await, "", "{title}");
    work.await;
    assert_eq!(page.text(DONE).await, "done", "{title}");
    if page.try_find("button", "Next step").await.is_some() {
        page.press_button("Next step").await;
    }
}

#[tokio::test]
async fn the_tour_ticks_what_was_done() {
    let Some(server) = Server::serve() else { return };
    // Neither a cluster that is not there nor just any event has started one.
    let page = Page::open(&server.url("/#live"), 1440, 900).await;
    assert_eq!(page.text(DONE).await, "");
    page.goto(&server.url("/#sandbox")).await;
    page.act("slow 1 2 1; heal").await;
    step(&page, page.act("wait 1s")).await;
    step(&page, page.act("kill 1")).await;
    step(&page, page.act("wait 12s")).await;
    step(&page, page.press_button("Why does it lead?")).await;
    step(&page, async {
        page.press_button("Back to before the kill").await;
        page.act("stop 1").await;
    })
    .await;
    // Any key is one's own.
    page.act("produce orders me hello").await;
    step(&page, page.act("wait 100ms")).await;
    page.try_find_begins("link", "Next: 1 ").await.expect("after the tour comes the first lesson");
    page.close().await;
}

#[tokio::test]
async fn the_first_lesson_waits_for_its_reader() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=first-record"), 1440, 900).await;
    page.act("produce orders coffee").await;
    assert!(page.text(".caption").await.starts_with("Asked for: "), "an act answers while time stands");
    // Space plays, and does not press the button that has the focus. Time stops when the step is done.
    page.find("button", "Produce").await.focus().await;
    page.press(" ").await;
    page.find("button", "Next step").await;
    page.rest().await;
    assert!(!page.text(".caption").await.contains("time stopped"), "it ran on until nothing happened");
    assert_eq!(page.text(".replica.big text[data-word='log end offset']").await, "LEO 1");
    page.press(" ").await;
    page.press_button("Next step").await;
    assert!(!plays(&page).await, "a step is entered stopped");

    // Anew: in which frame time stopped is the machine's matter.
    page.eval("localStorage.clear()").await;
    page.reload().await;
    page.act("produce orders coffee; produce orders tea; produce orders milk; wait 6s").await;
    // No Why? without an inspector, and its key says so.
    assert!(page.try_find("button", "Why?").await.is_none());
    page.press("w").await;
    assert!(page.text(".say").await.contains("later step"));
    // Nobody has read as long as no reader is seen.
    assert_eq!(page.eval(GOALS).await, "true,false,false");
    page.press_button("Next step").await;
    // A reader at the first record stands where the epoch is written.
    page.act("add-consumer A").await;
    for _ in 0..100 {
        if page.text(".pin-name").await.is_empty() {
            page.act("wait 4ms").await;
        }
    }
    assert_eq!(page.text(".pin-name").await, "A");
    // That column is drawn from the lesson on that explains it.
    assert_eq!(page.eval("document.querySelector('td[data-word=position]').textContent").await, "0");
    assert_eq!(page.misfits().await, Vec::<String>::new());
    page.act("add-consumer B; wait 4s").await;
    assert_eq!(page.eval(GOALS).await, "true,true,true");
    assert!(page.sees("[aria-label=Consumers]").await);

    // A question comes to who asked for it.
    for concept in ["offset", "reading"] {
        page.press_button(concept).await;
        assert!(page.sees("form.question legend").await && page.sees("form.question :focus").await, "{concept}");
    }
    // A word is explained under the pointer, by focus and by touch, and in the list of those on the stage.
    for event in ["pointerover", "focusin", "click"] {
        page.press("Escape").await;
        assert_eq!(page.text("[role=tooltip]").await, "");
        let word = "document.querySelector('#cluster [data-word=producer]')";
        page.eval(&format!("{word}.dispatchEvent(new Event('{event}', {{ bubbles: true }})); steady.drawn()")).await;
        assert!(page.text("[role=tooltip]").await.starts_with("producer"), "{event}");
    }
    page.press_button("Glossary").await;
    page.choose("checkbox", "Only terms on the stage").await;
    let here = page.text(".dialog dt").await;
    assert!(here.contains("producer") && !here.contains("high watermark"), "{here}");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn the_sandbox_says_what_is_so_and_loses_nothing() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#sandbox"), 1440, 900).await;
    // A consumer that was killed is still there to be started.
    page.act("kill A; wait 1s").await;
    page.try_find_begins("button", "Start consumer").await.expect("its button").focus().await;
    page.press("Enter").await;
    assert!(page.try_find_begins("button", "Start consumer").await.is_none());
    // Under the minimum there is no tick, and the lane is not green.
    page.act("stop 1; wait 2s; stop 2; wait 5s").await;
    assert!(page.text(".replica.big .head").await.contains("UNDER MIN"));
    assert_eq!(page.text(".replica.big .head:has(.tick)").await, "");
    assert_eq!(page.text(".tb.under + text").await, "3, under min 2");
    assert_eq!(page.activity().await, "", "while time stands");

    // Going back stops time. A reload and the back button find the same instant, and what came after it.
    page.press(" ").await;
    assert!(plays(&page).await);
    page.press("Home").await;
    assert!(!plays(&page).await);
    let place = "(slider => slider && [slider.value, slider.max])(document.querySelector('[aria-label=Time]'))";
    let before = page.eval(place).await;
    page.reload().await;
    assert_eq!(page.eval(place).await, before);
    page.goto(&server.url("/#interview")).await;
    page.eval("history.back()").await;
    page.until("the run that was left", place, |now| *now == before).await;

    // A link that was copied is no trouble.
    page.press_button("Share").await;
    let said = page.until("a message", "document.querySelector('.say')?.className", |class| class.is_string()).await;
    assert_eq!(said, "say plain");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn lock_in_comes_into_view_on_a_phone() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=kill-the-coordinator"), 390, 844).await;
    page.find("button", "Lock in").await;
    page.rest().await;
    assert!(!page.sees(".question > .btn.main").await);
    page.eval(
        "document.activeElement.blur(); document.querySelector('.question .option input').click(); steady.drawn()",
    )
    .await;
    assert!(page.sees(".question > .btn.main").await);
    // What a step offers stands above the foot, however long its text is.
    page.goto(&server.url("/#lesson=lost-answer")).await;
    page.find("button", "Heal the link").await;
    page.rest().await;
    let above = "document.querySelector('.offers').getBoundingClientRect().bottom \
        <= document.querySelector('.lesson .foot').getBoundingClientRect().top + 1";
    assert_eq!(page.eval(above).await, true);
    page.close().await;
}

#[tokio::test]
async fn what_a_step_speaks_of_is_seen() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=more-partitions"), 390, 844).await;
    page.find("button", "Produce").await;
    page.rest().await;
    let above = "document.querySelector('.produce').getBoundingClientRect().bottom \
        <= document.querySelector('.scrub').getBoundingClientRect().top + 1";
    assert_eq!(page.eval(above).await, true, "the form for a record, on a phone");
    assert_eq!(page.text(".cap").await, "The cluster is ready.");
    // The caption speaks of an epoch, many lessons before that is explained.
    page.act("wait 1s").await;
    while page.eval("document.querySelector(\".cap [data-word='leader epoch']\") == null").await == true {
        assert_ne!(page.eval("lab.view().at").await, 0, "no caption had the word");
        page.press("ArrowLeft").await;
    }
    assert!(page.sees(".cap [data-word='leader epoch']").await);

    page.look(1440, 900, &[]).await;
    page.goto(&server.url("/#lesson=retention")).await;
    page.find("group", "Group billing").await;
    page.act("wait 20s").await;
    assert_eq!(page.eval("document.querySelectorAll('[aria-label=\"Broker 1\"] .segment').length").await, 1);
    let broker = "document.querySelector('[aria-label=\"Broker 1\"]').textContent";
    page.run_until("the log's beginning", broker, |text| text.to_string().contains("begins at ")).await;
    page.close().await;
}

#[tokio::test]
async fn records_that_were_not_done_or_done_twice_stand_out() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=commit-first"), 1440, 900).await;
    // Offsets on broker 1 whose names end so, and how many marks are drawn there.
    let marked = async |end: &str| {
        let broker = "document.querySelector('[aria-label=\"Broker 1\"]')";
        let offsets =
            format!("[...{broker}.querySelectorAll('[aria-label$=\"{end}\"]')].map(e => +e.ariaLabel.split(' ')[1])");
        page.eval(&format!("[{offsets}, {broker}.querySelectorAll('.mishap').length]")).await
    };
    for (lesson, end, offsets) in
        [("commit-first", "has not done it", &[2, 3, 4][..]), ("commit-after", "did it twice", &[0, 1])]
    {
        page.goto(&server.url(&format!("/#lesson={lesson}"))).await;
        let entry = lab_lessons::LIST.iter().find(|entry| entry.name == lesson).expect("a lesson");
        page.until("its lesson", "document.querySelector('.course h1')?.innerText", |title| title == entry.title).await;
        // Five orders came a second after the beginning, and two of them are done.
        page.act("wait 8s").await;
        assert_eq!(marked(end).await, serde_json::json!([[], 0]));
        assert_eq!(page.eval("document.querySelectorAll('[aria-label=\"Broker 1\"] .at-work').length").await, 1);
        let reader = page.eval("lab.view().consumers.find(c => c.unprocessed > 0).name").await;
        let reader = reader.as_str().expect("somebody works");
        page.act(&format!("kill {reader}; wait 25s")).await;
        assert_eq!(marked(end).await, serde_json::json!([offsets, offsets.len()]));
    }
    // Another crash, of nobody at work, and the goals are met. With one record a poll the first one does no harm either.
    page.act("add-consumer A; wait 25s; kill A; wait 40s").await;
    page.look(390, 844, &[]).await;
    page.try_find_begins("button", "Run it again with").await.expect("it is offered, also on a phone").focus().await;
    page.press("Enter").await;
    let counts = |text: &serde_json::Value| text.to_string().contains("done twice: 0 here, 2 in your run");
    page.until("both counts", "document.querySelector('.showing')?.innerText", counts).await;
    page.press_button("Watch it from the beginning").await;
    page.until("the beginning", "lab.view().at < 60e6", |is_early| is_early == true).await;
    page.close().await;
}

#[tokio::test]
async fn on_a_phone_a_record_is_read_beside_the_lesson() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=retention"), 390, 844).await;
    page.find("group", "Group billing").await;
    for tab in ["Lesson", "Inspect"] {
        page.eval("document.querySelector('.records button').click()").await;
        page.rest().await;
        assert_eq!(page.text(".sheet > .tabs [aria-selected=true]").await, tab);
    }
    page.close().await;
}

#[tokio::test]
async fn the_first_fork_moves_no_control_and_folds_nothing_away() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#sandbox"), 1440, 900).await;
    page.find("button", "Fork here").await;
    page.rest().await;
    let places = "[...document.querySelectorAll('.timeline .bar, .timeline .lanes, .replica')]\
        .map(e => e.getBoundingClientRect().top)";
    let before = page.eval(places).await;
    page.press_button("Fork here").await;
    page.find("radiogroup", "Branches").await;
    page.rest().await;
    assert_eq!(page.eval(places).await, before);
    page.close().await;
}

#[tokio::test]
async fn an_incident_does_not_say_what_was_done_before_it() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=incident-hanging"), 1440, 900).await;
    page.find("list", "Goals").await;
    let told = "[...document.querySelectorAll('.timeline, .dock, .caption')].map(e => e.textContent).join()";
    let tells = |text: serde_json::Value, act: &str| text.as_str().expect("words").contains(act);
    assert!(!tells(page.eval(told).await, "paused"));
    page.act("pause 1").await;
    assert!(tells(page.eval(told).await, "paused"), "what one does oneself is told");
    page.close().await;
}
