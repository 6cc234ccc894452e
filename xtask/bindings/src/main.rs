//! Runs wasm-bindgen on a compiled module. It is a crate of its own, so that serving the committed module does not wait
//! for its dependencies. wasm-opt is not run, because it does not reduce the compressed size.

use anyhow::{Result, bail};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<()> {
    let args = Vec::from_iter(std::env::args_os().skip(1));
    let [module, directory] = &args[..] else { bail!("give the compiled module and the output directory") };

    let mut bindgen = Bindgen::new();
    bindgen.input_path(module);
    bindgen.typescript(false).demangle(false).remove_name_section(true).remove_producers_section(true);
    bindgen.web(true)?.generate(directory)
}
