//! Layout tests: the page fits a desktop, a small laptop, 200% zoom and a phone, with every panel that can be open and
//! under each display preference.

use crate::{page::Page, server::Server};

/// The viewport sizes at which the page's layout is tested, as (width, height) in pixels. The last is a small laptop at
/// 200% zoom.
const SIZES: [(u32, u32); 4] = [(1440, 900), (1024, 768), (390, 844), (720, 450)];
const LOOKS: [(&str, &[(&str, &str)]); 4] = [
    ("light", &[]),
    ("dark", &[("prefers-color-scheme", "dark")]),
    ("contrast", &[("forced-colors", "active")]),
    ("still", &[("prefers-reduced-motion", "reduce")]),
];

#[tokio::test]
async fn everything_fits_at_every_size() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    for (index, (width, height)) in SIZES.into_iter().enumerate() {
        // Unless this is a full run, test one display preference per size.
        let looks = if crate::is_full_run() { &LOOKS[..] } else { &LOOKS[index..=index] };
        for &(look, features) in looks {
            page.emulate_display(width, height, features).await;
            let place = format!("{width}x{height}-{look}");
            // Kill a leader and stop another broker to show every card state. Acting after a rewind creates a second
            // branch.
            open(&page, &server, "/#scenario=sandbox").await;
            page.act("kill 1; stop 2; wait 10s").await;
            page.press("ArrowLeft").await;
            page.act("pause 3").await;
            check(&page, &format!("{place}-broken")).await;
            if look != looks[0].0 {
                continue;
            }
            if width > 900 {
                for (key, dock) in [("c", "Compare"), ("/", "Console")] {
                    page.press(key).await;
                    check(&page, &format!("{place}-{dock}")).await;
                }
            }
            // `#sandbox` would resume the broken cluster.
            open(&page, &server, "/#scenario=sandbox").await;
            check(&page, &place).await;
        }
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

/// Navigates the browser to `address` on the test server. It visits another screen first, so that `address` is opened
/// afresh even if it is already showing.
async fn open(page: &Page, server: &Server, address: &str) {
    page.goto(&server.url("/#course")).await;
    page.goto(&server.url(address)).await;
}

async fn check(page: &Page, place: &str) {
    page.wait_until_idle().await;
    page.screenshot(&format!("fit-{place}")).await;
    assert!(page.is_fully_visible("#cluster .cl-name").await, "{place}: the cluster is out of sight");
    assert!(page.is_fully_visible(".mp-strip").await, "{place}: the callouts are out of sight");
    assert!(page.is_fully_visible(".ls-slider").await, "{place}: the playhead is out of sight");
    assert!(page.is_fully_visible(".sb-drawer").await, "{place}: the drawer is out of sight");
    assert_eq!(page.layout_problems().await, Vec::<String>::new(), "{place}");
    assert_eq!(page.axe_violations().await, Vec::<String>::new(), "{place}");
}

/// Script that lists the timeline's action labels that overflow the page, overlap the next label or are crossed by the
/// playhead.
const OVERLAPPING_ACTION_LABELS: &str = "[...document.querySelectorAll('.timeline text.b[y=\"12\"]')].filter((word, i, all) => { \
    const [box, next, now] = [word, all[i + 1], document.querySelector('.now-line')].map(e => e?.getBoundingClientRect()); \
    return box.right > (next?.left ?? innerWidth) || box.bottom > now.top; }).map(word => word.textContent)";

#[tokio::test]
async fn what_is_crowded_fits() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    let fits = async |place: &str| {
        let misfits = page.layout_problems().await;
        page.screenshot(&format!("crowded-{place}")).await;
        assert_eq!(misfits, Vec::<String>::new(), "{place}");
        assert_eq!(page.eval(OVERLAPPING_ACTION_LABELS).await, serde_json::json!([]), "{place}");
    };
    page.act("kill 2; wait 30s; slow 1 3 5; wait 100ms; heal; wait 1s; pause 103").await;
    fits("far-behind").await;
    for (act, state) in [("start 2", "Fenced"), ("wait 5s; stop 2; wait 1ms", "Stopping")] {
        page.act(act).await;
        fits(state).await;
        assert_eq!(page.text("[aria-label='Broker 2'] .dr-who small").await, state);
    }
    page.act("topics create shop 60 1; wait 1s").await;
    fits("folded").await;
    page.press("+").await;
    fits("unfolded").await;

    page.goto(&server.url("/#scenario=fan-out")).await;
    page.act("add-consumer B; add-consumer F; wait 8s").await;
    page.find("group", "Group audit").await;
    fits("two-groups").await;
    page.close().await;
}
