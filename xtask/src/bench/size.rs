//! Benchmark of the page's download size.

use anyhow::Result;
use xshell::{Shell, cmd};

/// Prints the size of the page's WASM module: uncompressed, with Brotli and with gzip.
pub fn size() -> Result<()> {
    let page = crate::root().join("target/page");
    for entry in std::fs::read_dir(page)? {
        let path = entry?.path();
        if path.extension().is_some_and(|e| e == "wasm") {
            let plain = std::fs::metadata(&path)?.len();
            let sh = Shell::new()?;
            let compressed = cmd!(sh, "gzip -9 -c {path}").quiet().output()?.stdout.len();
            let sent = std::fs::metadata(path.with_extension("wasm.br"))?.len();
            let [plain, compressed, sent] = [plain as f64, compressed as f64, sent as f64].map(|bytes| bytes / 1e6);
            println!("page: WASM {plain:.2} MB; as it is sent, with brotli, {sent:.2} MB; gzip {compressed:.2} MB");
        }
    }
    Ok(())
}
