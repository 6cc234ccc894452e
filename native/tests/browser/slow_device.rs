//! On a slow device, playback leaves time for the effects that measure the picture.

use crate::{page::Page, server::Server};

/// Resolves to whether a wire ends at consumer A within a few frames. It counts frames, so a busy machine passes too.
const WIRES_FIT: &str = r#"(async () => {
    for (let frames = 0; frames < 10; frames++) {
        await new Promise(requestAnimationFrame);
        const card = document.querySelector('[data-part="consumer:A"]').getBoundingClientRect();
        const ends = [...document.querySelectorAll('svg path')]
            .filter(wire => wire.getBoundingClientRect().width > 60)
            .flatMap(wire => [0, wire.getTotalLength()].map(at => wire.getPointAtLength(at).matrixTransform(wire.getScreenCTM())));
        if (ends.some(({ x, y }) => Math.abs(x - card.left) < 15 && y > card.top && y < card.bottom)) return true;
    }
    return false;
})()"#;

/// Resolves to whether the console shows its last line within a few frames.
const CONSOLE_FOLLOWS: &str = r#"(async () => {
    for (let frames = 0; frames < 10; frames++) {
        await new Promise(requestAnimationFrame);
        const log = document.querySelector('[role=log][aria-label=Output]');
        if (log.scrollHeight - log.clientHeight - log.scrollTop <= 20) return true;
    }
    return false;
})()"#;

#[tokio::test]
async fn the_wires_and_the_console_keep_up_with_playback() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#sandbox"), 1366, 700).await;
    page.press_button("Pause").await;
    page.press("/").await;
    page.wait_until_idle().await;
    assert_eq!(page.eval(WIRES_FIT).await, true, "the paused page");

    let fourfold = "(menu => { menu.value = '4'; menu.dispatchEvent(new Event('change', { bubbles: true })); })\
        (document.querySelector('select[aria-label=Speed]'))";
    page.eval(fourfold).await;
    page.press_button("Play").await;
    page.find("textbox", "Command").await.focus().await;
    // The harness otherwise pauses between two frames, in which the effects would run.
    page.eval("window.hasAllFrames = true").await;
    page.throttle(8).await;

    // One quick frame lets the page catch up by chance, so the window changes several times.
    for (round, width) in (1..).zip([1700, 1366, 1700, 1366]) {
        page.paste("help all").await;
        page.press("Enter").await;
        let helps = "document.querySelector('[role=log][aria-label=Output]').textContent.split('> help').length - 1";
        page.until("the help", helps, |count| count == round).await;
        assert_eq!(page.eval(CONSOLE_FOLLOWS).await, true, "in round {round}");

        page.emulate_display(width, 700, &[]).await;
        assert_eq!(page.eval(WIRES_FIT).await, true, "at a width of {width}");
    }
    page.throttle(1).await;
    page.close().await;
}
