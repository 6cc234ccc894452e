//! The `kafka-lab` binary, which combines the library with the page's files. Only the binary depends on both, so `cargo
//! xtask up` can build them in parallel, and a changed page only needs relinking.

// Defines `Page`; see `build.rs`.
#[cfg(feature = "page")]
include!(concat!(env!("OUT_DIR"), "/page.rs"));

#[cfg(feature = "page")]
const FILES: kafka_lab::cluster::http::Files = |name| Page::get(name).map(|file| file.data).or_else(|| inflate(name));
#[cfg(not(feature = "page"))]
const FILES: kafka_lab::cluster::http::Files = |_| None;

#[cfg(target_env = "musl")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Returns the file `name`, of which the page has only a gzip copy.
#[cfg(feature = "page")]
fn inflate(name: &str) -> Option<std::borrow::Cow<'static, [u8]>> {
    let copy = Page::get(&format!("{name}.gz"))?;

    let mut content = Vec::new();
    std::io::copy(&mut flate2::bufread::GzDecoder::new(&*copy.data), &mut content).ok()?;
    Some(content.into())
}

fn main() -> std::process::ExitCode {
    kafka_lab::cli::main(FILES)
}
