//! The benchmarks that run in Chromium. They are behind the feature `browser`, because every user compiles xtask before
//! anything else and should not wait for a WebDriver client.

mod line;
pub(super) mod page;
pub(super) mod scenes;
