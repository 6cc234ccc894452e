//! Writes `FILE.br` for each file on the command line. It is a crate of its own so that it can be compiled with
//! optimization, without which the module takes minutes.

use std::{fs, path::PathBuf};

use anyhow::{Context, Result};
use brotli::enc::{BrotliEncoderParams, backward_references::BrotliEncoderMode};

fn main() -> Result<()> {
    for path in std::env::args_os().skip(1).map(PathBuf::from) {
        let mut params = BrotliEncoderParams { quality: 11, lgwin: 24, ..Default::default() };
        // The encoder would take the module for UTF-8 text.
        if path.extension() == Some("wasm".as_ref()) {
            params.mode = BrotliEncoderMode::BROTLI_FORCE_LSB_PRIOR;
        }

        let content = fs::read(&path).with_context(|| path.display().to_string())?;
        let mut compressed = Vec::new();
        brotli::BrotliCompress(&mut content.as_slice(), &mut compressed, &params)?;
        fs::write(path.with_added_extension("br"), compressed)?;
    }
    Ok(())
}
