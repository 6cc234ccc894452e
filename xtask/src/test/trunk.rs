//! The `trunk` stage: `trunk build` and `trunk serve` give the whole lab.

use std::{
    net::TcpListener,
    process::{Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::lab::{self, Build, KillOnDrop};

/// The time for `trunk serve` to assemble a page whose module has been compiled.
const START_LIMIT: Duration = Duration::from_secs(300);

pub(super) fn check(sh: &Shell) -> Result<()> {
    let output = tempfile::tempdir()?;
    let [built, served] = ["built", "served"].map(|name| output.path().join(name));

    cmd!(sh, "trunk build --dist {built}").run()?;
    let binary = Build::Checked.binary();
    cmd!(sh, "node web/js/journeys/main.js {binary} chromium wholeLesson").env("JOURNEY_PAGE", &built).run()?;

    let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port().to_string();
    let serve = cmd!(sh, "trunk serve --address 127.0.0.1 --port {port} --dist {served}");
    let _server = KillOnDrop(Command::from(serve).stdin(Stdio::null()).spawn()?);
    let address = format!("127.0.0.1:{port}");
    let page = lab::poll(START_LIMIT, || lab::get(&address, "/").ok()).context("`trunk serve` serves no page")?;

    ensure!(page.contains(r#"id="catalog""#), "the page of `trunk serve` has no catalog");
    ensure!(page.contains(".well-known/trunk/ws"), "the page of `trunk serve` does not reload after an edit");
    Ok(())
}
