//! Helpers for the commands that take a link to a Sandbox session.

/// Returns `link` with the tilde before its check digits, which mail programs and chat clients may escape.
pub(super) fn with_tilde(link: &str) -> String {
    match link.rsplit_once("%7E") {
        Some((before, check)) if !link.contains('~') => format!("{before}~{check}"),
        _ => link.to_owned(),
    }
}

/// Prints a warning if the `release` that made a link is not this one.
pub(super) fn warn_of_other_release(release: &str) {
    let this_release = env!("CARGO_PKG_VERSION");
    if release != this_release {
        eprintln!(
            "warning: this link was made with Kafka Lab {:.20}, and {this_release} is replaying it. Details and timings may \
             differ.",
            release.escape_debug().to_string()
        );
    }
}
