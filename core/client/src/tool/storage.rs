//! The entry for `kafka-storage`. The tool works on files and has no client, so the native program implements it. The
//! page's console only recognizes its name.

use super::{Run, Spec};

pub(super) const STORAGE: Spec = Spec {
    name: "kafka-storage",
    about: "Format and inspect a data directory, and generate cluster ids",
    usage: "(random-uuid | info | format) [OPTIONS]",
    flags: "",
    run: Run::OnFiles,
    format_error: |error, _| error.text.clone(),
};
