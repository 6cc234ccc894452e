//! The page of the errors that a fault can inject, and of the violations that a verdict can name.

use lab_grader::fault::FaultRule;
use lab_protocol::wire::{api::ApiKey, error::ErrorCode};

use crate::{
    markdown::{code, code_list, table},
    source::{find_all, read},
};

#[test]
fn the_page_is_current() {
    crate::check_page("faults.md", &[("errors", errors()), ("violations", violations())]);
}

fn errors() -> String {
    let mut rows = Vec::new();
    for api in ApiKey::ALL {
        let rule = |error: ErrorCode| FaultRule {
            api: api.name().into(),
            error: Some(error.code().to_string()),
            ..FaultRule::default()
        };
        if rule(ErrorCode::UnknownServerError).checked().is_err() {
            continue;
        }

        let given = ErrorCode::ALL.iter().filter(|error| !error.is_ok() && rule(**error).warning().is_none());
        rows.push([api.name().to_owned(), code_list(given.map(|error| error.name()))]);
    }
    table(["API", "Errors that a broker gives"], rows)
}

fn violations() -> String {
    let source = read("core/grader/src/round/violation.rs");
    let rows = find_all(&source, r#"Self::(\w+) => "([a-z-]+)""#).into_iter().map(|[variant, name]| {
        let [comment] = find_all(&source, &format!(r"((?: +///.*\n)+) +{variant},"))[0];
        [code(name), find_all::<1>(comment, "/// (.*)").concat().join(" ")]
    });
    table(["Violation", "Meaning"], rows)
}
