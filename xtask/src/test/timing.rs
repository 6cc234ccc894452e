//! The times of single tests, as their runners print them.

use std::time::Duration;

use xshell::Cmd;

/// The environment variable that names a package whose test executables `xtask/timed-tests.sh` does not run.
pub(super) const LEFT_OUT_PACKAGE: &str = "LAB_LEFT_OUT_PACKAGE";
/// The environment variable that has the niceness with which that script runs them.
pub(super) const NICENESS: &str = "LAB_TEST_NICENESS";

#[derive(Debug, PartialEq)]
pub(super) struct TestTime {
    pub name: String,
    pub wall: Duration,
}

impl TestTime {
    /// Parses the `line` with which Rust's test harness or `web/js/journeys` reports a test's result.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let (name, seconds) = if let Some(rest) = line.strip_prefix("test ") {
            let (name, outcome) = rest.split_once(" ... ")?;
            (name, outcome.rsplit_once('<')?.1.strip_suffix("s>")?)
        } else {
            line.strip_suffix(" s")?.split_once(" passed in ")?
        };
        Some(Self { name: name.into(), wall: Duration::try_from_secs_f64(seconds.parse().ok()?).ok()? })
    }
}

/// Makes the command `cargo test` print the time of each test.
pub(super) fn timed(cargo_test: Cmd<'_>) -> Cmd<'_> {
    let runner = crate::root().join("xtask/timed-tests.sh");
    cargo_test.arg(format!("--config=target.'cfg(unix)'.runner=[{runner:?}]"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_result_with_a_time_is_a_test() {
        let time = |name: &str, ms| Some(TestTime { name: name.into(), wall: Duration::from_millis(ms) });
        assert_eq!(TestTime::parse("test tls::handshake ... ok <1.250s>"), time("tls::handshake", 1250));
        assert_eq!(TestTime::parse("test a ... FAILED <3.000s>"), time("a", 3000));
        assert_eq!(TestTime::parse("webkit 2: lesson passed in 7 s"), time("webkit 2: lesson", 7000));
        for line in ["test a ... ok", "test a ... ok <-1s>", "test result: ok. 3 passed; finished in 0.5s", ""] {
            assert_eq!(TestTime::parse(line), None, "{line}");
        }
    }
}
