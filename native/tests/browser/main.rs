//! Tests of the page in real Chromium. Elements are found by role and name, driven by keyboard, and compared with the
//! engine's state.
//!
//! These tests are one binary, so the harness is compiled once and all cores stay busy. Run one file with its name as
//! the filter, as in `--test browser scenes::`. Without chromium or chromedriver they report that they are skipped.

#[path = "../support/checkout.rs"]
mod checkout;
mod learner;
mod page;
mod server;

mod authoring;
mod beginner;
mod breaking;
mod build;
mod campaign;
mod challenges;
mod console;
mod contract;
mod controls;
mod course;
mod dead_letters;
mod design;
mod directed;
mod exported;
mod feedback;
mod fit;
mod forward;
mod groups;
mod handbook;
mod home;
mod hosting;
mod interview;
mod kept;
mod lessons;
mod live_lessons;
mod map;
mod monitoring;
mod offline;
mod questions;
mod quiz;
mod recording;
mod records;
mod released;
mod sandbox;
mod scenes;
mod schemas;
mod security;
mod site;
mod slow_device;
mod stalled_group;
mod still;
mod subject;
mod topics;
mod tries;
mod vary;
mod work;

/// Whether the browser tests should cover every lesson, window size and theme instead of a fixed few. True if the
/// environment variable `LAB_FULL` is set, as `cargo xtask test --full` does.
fn is_full_run() -> bool {
    std::env::var_os("LAB_FULL").is_some()
}
