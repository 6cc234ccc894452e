//! Takes the manual's still pictures. Each test is named after its file in `docs/pictures`.

use std::{
    io::Write,
    path::PathBuf,
    process::{Command, Stdio},
};

use serde_json::json;

use crate::{
    page::Page,
    palette::Image,
    server::{Server, binary, skip},
};

const SIZE: (u32, u32) = (1366, 800);
const APPLICATIONS_GUIDE: &str = include_str!("../../../docs/learn/applications.md");

/// Returns the directory of the pictures, or reports a skip if they are not to be replaced.
fn directory() -> Option<PathBuf> {
    let directory = std::env::var_os("MANUAL_PICTURES").map(PathBuf::from);
    if directory.is_none() {
        skip::unavailable("`cargo xtask pictures --manual`");
    }
    directory
}

/// A page that becomes one picture.
struct Subject {
    page: Page,
    file: PathBuf,
    server: Server,
}

impl Subject {
    /// Opens the route `fragment` as on a first visit, on the server that `start` returns.
    async fn open(name: &str, start: impl FnOnce() -> Option<Server>, fragment: &str) -> Option<Self> {
        let file = directory()?.join(format!("{name}.png"));
        let server = start().expect("pictures are taken by Chromium");

        let (width, height) = SIZE;
        let page = Page::open(&server.url("/#course"), width, height).await;
        page.emulate_display(width, height, &[("prefers-color-scheme", "light")]).await;
        page.eval("sessionStorage.removeItem('kafka-lab.tools')").await;
        page.goto(&server.url(&format!("/?first#{fragment}"))).await;
        Some(Self { page, file, server })
    }

    async fn shows(&self, text: &str) {
        self.page.until(text, &format!("document.body.innerText.includes({})", json!(text)), |it| it == true).await;
    }

    async fn type_into(&self, name: &str, text: &str) {
        let typing =
            format!("function() {{ this.select(); document.execCommand('insertText', false, {}) }}", json!(text));
        let field = self.page.find("textbox", name).await;
        field.focus().await;
        field.call(&typing).await;
    }

    /// Runs the `kafka-lab` command `line` against the server's cluster.
    fn run(&self, line: &str, input: &str) {
        let mut command = Command::new(binary());
        command.args(line.split(' ')).args(["--bootstrap", self.server.bootstrap.as_ref().expect("a cluster")]);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().expect("kafka-lab starts");

        child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("the input is read");
        assert!(child.wait().expect("kafka-lab ends").success(), "{line}");
    }

    async fn save(self) {
        self.save_sized(SIZE).await;
    }

    async fn save_sized(self, (width, height): (u32, u32)) {
        self.page.eval("document.activeElement.blur()").await;
        self.page.wait_until_idle().await;
        let pixels = Vec::from_iter(Image::decode(&self.page.png().await).pixels());

        crate::write(&self.file, width, height, &pixels);
        self.page.close().await;
    }
}

/// Returns the input of `produce --input json` for the orders with these numbers.
fn orders(numbers: std::ops::Range<usize>) -> String {
    let order = |n: usize| {
        let customer = ["ana", "ben", "chloe", "dev", "eli"][n % 5];
        let status = ["CREATED", "PAID", "SHIPPED"][n % 3];
        let value = json!({ "status": status, "total_cents": 250 + n * 731 % 4000, "customer": customer });
        format!("{}\n", json!({ "key": format!("order-{}", 1000 + n), "value": value.to_string() }))
    };
    numbers.map(order).collect()
}

#[tokio::test]
async fn lesson() {
    let Some(subject) = Subject::open("lesson", Server::serve, "lesson=isr&step=shrink").await else { return };
    subject.page.find("button", "Lock in").await;
    subject.save().await;
}

#[tokio::test]
async fn quiz() {
    let Some(subject) = Subject::open("quiz", Server::serve, "scenario=shop").await else { return };
    subject.page.act("kill 1; wait 14s").await;
    subject.page.press_button("Quiz me").await;
    subject.page.find("form", "Question").await;
    subject.save().await;
}

/// The picture is also the campaign's preview card on the static site, so it has the size of a card.
#[tokio::test]
async fn lose_a_record() {
    let Some(subject) = Subject::open("lose-a-record", Server::serve, "lose=3").await else { return };
    subject
        .page
        .emulate_display(1200, 630, &[("prefers-color-scheme", "light"), ("prefers-reduced-motion", "reduce")])
        .await;
    subject.page.press_button("Next").await;
    subject.shows("still on the wire").await;
    subject.save_sized((1200, 630)).await;
}

#[tokio::test]
async fn share() {
    let Some(subject) = Subject::open("share", Server::serve, "scenario=shop").await else { return };
    subject.page.act("kill 1; wait 14s").await;
    subject.page.press_button("Share").await;
    subject.shows("From second").await;
    subject.save().await;
}

#[tokio::test]
async fn pipeline() {
    let scenario = APPLICATIONS_GUIDE.split("```").nth(1).and_then(|block| block.strip_prefix("text\n"));
    let Some(subject) = Subject::open("pipeline", Server::serve, "scenario=shop").await else { return };

    subject.page.press_button("Build").await;
    subject.type_into("Scenario text", scenario.expect("the guide starts with a scenario")).await;
    subject.page.eval("document.activeElement.blur()").await;
    subject.page.press_button("Start this cluster").await;
    subject.shows("orders-dlt").await;
    subject.page.act("wait 20s").await;
    subject.page.choose_scene("pipeline").await;
    subject.save().await;
}

#[tokio::test]
async fn verdict() {
    let Some(subject) = Subject::open("verdict", Server::serve, "challenge=durable-producer").await else { return };
    subject.page.find("textbox", "Code").await;
    subject.page.press_button("Run").await;
    subject.shows("How it happened").await;
    subject.save().await;
}

#[tokio::test]
async fn topics() {
    let start = || Server::dev(&["--topic", "orders:3", "--topic", "payments:3", "--topic", "shipments:1"]);
    let Some(subject) = Subject::open("topics", start, "topic=orders").await else { return };
    subject.run("produce orders --input json", &orders(0..200));
    subject.run("consume orders --group billing --exit", "");
    subject.run("produce orders --input json", &orders(200..260));

    subject.type_into("Filter", "value.total_cents >= 2000").await;
    subject.shows("records matched").await;
    subject.page.eval("document.querySelector('tr[data-offset] button').click()").await;
    subject.shows("Follow this key").await;
    subject.shows("billing").await;
    subject.save().await;
}

#[tokio::test]
async fn group() {
    let Some(subject) = Subject::open("group", || Server::dev(&["--topic", "orders:1"]), "groups").await else {
        return;
    };
    subject.run("produce orders --input json", &orders(0..30));
    subject.run("consume orders --group billing --exit", "");
    subject.run("produce orders", "order 1030, paid\n");
    subject.run("produce orders --input json", &orders(31..51));

    subject.page.goto(&subject.server.url("/?first#group=billing")).await;
    subject.shows("which is plain text").await;
    subject.save().await;
}
