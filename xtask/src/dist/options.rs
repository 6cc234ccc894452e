//! The options of `cargo xtask dist`.

use std::path::PathBuf;

use anyhow::{Context, Result, bail, ensure};

/// A form in which the binary is distributed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Package {
    Archive,
    Wheel,
    Image,
}

#[derive(Debug, Default)]
pub(crate) struct Options {
    pub(crate) has_site: bool,
    pub(crate) packages: Vec<Package>,
    pub(crate) checks: bool,
    /// Whether a check may be left out if its tool is missing, because no option has named its package.
    pub(crate) skips_without_tool: bool,
    /// An existing binary to package instead of a new build.
    pub(crate) binary: Option<PathBuf>,
    /// The image in buildah's vfs storage that replaces the Containerfile's base in the check.
    pub(crate) base_image: Option<String>,
}

impl Options {
    pub(crate) fn parse(flags: &[&str]) -> Result<Self> {
        let mut options = Self::default();
        let mut flags = flags.iter().copied();
        while let Some(flag) = flags.next() {
            match flag {
                "--site" => options.has_site = true,
                "--archive" => options.packages.push(Package::Archive),
                "--wheel" => options.packages.push(Package::Wheel),
                "--image" => options.packages.push(Package::Image),
                "--check" => options.checks = true,
                "--binary" => options.binary = Some(flags.next().context("--binary needs a path")?.into()),
                "--base-image" => options.base_image = Some(flags.next().context("--base-image needs a name")?.into()),
                "--check-install" => bail!("--check-install takes no other option"),
                _ => bail!("dist has no option {flag}. `cargo xtask help` lists its options."),
            }
        }

        if !options.has_site && options.packages.is_empty() {
            options.packages = vec![Package::Archive, Package::Wheel, Package::Image];
            // The site is built from the sources, and `--binary` is for packaging without a build.
            options.has_site = options.binary.is_none();
            options.skips_without_tool = options.base_image.is_none();
        }

        let checks_image = options.checks && options.packages.contains(&Package::Image);
        ensure!(options.base_image.is_none() || checks_image, "--base-image needs --check and the image");
        ensure!(options.binary.is_none() || !options.packages.is_empty(), "the site does not use --binary");
        Ok(options)
    }
}

#[cfg(test)]
mod tests {
    use super::{Package::*, *};

    fn outputs(line: &str) -> Result<(bool, Vec<Package>)> {
        let options = Options::parse(&Vec::from_iter(line.split_whitespace()))?;
        Ok((options.has_site, options.packages))
    }

    #[test]
    fn flags_select_the_outputs() {
        assert_eq!(outputs("").unwrap(), (true, vec![Archive, Wheel, Image]));
        assert_eq!(outputs("--site").unwrap(), (true, vec![]));
        assert_eq!(outputs("--check --archive").unwrap(), (false, vec![Archive]));
        assert_eq!(outputs("--binary a").unwrap(), (false, vec![Archive, Wheel, Image]));
    }

    #[test]
    fn only_a_package_that_is_named_requires_its_tool() {
        let skips = |flags: &[&str]| Options::parse(flags).unwrap().skips_without_tool;

        assert!(skips(&["--check"]));
        assert!(!skips(&["--check", "--wheel"]) && !skips(&["--check", "--base-image", "a"]));
    }

    #[test]
    fn an_option_without_effect_is_rejected() {
        for line in ["--binary", "--site --binary a", "--base-image a", "--wheel --check --base-image a", "--npm"] {
            assert!(outputs(line).is_err(), "{line}");
        }
    }
}
