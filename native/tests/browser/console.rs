//! Browser tests of the page's console, which runs Kafka's CLI tools with their usual flags against the simulated
//! cluster.

use crate::{page::Page, server::Server};

const OUTPUT: &str = "document.querySelector('[aria-label=Output]')?.innerText ?? ''";
const LINE: &str = "document.querySelector('[aria-label=Command]').value";

/// Enters `line` in the page's console, and presses Enter. Waits until the console's output contains `expected`,
/// then returns the whole output.
async fn type_line(page: &Page, line: &str, expected: &str) -> String {
    page.find("textbox", "Command").await.focus().await;
    page.paste(line).await;
    page.press("Enter").await;
    let all = page.until(expected, OUTPUT, |text| text.as_str().is_some_and(|text| text.contains(expected))).await;
    all.as_str().unwrap_or_default().to_owned()
}

#[tokio::test]
async fn kafkas_own_tools_in_the_console() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.press("/").await;
    page.find("log", "Output").await;
    assert_eq!(page.eval("document.activeElement.ariaLabel").await, "Command");
    type_line(&page, "help", "help all").await;
    let fits = "(it => it.scrollHeight <= it.clientHeight && it.clientHeight > 500)(document.querySelector('[aria-label=Output]'))";
    assert_eq!(page.eval(fits).await, true);
    type_line(&page, "kafka-topics --list", "--list\norders").await;
    let message = type_line(
        &page,
        "bin/kafka-topics.sh --bootstrap-server localhost:9092 --describe --topic orders",
        "Partition: 2",
    )
    .await;
    assert!(message.contains("PartitionCount: 3\tReplicationFactor: 3"), "{message}");
    type_line(&page, "kafka-topics --create --topic x --replication-factor 5", "only 3 broker(s) are registered").await;

    // Tab completes as far as it is unambiguous, and the arrow keys recall the history.
    page.find("textbox", "Command").await.focus().await;
    for letter in "kafka-cons".chars() {
        page.press(&letter.to_string()).await;
    }
    page.press("Tab").await;
    page.until("kafka-console-", OUTPUT, |text| text.as_str().is_some_and(|t| t.contains("kafka-consumer-groups")))
        .await;
    page.press("ArrowUp").await;
    let last = page.eval(LINE).await;
    assert_eq!(last, "kafka-topics --create --topic x --replication-factor 5");
    page.eval("document.querySelector('[aria-label=Command]').value = ''").await;

    // Input goes to the running tool until the tool is interrupted.
    type_line(
        &page,
        "kafka-console-producer --topic orders --reader-property parse.key=true --reader-property key.separator=:",
        "",
    )
    .await;
    page.find("button", "Interrupt").await;
    type_line(&page, "ana:from the console", "from the console").await;
    page.press_button("Interrupt").await;
    page.find("button", "Run").await;
    let read = "kafka-console-consumer --topic orders --from-beginning --formatter-property print.key=true";
    type_line(&page, read, "ana\tfrom the console").await;
    page.press_button("Interrupt").await;
    page.screenshot("console-tools").await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_pasted_block_runs_and_the_picture_turns_to_its_topic() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox,quiet"), 1366, 700).await;
    page.press("/").await;
    page.find("log", "Output").await;

    let block = "# Create it\r\n$ bin/kafka-topics.sh --create --topic visits \\\r\n  --bootstrap-server localhost:9092\r\n\
        $ echo '{\"page\": 1}' | bin/kafka-console-producer.sh --topic visits\r\n\
        $ bin/kafka-console-consumer.sh --topic visits --from-beginning\r\n$ kill 1\r\n";
    type_line(&page, block, "--from-beginning\n{\"page\": 1}").await;
    page.find("button", "Cancel the rest").await;
    assert!(page.text(".mp-label[aria-current]").await.starts_with("visits"));
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    page.press_button("Interrupt").await;
    page.until("the last command", "lab.view().nodes.some(it => it.process == 'down')", |it| it == true).await;

    // Enter continues an unfinished line.
    type_line(&page, "kafka-topics --list \\", "").await;
    page.until("a second line", LINE, |it| it == "kafka-topics --list \\\n").await;
    type_line(&page, "--exclude-internal", "orders\nvisits").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

/// Tests Kafka's command-line tools in the page's console against a real cluster, including the console producer, which
/// prints nothing until it receives input.
#[tokio::test]
async fn kafkas_own_tools_on_real_processes() {
    let Some(cluster) = Server::up() else { return };
    let page = Page::open(&cluster.url("/#live"), 1440, 900).await;
    page.until("a cluster", "lab.view().nodes.filter(n => n.broker?.fenced === false).length", |brokers| brokers == 3)
        .await;
    page.press("/").await;
    page.find("log", "Output").await;
    type_line(&page, "kafka-topics --create --topic pays --partitions 2", "Created topic pays.").await;
    page.find("button", "Run").await;
    type_line(&page, "kafka-console-producer --topic pays", "").await;
    page.find("button", "Interrupt").await;
    type_line(&page, "from a page", "> from a page").await;
    page.press_button("Interrupt").await;
    page.find("button", "Run").await;
    let read = "kafka-console-consumer --topic pays --from-beginning --max-messages 1";
    type_line(&page, read, "Processed a total of 1 messages").await;
    page.find("button", "Run").await;
    let block = "seq 2 | kafka-console-producer --topic pays\nkafka-get-offsets --topic pays\nkafka-topics --list";
    let output = type_line(&page, block, "--list\n__consumer_offsets\npays").await;
    let ends = output.lines().filter_map(|line| line.strip_prefix("pays:")?.split_once(':')?.1.parse::<u32>().ok());
    assert_eq!(ends.sum::<u32>(), 3, "{output}");
    page.find("button", "Run").await;
    type_line(&page, "until ever(Elected{})", "runs in real time").await;

    assert!(page.try_find_by_prefix("button", "Compare").await.is_none(), "a real cluster cannot run again");
    page.press("Escape").await;
    page.press_button("Try acks=1").await;
    let command = "kafka-console-producer --topic pays --command-property acks=1";
    page.until("the prepared command", "document.activeElement.value ?? ''", |it| it == command).await;

    // After a press on Run, the next line is a record, and not a series of shortcuts.
    page.press_button("Run").await;
    page.find("button", "Send").await;
    assert_eq!(page.eval("document.activeElement.ariaLabel").await, "Command");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn the_map_keeps_its_console_and_accounts_for_a_kill_during_a_visit_to_the_topics() {
    let Some(cluster) = Server::up() else { return };
    let page = Page::open(&cluster.url("/#live"), 1366, 700).await;
    page.until("a cluster", "lab.view().nodes.filter(n => n.broker?.fenced === false).length", |it| it == 3).await;
    cluster.command("topics create orders --partitions 1 --replication-factor 3");
    let until_shown = async |text: &str| {
        page.until(text, "document.body.innerText", |it| it.as_str().is_some_and(|it| it.contains(text))).await;
    };
    until_shown("High watermark").await;
    page.press("/").await;
    type_line(&page, "seq 2 | kafka-console-producer --topic orders\nkafka-get-offsets --topic orders", "orders:0:2")
        .await;

    page.eval("location.hash = '#topics'").await;
    until_shown("on 3 brokers").await;
    cluster.command("kill 3");
    until_shown("on 3 brokers, 1 of them down").await;

    page.eval("location.hash = '#live'").await;
    until_shown("Log ends at 2").await;
    page.press("/").await;
    until_shown("orders:0:2").await;
    page.close().await;
}

/// Tests that the console command `until` runs the simulation and stops it as soon as the given condition holds, like a
/// breakpoint.
#[tokio::test]
async fn time_runs_until_something_is_the_case() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.press("/").await;
    page.find("log", "Output").await;
    type_line(&page, "until len(t(\"orders\").p(0).isr", "the expression").await;
    // An action that the cluster may still reject is not reported as done.
    type_line(&page, "topics create orders", "already exists").await;
    type_line(&page, "produce nosuch a b", "Requested").await;
    type_line(&page, "kill 2", "done").await;
    type_line(&page, "until len(t(\"orders\").p(0).isr) == 2", "Running until the condition holds").await;
    page.find("button", "Play").await;
    let ago = "(() => { const shrank = lab.events(0).filter(e => e.kind === 'partition_changed' && \
        /orders.*0/.test(JSON.stringify(e.partition))).at(-1); return lab.view().at - shrank.at; })()";
    let ago = page.eval(ago).await;
    assert!(ago.as_f64().is_some_and(|us| (0.0..=10_000.0).contains(&us)), "{ago} µs after the ISR shrank");
    // A condition that never holds times out.
    type_line(&page, "until ever(LogCleaned{topic: orders})", "Running until the condition holds").await;
    page.until("giving up", "document.body.innerText", |text| {
        text.as_str().is_some_and(|text| text.contains("was not met within 120 seconds"))
    })
    .await;
    page.close().await;
}
