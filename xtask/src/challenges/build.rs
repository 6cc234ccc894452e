//! Installs the client libraries, and compiles Java and Go programs into `target/challenges`, named by their content.

use std::{
    fs::{self, File},
    hash::{DefaultHasher, Hash, Hasher},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

use super::{
    place,
    programs::{Language, Program},
};
use crate::{
    install, peer, snippets,
    tools::{self, print_status},
};

/// JVM options that minimize the CPU time of a short run.
pub(crate) const QUICK_JVM: [&str; 3] = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"];
/// The JVM option that keeps the client's INFO lines out of a report.
pub(super) const QUIET_LOG: &str = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn";

/// The starts of the names of the jars that a Java program may use: kafka-clients, its codecs and a logger.
const CLIENT_JARS: [&str; 5] = ["kafka-clients-", "slf4j-", "lz4-java-", "snappy-java-", "zstd-jni-"];

pub(super) struct Builder<'a> {
    sh: Shell,
    binary: &'a Path,
    /// Keeps concurrent runs of xtask from installing or compiling the same thing.
    _lock: File,
}

impl<'a> Builder<'a> {
    pub(super) fn new(binary: &'a Path) -> Result<Self> {
        fs::create_dir_all(place().join("built"))?;
        let lock = File::create(place().join("lock"))?;
        lock.lock()?;
        Ok(Self { sh: tools::shell()?, binary, _lock: lock })
    }

    /// Prepares `program`, and returns the command that runs it.
    pub(super) fn command(&self, program: &Program) -> Result<Vec<String>> {
        let (source, challenge) = (&program.source, program.challenge.as_str());
        Ok(match program.language {
            Language::Python => vec![text(&python(challenge)?), text(source)],
            Language::Node => {
                let modules = install::npm_project("kafkajs", &crate::root().join("xtask/challenges"))?;
                vec!["env".into(), format!("NODE_PATH={}", text(&modules)), "node".into(), text(source)]
            }
            Language::Go => vec![text(&self.go(source, &go_module(challenge))?)],
            Language::Java => self.java(program)?,
        })
    }

    fn go(&self, source: &Path, module: &Path) -> Result<PathBuf> {
        let sh = &self.sh;
        cached(source, &fs::read_to_string(module.join("go.sum"))?, "bin", |output| {
            let _in = sh.push_dir(module);
            Ok(cmd!(sh, "go build -ldflags=-w -o {output} {source}").quiet().run()?)
        })
    }

    fn java(&self, program: &Program) -> Result<Vec<String>> {
        let (sh, jars) = (&self.sh, client_jars()?);
        let warm_up = crate::root().join("xtask/challenges/WarmUp.java");
        // The archive applies to any class path that starts with the one from which it was made.
        let shared = format!("{jars}:{}", text(&self.jar(&warm_up, &jars)?));
        let archive = cached(&warm_up, &shared, "jsa", |output| {
            let (binary, dump) = (self.binary, format!("-XX:ArchiveClassesAtExit={}", text(output)));
            let run =
                cmd!(sh, "{binary} dev --port 0 --topic warm-up -- java {QUICK_JVM...} {dump} -cp {shared} WarmUp");
            Ok(run.quiet().ignore_stdout().ignore_stderr().run()?)
        })?;
        let mut command: Vec<String> = ["java"].into_iter().chain(QUICK_JVM).map(String::from).collect();
        command.push(format!("-XX:SharedArchiveFile={}", text(&archive)));
        command.push(QUIET_LOG.into());
        let mut class_path = shared;
        if program.needs_spring {
            class_path += &format!(":{}/*", text(&snippets::jars()?.context("Spring Kafka needs a JDK and Maven")?));
        }
        if let Some(jars) = own_jars(&program.challenge)? {
            class_path += &format!(":{jars}");
        }
        let program = self.jar(&program.source, &class_path)?;
        command.extend(["-cp".into(), format!("{class_path}:{}", text(&program)), "Main".into()]);
        Ok(command)
    }

    fn jar(&self, source: &Path, jars: &str) -> Result<PathBuf> {
        cached(source, jars, "jar", |output| {
            let (sh, quick) = (&self.sh, QUICK_JVM.map(|option| format!("-J{option}")));
            let classes = tempfile::tempdir()?;
            let classes = classes.path();
            cmd!(sh, "javac {quick...} -encoding UTF-8 -proc:none -cp {jars} -d {classes} {source}").quiet().run()?;
            Ok(cmd!(sh, "jar --create --file {output} -C {classes} .").quiet().run()?)
        })
    }
}

/// Returns the directory of a challenge's own project files in `language`, which it has if it needs further libraries.
fn own_project(challenge: &str, language: Language) -> Option<PathBuf> {
    Some(crate::root().join("lessons/challenges").join(challenge).join(language.name())).filter(|it| it.is_dir())
}

/// Installs the Python libraries of `challenge` if necessary, and returns the interpreter that has them.
fn python(challenge: &str) -> Result<PathBuf> {
    let Some(project) = own_project(challenge, Language::Python) else { return install::python_environment() };
    let name = format!("{challenge}-venv");
    install::virtual_environment(&name, &name, &project.join("requirements.txt"))
}

/// Returns the directory of the Go module that has the libraries of `challenge`.
pub(crate) fn go_module(challenge: &str) -> PathBuf {
    own_project(challenge, Language::Go).unwrap_or_else(|| install::sources().join("go"))
}

/// Returns the class path of the libraries in a challenge's own `pom.xml`, other than those of [`client_jars`].
pub(crate) fn own_jars(challenge: &str) -> Result<Option<String>> {
    let Some(project) = own_project(challenge, Language::Java) else { return Ok(None) };
    let pom = fs::read_to_string(project.join("pom.xml"))?;
    let dependencies = pom.split("<dependency>").skip(1).map(|dependency| {
        let element = |name| Some(dependency.split_once(&format!("<{name}>"))?.1.split_once('<')?.0);
        ["groupId", "artifactId", "version"].map(|name| element(name).unwrap_or_default())
    });
    let is_client = |name: &str| CLIENT_JARS.iter().any(|start| format!("{name}-").starts_with(start));
    let artifacts: Vec<_> = dependencies.filter(|[_, name, _]| !is_client(name)).collect();
    let libs = peer::fetch_artifacts(&format!("target/peer/{challenge}/libs"), &artifacts)?;
    Ok(Some(class_path(&libs.context("Java programs need a JDK and Maven")?, false)?))
}

/// Returns the class path of a Java program.
pub(crate) fn client_jars() -> Result<String> {
    class_path(&peer::jars()?.context("Java programs need a JDK and Maven")?, true)
}

/// Joins the jars in `libs` that are, or are not, among [`CLIENT_JARS`].
fn class_path(libs: &Path, are_client_jars: bool) -> Result<String> {
    let names = fs::read_dir(libs)?.map(|entry| Ok(entry?.file_name().display().to_string()));
    let mut names = names.collect::<Result<Vec<_>>>()?;
    names.retain(|it| it.ends_with(".jar") && CLIENT_JARS.iter().any(|start| it.starts_with(start)) == are_client_jars);
    names.sort();
    Ok(names.iter().map(|name| text(&libs.join(name))).collect::<Vec<_>>().join(":"))
}

/// Returns the file that `build` makes from `source`. It is built again only if the source or `dependencies` change.
fn cached(source: &Path, dependencies: &str, ending: &str, build: impl FnOnce(&Path) -> Result<()>) -> Result<PathBuf> {
    let mut hasher = DefaultHasher::new();
    (fs::read(source)?, dependencies).hash(&mut hasher);
    let output = place().join(format!("built/{:016x}.{ending}", hasher.finish()));
    if !output.exists() {
        print_status(&format!("building {}", text(source.strip_prefix(crate::root()).unwrap_or(source))));
        let partial = output.with_extension(format!("partial.{ending}"));
        build(&partial)?;
        fs::rename(partial, &output)?;
    }
    Ok(output)
}

fn text(path: &Path) -> String {
    path.display().to_string()
}
