//! Reads from a binary's headers where it can run, and names that platform as Rust, Python and container images do.

use std::env::consts;

use anyhow::{Context, Result, bail, ensure};
use object::{
    Architecture, File, Object, elf, macho,
    read::{
        elf::{Dyn, ElfFile64, ProgramHeader},
        macho::{LoadCommandVariant, MachOFile64},
    },
};

/// The oldest glibc that has a manylinux tag for both processors.
const OLDEST_GLIBC: u32 = 17;
/// The prefixes of the libraries that a Rust program links and that every manylinux system has.
const SYSTEM_LIBRARIES: [&str; 8] =
    ["ld-linux-", "libc.so.6", "libdl.so", "libgcc_s.so", "libm.so", "libpthread.so", "librt.so", "libutil.so"];

#[derive(Clone, Copy, Debug)]
pub(crate) struct Platform {
    pub(crate) processor: Processor,
    pub(crate) system: System,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Processor {
    X86_64,
    Aarch64,
}

/// The operating system and C library that a binary requires.
#[derive(Clone, Copy, Debug)]
pub(crate) enum System {
    /// Any Linux, because musl is linked statically.
    StaticMusl,
    /// Any Linux, because glibc is linked statically.
    StaticGlibc,
    /// Linux with glibc 2.`minor` or newer.
    Glibc { minor: u32 },
    /// This version of macOS or a newer one.
    MacOs { major: u32, minor: u32 },
}

impl Platform {
    pub(crate) fn of(binary: &[u8]) -> Result<Self> {
        let file = File::parse(binary).context("it is not an executable for Linux or macOS")?;
        let processor = match file.architecture() {
            Architecture::X86_64 => Processor::X86_64,
            Architecture::Aarch64 => Processor::Aarch64,
            other => bail!("it is for {other:?}, and only x86-64 and AArch64 are supported"),
        };
        let system = match &file {
            File::Elf64(file) => linux(file)?,
            File::MachO64(file) => macos(file)?,
            _ => bail!("it is not a 64-bit executable"),
        };
        Ok(Self { processor, system })
    }

    pub(crate) fn is_linux(self) -> bool {
        !matches!(self.system, System::MacOs { .. })
    }

    /// Returns whether xtask is running on the same processor and operating system.
    pub(crate) fn is_host(self) -> bool {
        self.processor.name() == consts::ARCH && self.is_linux() == cfg!(target_os = "linux")
    }

    /// Returns Rust's target triple, which names the archive.
    pub(crate) fn triple(self) -> String {
        let system = match self.system {
            System::StaticMusl => "unknown-linux-musl",
            System::StaticGlibc | System::Glibc { .. } => "unknown-linux-gnu",
            System::MacOs { .. } => "apple-darwin",
        };
        format!("{}-{system}", self.processor.name())
    }

    /// Returns a wheel's platform tags (PEP 600, PEP 656), in sorted order.
    pub(crate) fn wheel_tags(self) -> Vec<String> {
        let systems = match self.system {
            System::StaticMusl | System::StaticGlibc => {
                vec![format!("manylinux_2_{OLDEST_GLIBC}"), "musllinux_1_1".into()]
            }
            System::Glibc { minor } => vec![format!("manylinux_2_{}", minor.max(OLDEST_GLIBC))],
            // From macOS 11, installers match only major versions, so a later minor version rounds up.
            System::MacOs { major: major @ 11.., minor: 1.. } => vec![format!("macosx_{}_0", major + 1)],
            System::MacOs { major, minor } => vec![format!("macosx_{major}_{minor}")],
        };
        let processor = match (self.system, self.processor) {
            (System::MacOs { .. }, Processor::Aarch64) => "arm64",
            (_, processor) => processor.name(),
        };
        systems.iter().map(|system| format!("{system}_{processor}")).collect()
    }

    /// Returns the value of `TARGETARCH` in a Containerfile.
    pub(crate) fn image_architecture(self) -> &'static str {
        match self.processor {
            Processor::X86_64 => "amd64",
            Processor::Aarch64 => "arm64",
        }
    }
}

impl Processor {
    fn name(self) -> &'static str {
        match self {
            Self::X86_64 => "x86_64",
            Self::Aarch64 => "aarch64",
        }
    }
}

fn linux(file: &ElfFile64) -> Result<System> {
    let has_loader = file.elf_program_headers().iter().any(|header| header.p_type(file.endian()) == elf::PT_INTERP);
    if !has_loader {
        // glibc's start-up code adds this note, and musl's does not.
        let has_glibc = file.section_by_name(".note.ABI-tag").is_some();
        return Ok(if has_glibc { System::StaticGlibc } else { System::StaticMusl });
    }

    for library in needed_libraries(file)? {
        let is_everywhere = SYSTEM_LIBRARIES.iter().any(|prefix| library.starts_with(prefix));
        ensure!(is_everywhere, "it needs {library}, which a user may not have. Link that library statically.");
    }
    let minor = glibc_floor(&needed_versions(file)?).context("it is linked dynamically, but not with glibc")?;
    Ok(System::Glibc { minor })
}

fn needed_libraries<'a>(file: &ElfFile64<'a>) -> Result<Vec<&'a str>> {
    let endian = file.endian();
    let sections = file.elf_section_table();
    let (entries, index) = sections.dynamic(endian, file.data())?.context("it has no dynamic section")?;
    let strings = sections.strings(endian, file.data(), index)?;

    let needed = entries.iter().filter(|entry| entry.tag(endian) == elf::DT_NEEDED);
    needed.map(|entry| Ok(str::from_utf8(entry.string(endian, strings)?)?)).collect()
}

/// Returns the symbol versions that the loader requires, such as `GLIBC_2.34`.
fn needed_versions<'a>(file: &ElfFile64<'a>) -> Result<Vec<&'a str>> {
    let endian = file.endian();
    let sections = file.elf_section_table();
    let (mut libraries, index) = sections.gnu_verneed(endian, file.data())?.context("it has no symbol versions")?;
    let strings = sections.strings(endian, file.data(), index)?;

    let mut names = Vec::new();
    while let Some((_, mut versions)) = libraries.next()? {
        while let Some(version) = versions.next()? {
            names.push(str::from_utf8(version.name(endian, strings)?)?);
        }
    }
    Ok(names)
}

/// Returns the minor version of the oldest glibc that has all these symbol versions.
fn glibc_floor(versions: &[&str]) -> Option<u32> {
    let minor = |version| match version {
        "GLIBC_ABI_DT_RELR" => Some(36),
        _ => version.strip_prefix("GLIBC_2.")?.split('.').next()?.parse().ok(),
    };
    versions.iter().copied().filter_map(minor).max()
}

fn macos(file: &MachOFile64) -> Result<System> {
    let endian = file.endian();
    let mut commands = file.macho_load_commands()?;
    while let Some(command) = commands.next()? {
        let version = match command.variant()? {
            LoadCommandVariant::BuildVersion(build, _) if build.platform.get(endian) == macho::PLATFORM_MACOS => {
                build.minos.get(endian)
            }
            LoadCommandVariant::VersionMin(minimum) if command.cmd() == macho::LC_VERSION_MIN_MACOSX => {
                minimum.version.get(endian)
            }
            _ => continue,
        };
        return Ok(System::MacOs { major: version.major().into(), minor: version.minor().into() });
    }
    bail!("it names no minimum version of macOS")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_running_program_is_for_the_host() {
        let program = std::fs::read(std::env::current_exe().unwrap()).unwrap();

        assert!(Platform::of(&program).unwrap().is_host());
        assert!(Platform::of(&program[..100]).is_err());
    }

    #[test]
    fn a_dynamic_binary_is_tagged_with_its_newest_glibc_version() {
        let minor = glibc_floor(&["GLIBC_2.2.5", "GLIBC_2.34", "GLIBC_2.9", "GCC_4.2.0"]).unwrap();
        let platform = Platform { processor: Processor::Aarch64, system: System::Glibc { minor } };

        assert_eq!(platform.wheel_tags(), ["manylinux_2_34_aarch64"]);
    }

    #[test]
    fn a_macos_binary_is_tagged_with_its_minimum_version() {
        for (version, tag) in [(0x0b_00_00, "macosx_11_0_arm64"), (0x0d_03_00, "macosx_14_0_arm64")] {
            let header = [macho::MH_MAGIC_64, macho::CPU_TYPE_ARM64.0, 0, macho::MH_EXECUTE.0, 1, 24, 0, 0];
            let command = [macho::LC_BUILD_VERSION.0, 24, macho::PLATFORM_MACOS.0, version, 0, 0];
            let binary = Vec::from_iter(header.into_iter().chain(command).flat_map(u32::to_le_bytes));

            let platform = Platform::of(&binary).unwrap();
            assert_eq!(platform.wheel_tags(), [tag]);
            assert_eq!(platform.triple(), "aarch64-apple-darwin");
        }
    }
}
