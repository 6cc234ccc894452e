//! `manual DIR`: a manual page for the program and for each command, generated from the help.

use std::path::Path;

use clap::CommandFactory;

use crate::base::failure::{Outcome, While};

pub(super) fn run(dir: &Path) -> Outcome {
    let written = std::fs::create_dir_all(dir).and_then(|()| clap_mangen::generate_to(super::Cli::command(), dir));
    written.doing(|| format!("cannot write the manual pages into {}", dir.display()))
}
