//! The page fits: on a desk, on a small laptop, at 200 % and on a phone, with all that can be open beside the cluster, in each way
//! that somebody may look at pages.

#[path = "browser/page.rs"]
#[allow(dead_code, reason = "other tests of the page use the rest")]
mod page;
#[path = "browser/server.rs"]
#[allow(dead_code, reason = "other tests of the page use the rest")]
mod server;

use page::Page;
use server::Server;

/// The last is a small laptop at 200 %.
const SIZES: [(u32, u32); 4] = [(1440, 900), (1024, 768), (390, 844), (720, 450)];
const LOOKS: [(&str, &[(&str, &str)]); 4] = [
    ("light", &[]),
    ("dark", &[("prefers-color-scheme", "dark")]),
    ("contrast", &[("forced-colors", "active")]),
    ("still", &[("prefers-reduced-motion", "reduce")]),
];

#[tokio::test]
async fn browser_everything_fits_at_every_size() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 1440, 900).await;
    for (width, height) in SIZES {
        for (look, features) in LOOKS {
            page.look(width, height, features).await;
            let place = format!("{width}x{height}-{look}");
            // A leader is dead, another broker stops: every state of a card. The dead one's past is another branch.
            open(&page, &server, "/#scenario=sandbox").await;
            page.act("kill 1; stop 2; wait 10s").await;
            page.press("ArrowLeft").await;
            page.act("pause 3").await;
            check(&page, &format!("{place}-broken")).await;
            if look != "light" {
                continue;
            }
            if width > 900 {
                for (key, dock) in [("c", "Compare"), ("/", "Console")] {
                    page.press(key).await;
                    check(&page, &format!("{place}-{dock}")).await;
                }
            }
            open(&page, &server, "/#").await;
            check(&page, &place).await;
            open(&page, &server, "/#question=min-insync/printed").await;
            check(&page, &format!("{place}-question")).await;
        }
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

/// Anew, also where one is already.
async fn open(page: &Page, server: &Server, address: &str) {
    page.goto(&server.url("/#interview")).await;
    page.goto(&server.url(address)).await;
}

async fn check(page: &Page, place: &str) {
    page.rest().await;
    page.screenshot(&format!("fit-{place}")).await;
    assert_eq!(page.misfits().await, Vec::<String>::new(), "{place}");
    assert_eq!(page.serious().await, Vec::<String>::new(), "{place}");
}
