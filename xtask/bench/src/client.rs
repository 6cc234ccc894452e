//! The C clients in `xtask/bench`, compiled against Debian's librdkafka.

use std::path::PathBuf;

use anyhow::Result;
use xshell::{Shell, cmd};

/// Compiles the librdkafka client `xtask/bench/{name}.c` and returns the executable's path. If compilation fails,
/// prints a hint to install librdkafka and returns `None`.
pub(crate) fn compiled(name: &str) -> Result<Option<PathBuf>> {
    let source = xtask::root().join(format!("xtask/bench/{name}.c"));
    let output = xtask::target().join(format!("bench-{name}"));
    let sh = Shell::new()?;
    let compiled = cmd!(sh, "cc -O2 -o {output} {source} -lrdkafka -lpthread").quiet().ignore_stderr().run();
    if compiled.is_err() {
        // Among the figures, so that a recorded result names the skip.
        println!("no librdkafka to compile {name}.c against (Debian: apt-get install librdkafka-dev): skipped");
        return Ok(None);
    }
    Ok(Some(output))
}
