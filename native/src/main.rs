//! The `kafka-lab` binary, which combines the library with the page's files. Only the binary depends on both, so `cargo
//! xtask up` can build them in parallel, and a changed page only needs relinking.

// Defines `Page`; see `build.rs`.
#[cfg(feature = "page")]
include!(concat!(env!("OUT_DIR"), "/page.rs"));

#[cfg(feature = "page")]
const FILES: kafka_lab::http::Files = |name| Some(Page::get(name)?.data);
#[cfg(not(feature = "page"))]
const FILES: kafka_lab::http::Files = |_| None;

#[cfg(target_env = "musl")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    kafka_lab::cli::main(FILES)
}
