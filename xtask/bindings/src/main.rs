//! Runs wasm-bindgen on a compiled module. It is a crate of its own, so that serving the committed module does not wait
//! for its dependencies. wasm-opt is not run, because it does not reduce the compressed size.

mod order;

use std::{fs, path::Path};

use anyhow::{Result, bail};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<()> {
    let args = Vec::from_iter(std::env::args_os().skip(1));
    let (module, directory, is_ordered) = match &args[..] {
        [module, directory] => (module, directory, false),
        [module, directory, flag] if flag == "--order" => (module, directory, true),
        _ => bail!("give the compiled module, the output directory, and optionally --order"),
    };

    let mut bindgen = Bindgen::new();
    bindgen.input_path(module);
    bindgen.typescript(false).demangle(is_ordered).remove_name_section(!is_ordered).remove_producers_section(true);
    bindgen.web(true)?.generate(directory)?;

    if is_ordered {
        let generated = Path::new(directory).join("lab-web_bg.wasm");
        fs::write(&generated, order::by_name(&fs::read(&generated)?)?)?;
    }
    Ok(())
}
