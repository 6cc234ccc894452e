//! Tests of the live cluster browser's HTTP API, and of the commands that it shows.
//!
//! With `BROWSE_BOOTSTRAP` set, most of them attach to that cluster, such as Apache Kafka, instead of starting `dev`.

mod access;
mod formats;
mod groups;
mod habits;
mod imports;
mod ledger;
mod misreading;
mod originals;
mod permissions;
mod records;
mod resend;
mod restoring;
mod schemas;
mod serializers;
mod topics;

use std::{
    env,
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Output, Stdio},
};

use lab_browse::{ApiError, Call, Connection, cluster::DescribeCluster, topics::CreateTopic};
use lab_runtime::live::SessionInfo;

use crate::{lab, page};

/// A running `dev --http` or `attach`, stopped on drop.
pub(crate) struct Browser {
    process: Child,
    pub bootstrap: String,
    pub port: u16,
    pub token: String,
    /// The working directory of [`Self::shell`].
    pub dir: tempfile::TempDir,
}

/// Returns a name that no other test or run uses.
pub(crate) fn unique(name: &str) -> String {
    format!("{name}-{}", fastrand::Rng::with_seed(kafka_lab::base::random::random_u64()).u32(..))
}

impl Browser {
    pub(crate) fn start() -> Self {
        match env::var("BROWSE_BOOTSTRAP") {
            Ok(bootstrap) => Self::attach(&bootstrap, &["--allow-writes"]),
            Err(_) => Self::dev(&[]),
        }
    }

    pub(crate) fn dev(args: &[&str]) -> Self {
        Self::run(&[&["dev", "--port", "0"], args].concat(), "")
    }

    pub(crate) fn attach(bootstrap: &str, args: &[&str]) -> Self {
        Self::run(&[&["attach", "--bootstrap", bootstrap], args].concat(), bootstrap)
    }

    fn run(args: &[&str], bootstrap: &str) -> Self {
        let mut command = lab::lab(args);
        let process = command.args(["--http", "127.0.0.1:0"]).stdout(Stdio::piped()).spawn().unwrap();
        let dir = tempfile::tempdir().unwrap();
        let mut browser = Self { process, bootstrap: bootstrap.into(), port: 0, token: String::new(), dir };
        let mut query = String::new();
        for line in BufReader::new(browser.process.stdout.as_mut().unwrap()).lines().map_while(Result::ok) {
            if let Some((port, rest)) = line.strip_prefix("page http://127.0.0.1:").and_then(|it| it.split_once('/')) {
                (browser.port, query) = (port.parse().unwrap(), rest.trim_end_matches("#topics").into());
            }
            if let Some(ready) = line.strip_prefix("ready ") {
                browser.bootstrap = ready.strip_prefix("bootstrap=").unwrap_or(bootstrap).into();
                break;
            }
        }
        assert_ne!(browser.port, 0, "{args:?} did not start");
        let session = page::body(browser.port, &format!("/api/session{query}"));
        browser.token = serde_json::from_str::<SessionInfo>(&session).unwrap().token;
        browser
    }

    /// Sends a POST, or a GET if there is no `body`. Returns the status and the body.
    pub(crate) fn http(&self, path: &str, headers: &[(&str, &str)], body: Option<String>) -> (u16, Vec<u8>) {
        let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).http_status_as_error(false).build().into();
        let request = http::Request::builder().uri(format!("http://127.0.0.1:{}{path}", self.port));
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        let mut response = match body {
            Some(body) => agent.run(request.method("POST").body(body).unwrap()).unwrap(),
            None => agent.run(request.body(()).unwrap()).unwrap(),
        };
        (response.status().as_u16(), response.body_mut().with_config().read_to_vec().unwrap())
    }

    pub(crate) fn try_call<C: Call>(&self, request: &C) -> Result<C::Response, (u16, ApiError)> {
        let headers = [("Authorization", &*format!("Bearer {}", self.token))];
        match self.http(C::PATH, &headers, Some(serde_json::to_string(request).unwrap())) {
            (200, body) => Ok(serde_json::from_slice(&body).unwrap()),
            (status, body) => Err((status, serde_json::from_slice(&body).unwrap())),
        }
    }

    #[track_caller]
    pub(crate) fn call<C: Call>(&self, request: &C) -> C::Response {
        self.try_call(request).unwrap()
    }

    #[track_caller]
    pub(crate) fn assert_rejects<C: Call>(&self, request: &C, status: u16, words: &str) {
        let error = self.try_call(request).err().expect("the call is rejected");
        assert!(error.0 == status && error.1.error.contains(words), "{error:?}");
    }

    /// Returns the options with which a command reaches the cluster.
    pub(crate) fn connection(&self) -> Connection {
        self.call(&DescribeCluster {}).connection
    }

    /// Creates a topic with a unique name, and waits until its partitions have leaders.
    pub(crate) fn create(&self, name: &str, partitions: i32, settings: &[(&str, &str)]) -> String {
        let (topic, partitions) = (unique(name), Some(partitions));
        let settings = settings.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
        self.call(&CreateTopic { topic: topic.clone(), partitions, settings, ..CreateTopic::default() });
        topics::until(self, &topic, |found| found.summary.records.is_some());
        topic
    }

    /// Runs a shown command, which must succeed, and returns its output.
    #[track_caller]
    pub(crate) fn shell(&self, command: &str) -> String {
        let output = self.try_shell(command);
        assert!(output.status.success(), "{command:.500}: {}", lab::stderr(&output));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Runs a command, which must fail with an error that has all `parts`.
    #[track_caller]
    pub(crate) fn assert_fails(&self, command: &str, parts: &[&str]) {
        let output = self.try_shell(command);
        assert!(
            !output.status.success() && parts.iter().all(|it| lab::stderr(&output).contains(it)),
            "{command}: {output:?}"
        );
    }

    pub(crate) fn try_shell(&self, command: &str) -> Output {
        let script = self.dir.path().join("script.sh");
        std::fs::write(&script, format!("kafka-lab() {{ \"$LAB\" \"$@\"; }}\n{command}\n")).unwrap();
        let binary = std::path::absolute(Path::new(lab::lab(&[]).get_program())).unwrap();
        let mut shell = Command::new("bash");
        shell.args(["-e", "-o", "pipefail"]).arg(script).env("LAB", binary).env("B", &self.bootstrap);
        shell.current_dir(self.dir.path()).stdin(Stdio::null()).output().unwrap()
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        lab::signal(self.process.id(), "TERM");
        let _ = self.process.wait();
    }
}
