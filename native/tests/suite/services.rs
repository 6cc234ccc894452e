//! `resend` and `chaos` with the typed Spring service and the Streams topology in `native/tests/services`.

use std::{
    fs,
    path::Path,
    process::{Child, Command, Stdio},
    sync::OnceLock,
};

use crate::{browse::Browser, kafka, lab, skip};

const QUICK_JVM: &str = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData";

/// Compiles the services with warnings as errors, and returns the environment in which `java` finds them.
fn environment() -> Option<[(&'static str, &'static str); 2]> {
    static CLASS_PATH: OnceLock<Option<String>> = OnceLock::new();
    let class_path = CLASS_PATH.get_or_init(|| {
        let classes = Path::new(env!("CARGO_TARGET_TMPDIR")).join("services");
        let run = |command: &mut Command| {
            let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/services");
            let output = command.current_dir(sources).env("JAVA_TOOL_OPTIONS", QUICK_JVM).output().ok()?;
            assert!(output.status.success(), "{output:?}");
            Some(())
        };

        let list = classes.join("jars");
        let properties =
            [format!("-Dkafka.version={}", kafka::VERSION), format!("-Dmdep.outputFile={}", list.display())];
        run(Command::new("mvn").args(["-q", "-B", "dependency:build-classpath"]).args(properties))?;
        let jars = fs::read_to_string(list).unwrap();
        run(Command::new("javac")
            .args(["-Xlint:all", "-Werror", "-cp", &jars, "Billing.java", "Baskets.java", "-d"])
            .arg(&classes))?;
        Some(format!("{jars}:{}", classes.display()))
    });

    if class_path.is_none() {
        let has_javac = Command::new("javac").arg("-version").output().is_ok();
        skip::missing_tool(if has_javac { "mvn" } else { "javac" });
    }
    Some([("CLASSPATH", class_path.as_deref()?), ("JAVA_TOOL_OPTIONS", QUICK_JVM)])
}

/// A running service, which is killed on drop.
struct Service(Child);

impl Service {
    fn start<const N: usize>(class: &str, topics: [&str; N]) -> Option<(Browser, Self)> {
        let mut java = Command::new("java");
        java.arg(class).envs(environment()?).stderr(Stdio::null());
        let browser = Browser::dev(&topics.map(|topic| ["--topic", topic]).concat());
        let child = java.env("KAFKA_BOOTSTRAP_SERVERS", &browser.bootstrap).current_dir(&browser.dir).spawn().unwrap();
        Some((browser, Self(child)))
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Waits until `topic` has `count` records, and returns their values.
fn values(browser: &Browser, topic: &str, count: usize) -> String {
    lab::until(topic, || {
        Some(browser.shell(&format!("kafka-lab consume {topic} -e -b $B"))).filter(|it| it.lines().count() >= count)
    })
}

#[test]
fn a_typed_listeners_dead_letters_go_back_as_their_originals() {
    let topics = ["orders:1", "orders-dlt:1", "invoices:1"];
    let Some((browser, _service)) = Service::start("Billing", topics) else { return };
    let orders = "{\"id\":\"o1\",\"cents\":1250,\"currency\":\"EUR\"}\n{\"id\":\"o2\",\"cents\":\"many\"}\n";
    browser.shell(&format!("printf '{orders}' | kafka-lab produce orders -k k -H __TypeId__=order -b $B"));

    // One letter lacks a field, and the other is Base64.
    let letters = values(&browser, "orders-dlt", 2);
    assert!(letters.starts_with("{\"id\":\"o1\",\"cents\":1250}\n\"eyJ"), "{letters}");
    browser.assert_fails("kafka-lab resend orders-dlt -b $B", &["2 record(s)", "1250}", "EUR", "--if-different"]);

    browser.shell("mkdir rows; kafka-lab resend orders-dlt --if-different original -b $B");
    assert_eq!(values(&browser, "orders", 4), orders.repeat(2));
    assert_eq!(browser.shell("kafka-lab consume orders -e -f '%h ' -b $B"), "__TypeId__=order ".repeat(4));
    assert_eq!(values(&browser, "invoices", 1), "{\"id\":\"o1\",\"cents\":1250}\n");
}

#[test]
fn a_topologys_empty_dead_letters_go_back_as_one_original() {
    let topics = ["baskets:1", "baskets-dlq:1", "audit:1", "items:1"];
    let Some((browser, _service)) = Service::start("Baskets", topics) else { return };
    browser.shell("kafka-lab produce baskets -k 7 --key-format long --value oats,milk,tea -b $B");
    assert_eq!(values(&browser, "baskets-dlq", 3), "\n\n\n");

    browser.shell("mkdir rows; kafka-lab resend baskets-dlq --filter 'cause contains database' -b $B");
    assert_eq!(
        browser.shell("kafka-lab consume baskets -e -K = --key-format long -b $B"),
        "7=oats,milk,tea\n".repeat(2)
    );
    assert_eq!(values(&browser, "items", 3), "oats\nmilk\ntea\n");
}

/// Runs `chaos` with the arguments in `line`, and checks its status and output.
fn assert_verdict(line: &str, status: i32, words: &str) {
    let Some(environment) = environment() else { return };
    let dir = tempfile::tempdir().unwrap();
    fs::create_dir(dir.path().join("rows")).unwrap();

    let mut chaos = lab::lab(&["chaos", "--seed", "3", "--allow-duplicates"]);
    let output = chaos.args(shlex::split(line).unwrap()).envs(environment).current_dir(&dir).output().unwrap();
    let printed = lab::stdout(&output) + &lab::stderr(&output);
    assert!(output.status.code() == Some(status) && printed.contains(words), "{printed}");
}

const BILLING: &str = r#"--input orders --value '{"id":"{id}","cents":5}' --output invoices --output orders-dlt"#;
const BOTH_SINKS: &str =
    "--header __TypeId__=order --check 'ls rows' --require check,invoices --sequence crash-before-output";

#[test]
fn a_service_that_completes_both_writes_passes() {
    assert_verdict(&format!("{BILLING} {BOTH_SINKS} -- java Billing"), 0, "Dead letters in orders-dlt: 0 of");
}

#[test]
fn a_row_does_not_hide_a_lost_invoice() {
    assert_verdict(&format!("{BILLING} {BOTH_SINKS} -- java -Dskips=true Billing"), 1, "is missing from invoices");
}

#[test]
fn input_that_a_typed_listener_rejects_shows_nothing() {
    assert_verdict(
        &format!("{BILLING} --sequence retriable-error -- java Billing"),
        3,
        "Every input was dead-lettered",
    );
}

#[test]
fn a_topology_with_long_keys_fills_each_of_its_sinks() {
    let options = "--input baskets --key {n} --key-format long --output audit --output items --require audit,items";
    assert_verdict(&format!("{options} --sequence lost-response -- java Baskets"), 0, "In items: ");
}
