//! Writes the Python wheel (PEP 427), from which pip and uvx install the binary. It contains no Python code.

use std::{
    fs::File,
    io::Write,
    path::{Path, PathBuf},
};

use anyhow::{Result, ensure};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use sha2::{Digest, Sha256};
use xshell::Shell;
use zip::{ZipWriter, write::SimpleFileOptions};

use super::{DESCRIPTION, VERSION, platform::Platform};
use crate::notices;

const LICENSE: &str = include_str!("../../../LICENSE");

/// The environment variable that renames the Python project, for a package index that rejects the default name. The
/// command is `kafka-lab` under any name.
const NAME_VARIABLE: &str = "KAFKA_LAB_WHEEL_NAME";
const DEFAULT_NAME: &str = "kafka-lab";

/// Writes the wheel into the directory `output`, and returns its path.
pub(crate) fn write(sh: &Shell, binary: &[u8], platform: Platform, output: &Path) -> Result<PathBuf> {
    ensure!(!VERSION.contains('-'), "a wheel cannot have the version {VERSION}. Use MAJOR.MINOR.PATCH.");
    let project = project_name(sh)?;
    let name = format!("{}-{VERSION}", file_stem(&project));

    let tags = platform.wheel_tags();
    let notices = notices::text(sh)?;
    let metadata = package_metadata(&project, &notices);
    let wheel = wheel_metadata(&tags);
    let files = [
        (format!("{name}.data/scripts/kafka-lab"), binary, 0o755),
        (format!("{name}.dist-info/licenses/LICENSE"), LICENSE.as_bytes(), 0o644),
        (format!("{name}.dist-info/licenses/{}", notices::FILE), notices.as_bytes(), 0o644),
        (format!("{name}.dist-info/METADATA"), metadata.as_bytes(), 0o644),
        (format!("{name}.dist-info/WHEEL"), wheel.as_bytes(), 0o644),
    ];

    let path = output.join(format!("{name}-py3-none-{}.whl", tags.join(".")));
    let mut zip = ZipWriter::new(File::create(&path)?);
    let mut record = String::new();
    for (file, bytes, mode) in files {
        zip.start_file(&file, SimpleFileOptions::default().unix_permissions(mode))?;
        zip.write_all(bytes)?;
        record += &format!("{file},sha256={},{}\n", URL_SAFE_NO_PAD.encode(Sha256::digest(bytes)), bytes.len());
    }

    let record_file = format!("{name}.dist-info/RECORD");
    zip.start_file(&record_file, SimpleFileOptions::default())?;
    writeln!(zip, "{record}{record_file},,")?;
    zip.finish()?;
    Ok(path)
}

fn project_name(sh: &Shell) -> Result<String> {
    let name = sh.var(NAME_VARIABLE).unwrap_or_default();
    if name.is_empty() {
        return Ok(DEFAULT_NAME.into());
    }

    let is_alphanumeric = |letter: char| letter.is_ascii_alphanumeric();
    let has_valid_letters = name.chars().all(|letter| is_alphanumeric(letter) || "-_.".contains(letter));
    ensure!(
        has_valid_letters && name.starts_with(is_alphanumeric) && name.ends_with(is_alphanumeric),
        "{NAME_VARIABLE} is {name:?}, which is not a Python project's name. Use letters and digits, joined by - _ or ."
    );
    Ok(name)
}

/// Returns a project's name in the normalized form that a wheel's file names require.
fn file_stem(project: &str) -> String {
    let words = project.split(['-', '_', '.']).filter(|word| !word.is_empty());
    Vec::from_iter(words).join("_").to_lowercase()
}

fn package_metadata(project: &str, notices: &str) -> String {
    let license = notices::license_expression(notices);
    let notices_file = notices::FILE;
    let source = match std::env::var("KAFKA_LAB_REPOSITORY") {
        Ok(url) if !url.is_empty() => format!("Project-URL: Source, {url}\n"),
        _ => String::new(),
    };
    format!(
        "Metadata-Version: 2.4\n\
         Name: {project}\n\
         Version: {VERSION}\n\
         Summary: A Kafka-compatible cluster, simulator and course in one binary\n\
         License-Expression: {license}\n\
         License-File: LICENSE\n\
         License-File: {notices_file}\n\
         {source}\
         Description-Content-Type: text/markdown\n\
         \n\
         {DESCRIPTION}"
    )
}

fn wheel_metadata(tags: &[String]) -> String {
    let tags = String::from_iter(tags.iter().map(|tag| format!("Tag: py3-none-{tag}\n")));
    format!("Wheel-Version: 1.0\nGenerator: xtask ({VERSION})\nRoot-Is-Purelib: false\n{tags}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dist::platform::{Processor, System};

    const PLATFORM: Platform = Platform { processor: Processor::X86_64, system: System::StaticMusl };

    fn read(wheel: &Path, file: &str) -> String {
        let mut zip = zip::ZipArchive::new(File::open(wheel).unwrap()).unwrap();
        std::io::read_to_string(zip.by_name(file).unwrap()).unwrap()
    }

    #[test]
    fn a_wheel_declares_and_contains_the_third_party_licences() {
        let output = tempfile::tempdir().unwrap();
        let wheel = write(&crate::tools::shell().unwrap(), b"abc", PLATFORM, output.path()).unwrap();

        let metadata = read(&wheel, &format!("kafka_lab-{VERSION}.dist-info/METADATA"));
        assert!(metadata.contains("License-Expression: Apache-2.0 AND BSD-2-Clause AND "), "{metadata}");
        assert!(metadata.contains("License-File: LICENSES.txt\n"));

        let notices = read(&wheel, &format!("kafka_lab-{VERSION}.dist-info/licenses/LICENSES.txt"));
        assert!(notices.contains("@codemirror/view") && notices.contains("Crate: ring "));
    }

    #[test]
    fn a_variable_renames_the_project_but_not_the_command() {
        let sh = crate::tools::shell().unwrap();
        let output = tempfile::tempdir().unwrap();
        sh.set_var(NAME_VARIABLE, "My.-Lab");
        let wheel = write(&sh, b"abc", PLATFORM, output.path()).unwrap();

        assert!(read(&wheel, &format!("my_lab-{VERSION}.dist-info/METADATA")).contains("\nName: My.-Lab\n"));
        assert_eq!(read(&wheel, &format!("my_lab-{VERSION}.data/scripts/kafka-lab")), "abc");

        for name in ["my lab", "-lab", "lab.", "a/b"] {
            sh.set_var(NAME_VARIABLE, name);
            assert!(project_name(&sh).unwrap_err().to_string().contains(NAME_VARIABLE), "{name}");
        }
    }

    #[test]
    fn a_wheel_records_every_file_and_has_an_executable() {
        let output = tempfile::tempdir().unwrap();
        let name = format!("kafka_lab-{VERSION}");

        let path = write(&crate::tools::shell().unwrap(), b"abc", PLATFORM, output.path()).unwrap();
        assert!(path.ends_with(format!("{name}-py3-none-manylinux_2_17_x86_64.musllinux_1_1_x86_64.whl")));

        let mut zip = zip::ZipArchive::new(File::open(path).unwrap()).unwrap();
        let program = format!("{name}.data/scripts/kafka-lab");
        assert_eq!(zip.by_name(&program).unwrap().unix_mode(), Some(0o100_755));

        let record = std::io::read_to_string(zip.by_name(&format!("{name}.dist-info/RECORD")).unwrap()).unwrap();
        assert!(record.contains(&format!("{program},sha256=ungWv48Bz-pBQUDeXa4iI7ADYaOWF3qctBD_YfIAFa0,3\n")));
        assert!(record.lines().map(|line| line.split(',').next().unwrap()).eq(zip.file_names().map(Result::unwrap)));
    }
}
