//! `cargo xtask monitoring [BINARY]`: tests the alert rules and the dashboard with Prometheus, against a real cluster.

use std::{
    collections::BTreeSet,
    net::TcpListener,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use xshell::{Shell, cmd};
use xtask::{
    lab::{self, Build, KillOnDrop, poll},
    tools,
};

const LIMIT: Duration = Duration::from_secs(90);
/// Each fault: the commands that cause it, the one that repairs it, and the alerts that it must fire.
const FAULTS: [(&str, &str, &[&str]); 4] = [
    ("produce orders", "consume orders --group billing --exit", &["KafkaConsumerNotProgressing"]),
    ("remote-storage fail; produce history", "remote-storage heal", &["KafkaRemoteCopyBehind"]),
    ("stop 2", "start 2", &["KafkaNodeDown", "KafkaOfflinePartitions", "KafkaUnderMinIsr", "KafkaUnderReplicated"]),
    ("kill 101", "start 101", &["KafkaNoActiveController"]),
];

struct Setup {
    sh: Shell,
    binary: PathBuf,
    cluster: PathBuf,
    prometheus: String,
}

pub(crate) fn monitoring(args: &[String]) -> Result<()> {
    let sh = tools::shell()?;
    tools::ensure_prometheus(&sh)?;
    let binary = args.first().map_or_else(|| lab::build_for_clients(Build::Checked), |it| Ok(it.into()))?;
    cmd!(sh, "promtool check rules examples/monitoring/alerts.yml").run()?;
    let rules = sh.read_file("examples/monitoring/alerts.yml")?;
    for alert in rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")) {
        ensure!(FAULTS.iter().any(|(.., alerts)| alerts.contains(&alert)), "no fault tests the alert {alert}");
    }
    let dir = tempfile::tempdir()?;
    let [port, http, web] = free_ports()?;
    let (http, web) = (format!("127.0.0.1:{http}"), format!("127.0.0.1:{web}"));
    let setup = Setup { sh, binary, cluster: dir.path().join("cluster"), prometheus: format!("http://{web}") };
    let Setup { sh, binary, cluster, .. } = &setup;
    let port = port.to_string();
    let up = cmd!(sh, "{binary} up --tiered --brokers 2 --controllers 1 --port {port} --http {http} --dir {cluster}");
    let _cluster = spawn(up.into())?;
    let _prometheus = start_prometheus(sh, dir.path(), &rules, &http, &web)?;
    let is_up = || setup.query("kafka_controller_kafkacontroller_activebrokercount == 2").filter(|it| !it.is_empty());
    poll(LIMIT, is_up).context("Prometheus did not see two active brokers")?;
    setup.lab("topics create orders --partitions 1 --replication-factor 2 --config min.insync.replicas=2")?;
    setup.lab("topics create fragile --partitions 2 --replication-factor 1")?;
    setup.lab(
        "topics create history --partitions 1 --config remote.storage.enable=true --config local.retention.ms=1",
    )?;
    setup.lab("produce orders")?;
    setup.lab("consume orders --group billing --exit")?;
    // The group in which `resend` records this run lags after the next record, and must not keep an alert firing.
    setup.lab("resend orders --to fragile")?;
    setup.check_dashboard()?;
    setup.check_alerts()
}

impl Setup {
    fn check_dashboard(&self) -> Result<()> {
        let dashboard: Value = serde_json::from_str(&self.sh.read_file("examples/monitoring/dashboard.json")?)?;
        let panels = dashboard["panels"].as_array().context("the dashboard has no panels")?;
        for target in panels.iter().filter_map(|panel| panel["targets"].as_array()).flatten() {
            let query = target["expr"].as_str().context("a panel has no query")?;
            poll(LIMIT, || self.query(query).filter(|it| !it.is_empty())).context(format!("no data: {query}"))?;
        }
        println!("the queries of all {} panels return data", panels.len());
        Ok(())
    }

    fn check_alerts(&self) -> Result<()> {
        let is_quiet = || self.firing().filter(BTreeSet::is_empty);
        poll(LIMIT, is_quiet).with_context(|| format!("a healthy cluster fires {:?}", self.firing()))?;
        for (fault, repair, alerts) in FAULTS {
            fault.split("; ").try_for_each(|line| self.lab(line))?;
            let fired = poll(LIMIT, || self.firing().filter(|firing| alerts.iter().all(|it| firing.contains(*it))));
            fired.with_context(|| format!("`{fault}` must fire {alerts:?}, but fires {:?}", self.firing()))?;
            self.lab(repair)?;
            poll(LIMIT, is_quiet).with_context(|| format!("{:?} still fire after `{repair}`", self.firing()))?;
            println!("`{fault}` fires {}; `{repair}` clears", alerts.join(", "));
        }
        Ok(())
    }

    /// Runs a command against the cluster, with one record on its standard input if it is `produce`.
    fn lab(&self, line: &str) -> Result<()> {
        let (Self { sh, binary, cluster, .. }, words) = (self, line.split(' '));
        let input = if line.starts_with("produce") { "record\n" } else { "" };
        Ok(cmd!(sh, "{binary} {words...} --dir {cluster}").stdin(input).quiet().ignore_stdout().run()?)
    }

    fn query(&self, query: &str) -> Option<Vec<Value>> {
        let Self { sh, prometheus, .. } = self;
        let json = cmd!(sh, "promtool query instant -o json {prometheus} {query}").quiet().ignore_stderr().read();
        serde_json::from_str(&json.ok()?).ok()
    }

    fn firing(&self) -> Option<BTreeSet<String>> {
        let alerts = self.query("ALERTS{alertstate=\"firing\"}")?;
        Some(alerts.iter().filter_map(|alert| Some(alert["metric"]["alertname"].as_str()?.to_owned())).collect())
    }
}

/// Starts Prometheus on `web`, scraping `target`. The minutes in `rules` become seconds.
fn start_prometheus(sh: &Shell, dir: &Path, rules: &str, target: &str, web: &str) -> Result<KillOnDrop> {
    sh.write_file(dir.join("alerts.yml"), rules.replace("1m", "1s").replace("5m", "5s"))?;
    let (config, data) = (dir.join("prometheus.yml"), dir.join("data"));
    let job = format!("{{ job_name: kafka-lab, static_configs: [{{ targets: ['{target}'] }}] }}");
    let global = "{ scrape_interval: 1s, evaluation_interval: 1s }";
    sh.write_file(&config, format!("global: {global}\nrule_files: [alerts.yml]\nscrape_configs: [{job}]\n"))?;
    let flags = ["--log.level=error".to_owned(), format!("--web.listen-address={web}")];
    spawn(cmd!(sh, "prometheus --config.file={config} --storage.tsdb.path={data} {flags...}").into())
}

fn spawn(mut command: Command) -> Result<KillOnDrop> {
    Ok(KillOnDrop(command.stdin(Stdio::null()).stdout(Stdio::null()).spawn()?))
}

/// Returns free ports for the first broker, the page and Prometheus. The second broker and the controller use the
/// first of them plus 1 and plus 100.
fn free_ports() -> Result<[u16; 3]> {
    let is_free = |base: &u16| [0, 1, 2, 3, 100].iter().all(|n| TcpListener::bind(("127.0.0.1", base + n)).is_ok());
    let base = (0..100).map(|_| fastrand::u16(20_000..30_000)).find(is_free).context("found no free ports")?;
    Ok([base, base + 2, base + 3])
}
