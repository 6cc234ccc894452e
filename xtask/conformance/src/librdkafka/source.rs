//! Obtains the test suite from the npm package `@confluentinc/kafka-javascript`, which contains librdkafka's full
//! source including tests. It is fetched and built once, under `target/librdkafka`.

use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use anyhow::{Context, Result, bail};
use xshell::{Shell, cmd};
use xtask::{
    peer,
    tools::{print_status, which},
};

use super::suite::Suite;

/// The npm package from which librdkafka's test suite is taken. It bundles the full source of librdkafka 2.15.1.
const PACKAGE: &str = "@confluentinc/kafka-javascript@1.10.1";

/// Returns librdkafka's test suite, first downloading and building it under `target/librdkafka` if necessary.
pub(super) fn prepare() -> Result<Suite> {
    let place = xtask::target().join("librdkafka");
    let source = place.join("package/deps/librdkafka");
    fs::create_dir_all(&place)?;
    let sh = Shell::new()?;
    if !source.join("tests/test.c").exists() {
        if which("npm").is_none() {
            bail!("fetching librdkafka's source needs npm, which is not installed (Debian: apt-get install npm)");
        }
        print_status(&format!("fetching {PACKAGE}"));
        let _in = sh.push_dir(&place);
        let archive = cmd!(sh, "npm pack --silent {PACKAGE}").quiet().read()?;
        cmd!(sh, "tar xzf {archive}").quiet().run()?;
    }
    if !source.join("tests/test-runner").exists() {
        if !Path::new("/usr/include/rapidjson/schema.h").exists() {
            print_status(
                "not found: RapidJSON (Debian: apt-get install rapidjson-dev). Tests that need it are skipped.",
            );
        }
        print_status("building librdkafka and its tests; this takes some minutes");
        let log = place.join("build.log");
        let configure = "./configure --disable-ssl --disable-curl --disable-gssapi --disable-zstd";
        let script = format!("({configure} && make libs && make -C tests build) >{} 2>&1", log.display());
        let _in = sh.push_dir(&source);
        let built = cmd!(sh, "sh -c {script}").quiet().run();
        built.with_context(|| format!("failed to build librdkafka; see {}", log.display()))?;
    }
    let kafka_path = kafka_path(&place)?;
    if let Some(path) = &kafka_path {
        // Compile now, so that it does not count against a test's timeout.
        let tests = source.join("tests");
        cmd!(sh, "make -s -C {tests} java").env("KAFKA_PATH", path).quiet().run()?;
    }
    Suite::read(&source.join("tests"), kafka_path)
}

/// Creates the Kafka installation directory that librdkafka's tests expect in `$KAFKA_PATH`, with scripts in `bin` and
/// jars in `libs`. Returns its path under `place`, or `None` if Kafka's jars are unavailable.
fn kafka_path(place: &Path) -> Result<Option<std::path::PathBuf>> {
    let Some(libs) = peer::jars()? else { return Ok(None) };
    let bin = place.join("kafka/bin");
    fs::create_dir_all(&bin)?;
    let jars = place.join("kafka/libs");
    // An existing link may lead to the jars of an earlier release.
    if jars.is_symlink() {
        fs::remove_file(&jars)?;
    }
    std::os::unix::fs::symlink(&libs, jars)?;
    for (name, class) in [
        ("kafka-topics", "org.apache.kafka.tools.TopicCommand"),
        ("kafka-configs", "org.apache.kafka.tools.ConfigCommand"),
        ("kafka-acls", "org.apache.kafka.tools.AclCommand"),
        // The caller passes the class as an argument.
        ("kafka-run-class", ""),
    ] {
        let script = bin.join(format!("{name}.sh"));
        let quiet = "-Dorg.slf4j.simpleLogger.defaultLogLevel=error";
        fs::write(
            &script,
            format!(
                "#!/bin/sh\nexec java -cp '{}/*'\"${{CLASSPATH:+:$CLASSPATH}}\" {quiet} {class} \"$@\"\n",
                libs.display()
            ),
        )?;
        fs::set_permissions(&script, fs::Permissions::from_mode(0o755))?;
    }
    Ok(Some(place.join("kafka")))
}
