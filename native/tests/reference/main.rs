//! Generates most pages of `docs/reference`, and fails when one is stale. `REWRITE=1` saves them instead.
//!
//! A page is its file in `templates`, with each `{{name}}` replaced by text that is generated from the code.

mod api_versions;
#[path = "../support/checkout.rs"]
mod checkout;
mod cli;
mod configuration;
mod differences;
mod faults;
mod features;
mod goals;
#[path = "../support/lab.rs"]
#[allow(dead_code, reason = "the tests of a cluster use the rest")]
mod lab;
mod lesson_format;
mod limits;
mod links;
mod markdown;
mod metrics;
mod page;
mod pages;
mod processors;
mod reports;
mod routes;
mod scenarios;
mod source;
mod types;
mod views;

use std::{env, fs, path::Path};

const REGENERATE: &str = "REWRITE=1 cargo test -p kafka-lab --test reference";

fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the package is in a workspace")
}

fn template(page: &str) -> String {
    let path = repository().join("native/tests/reference/templates").join(page);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Generates a reference `page` from its template, replacing each placeholder named in `sections` with its text. Fails
/// if the result differs from the page saved in `docs/reference`.
fn check_page(page: &str, sections: &[(&str, String)]) {
    let mut generated = template(page);
    for (name, text) in sections {
        let placeholder = ["{{", name, "}}"].concat();
        assert!(generated.contains(&placeholder), "the template of {page} has no {placeholder}");
        generated = generated.replace(&placeholder, text.trim_end());
    }
    assert!(!generated.contains("{{"), "the template of {page} has an unknown placeholder");
    generated += &format!(
        "\n---\n\nThis page is generated from the code and [a template](../../native/tests/reference/templates/{page}). \
         To update it, run\n`{REGENERATE}`.\n"
    );

    let path = repository().join("docs/reference").join(page);
    let saved = fs::read_to_string(&path).unwrap_or_default();
    if saved == generated {
        return;
    }
    if env::var_os("REWRITE").is_some() {
        return fs::write(path, generated).unwrap();
    }
    let same = saved.lines().zip(generated.lines()).take_while(|(a, b)| a == b).count();
    let [saved, generated] = [&saved, &generated].map(|text| text.lines().nth(same).unwrap_or("(end of the page)"));
    panic!(
        "docs/reference/{page}:{} is stale. Run `{REGENERATE}`.\n  saved:     {saved}\n  generated: {generated}",
        same + 1
    );
}
