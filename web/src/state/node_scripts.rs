//! Runs the controller's scripts as WASM under Node, where they share the page's optimized build of the engine. On the
//! host, they need a second build.

use lab_testkit::{files::difference, run_script};
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::lab::scripts::{DIRECTORY, new_tab};

#[wasm_bindgen(module = "node:fs")]
extern "C" {
    #[wasm_bindgen(js_name = readdirSync)]
    fn read_directory(path: &str) -> Vec<String>;
    #[wasm_bindgen(js_name = readFileSync)]
    fn read_file(path: &str, encoding: &str) -> String;
}

#[test]
fn scripts() {
    let mut names = read_directory(DIRECTORY);
    names.retain(|name| !name.starts_with('.'));
    assert!(!names.is_empty(), "{DIRECTORY} is empty");

    let mut differences = Vec::new();
    for name in names {
        let expected = read_file(&format!("{DIRECTORY}/{name}"), "utf8");
        let printed = run_script(&expected, new_tab());
        if printed != expected {
            differences.push(format!("{name}{}", difference(&printed, &expected)));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n\n"));
}
