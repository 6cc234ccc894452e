//! Builds the page into `target/page`. `web/index.html` lists its assets in Trunk's syntax. Trunk is optional, because it
//! takes longer to compile than the rest of a first build, and its hook runs this code too.

mod challenges;
mod embed;
mod lessons;
pub mod server;
mod stamp;
mod trunk;

use std::{
    fs,
    path::{Path, PathBuf},
    time::Instant,
};

use anyhow::{Context, Result, bail, ensure};
use flate2::Compression;
use sha2::{Digest, Sha256};
use xshell::{Shell, cmd};

use crate::{
    gzip,
    module::{self, Kind, Module, committed},
    sources,
    tools::{self, print_status},
};

/// The purpose of a page, which decides where its WASM module comes from.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Profile {
    /// For use and for tests: the committed module if it matches the sources, or else an optimized one.
    Soonest,
    /// For development: the module of `Soonest` if that needs no compiler, or else as `DevCompiled`.
    Dev,
    /// Always the development module, which is quick to compile again after an edit.
    DevCompiled,
    /// For distribution: the committed module if it matches the sources, or else one that is compiled like it.
    Dist,
}

/// The size limit of a distributed module with Brotli. `module::committed` has the limit with gzip.
const MAX_DIST_BYTES: u64 = 4_600_000;
/// The corresponding limit for the uncompressed module of `Soonest`, which the tests check.
const MAX_QUICK_BYTES: u64 = 25_300_000;

/// The name of [`compressed_directory`], which `native/build.rs` also has.
const COMPRESSED: &str = "compressed-page";

/// Returns the directory into which the page is built.
pub fn directory() -> PathBuf {
    crate::target().join("page")
}

/// Returns the directory that the binary embeds. It has each file of the page once: with gzip, if it has such a copy.
pub fn compressed_directory() -> PathBuf {
    crate::target().join(COMPRESSED)
}

/// Builds the page into [`directory`], unless the page there is up to date.
pub fn build(sh: &Shell, profile: Profile) -> Result<()> {
    build_in(sh, profile, &crate::target())
}

/// Runs `cargo xtask page`, which builds the web page. Its options are for Trunk and for the build script of the native
/// package, whose debug build takes the page only `--if-committed`.
pub fn page(args: &[String]) -> Result<()> {
    let sh = tools::shell()?;
    match Vec::from_iter(args.iter().map(String::as_str))[..] {
        [] => build(&sh, Profile::DevCompiled),
        ["--trunk"] => trunk::stage(&sh),
        ["--target-dir", _, "--if-committed"] if !is_committed()? => Ok(()),
        ["--target-dir", target] | ["--target-dir", target, "--if-committed"] => {
            build_in(&sh, Profile::Soonest, &std::path::absolute(target)?)
        }
        _ => bail!("page takes only --trunk, or --target-dir DIR [--if-committed]"),
    }
}

/// Whether the committed module matches the sources.
fn is_committed() -> Result<bool> {
    Ok(committed::verify(&committed::directory(), &sources::code_hash(&crate::root())?).is_ok())
}

fn build_in(sh: &Shell, profile: Profile, target: &Path) -> Result<()> {
    let _lock = lock(target)?;
    build_locked(sh, profile, target)
}

fn lock(target: &Path) -> Result<fs::File> {
    stamp::lock(target).with_context(|| format!("cannot write to {}", target.display()))
}

fn build_locked(sh: &Shell, profile: Profile, target: &Path) -> Result<()> {
    let begun = Instant::now();
    let code = sources::code_hash(&crate::root())?;
    let kind = choose_module(profile, &code, target);
    let stamp = format!("{} {} brotli={}", stamp::hashes(&code)?, kind.name(), profile == Profile::Dist);
    if stamp::read(target) == stamp && target.join(COMPRESSED).is_dir() {
        print_status("the page is up to date");
        return Ok(());
    }

    let module = Module::read(&module::provide(sh, kind, target, &code)?, kind)?;
    if kind != Kind::Committed && sources::code_hash(&crate::root())? != code {
        print_status("the sources were edited during the build");
        return build_locked(sh, profile, target);
    }

    // A running server reads the directory and browsers cache its files indefinitely, so no file appears until all are
    // complete.
    let new = target.join("page.new");
    if let Err(error) = make(sh, &new, &module).and_then(|()| compress(sh, &new, &module, profile)) {
        sh.remove_path(new)?;
        return Err(error.context(format!("cannot assemble the page in {}", target.display())));
    }

    sh.remove_path(target.join(stamp::FILE))?;
    copy_compressed(sh, &new, &target.join("compressed-page.new"))?;
    for name in ["page", COMPRESSED] {
        sh.remove_path(target.join(name))?;
        fs::rename(target.join(format!("{name}.new")), target.join(name))?;
    }
    if profile == Profile::Dist {
        check_size(profile)?;
    }
    stamp::write(target, &stamp)?;
    print_status(&format!("built the page in {:.0} s", begun.elapsed().as_secs_f64()));
    Ok(())
}

/// Returns the kind of module for a page whose code has the hash `code`, and tells the user why.
fn choose_module(profile: Profile, code: &str, target: &Path) -> Kind {
    if profile == Profile::DevCompiled {
        return Kind::Dev;
    }

    match committed::verify(&committed::directory(), code) {
        Ok(manifest) => {
            let version = manifest.version;
            print_status(&format!("using the committed module of release {version}, which matches the sources"));
            Kind::Committed
        }
        Err(reason) => {
            print_status(&format!("the page is built from source: {reason:#}"));
            match profile {
                Profile::Dist => Kind::Small,
                Profile::Soonest => Kind::Quick,
                Profile::Dev if module::is_compiled(Kind::Quick, target, code) => Kind::Quick,
                Profile::Dev | Profile::DevCompiled => Kind::Dev,
            }
        }
    }
}

/// Brings the page up to date for a reload. A current page of another profile stays, because tests may be using it.
fn refresh(sh: &Shell, profile: Profile) -> Result<()> {
    let hashes = stamp::hashes(&sources::code_hash(&crate::root())?)?;
    if stamp::read(&crate::target()).starts_with(&hashes) { Ok(()) } else { build(sh, profile) }
}

/// Checks that the WASM module of the page, which was built with `profile`, is within its size limit.
pub fn check_size(profile: Profile) -> Result<()> {
    let is_dist = profile == Profile::Dist;
    let (ending, limit) = if is_dist { (".wasm.br", MAX_DIST_BYTES) } else { (".wasm", MAX_QUICK_BYTES) };
    let mut files = fs::read_dir(directory())?.flatten();
    let module = files.find(|file| file.file_name().to_string_lossy().ends_with(ending));
    let bytes = module.context("the page has no WASM module")?.metadata()?.len();
    println!("the WASM module has {bytes} bytes, of at most {limit}");
    ensure!(bytes <= limit, "the WASM module is over its limit: check what was added to the page");
    Ok(())
}

/// Writes the page to `folder`, with the compiled `program`.
/// Each asset that `index.html` names in a `<link data-trunk>` element
/// is inlined, or written under a content-hashed name. URLs are relative, so that the page works under any path of a static host.
fn make(sh: &Shell, folder: &Path, program: &Module) -> Result<()> {
    let web = crate::root().join("web");
    let source = read(&web.join("index.html"))?;
    sh.remove_path(folder)?;
    sh.create_dir(folder)?;
    let add = |path: &Path, content: Vec<u8>| -> Result<String> {
        let name = hashed_name(path, &content)?;
        fs::write(folder.join(&name), content)?;
        Ok(name)
    };
    let (mut page, mut styles) = (String::new(), Vec::new());
    let mut program_files = None;
    let mut rest = source.as_str();
    while let Some(at) = rest.find("<link ") {
        let (before, link) = rest.split_at(at);
        let (link, after) = link.split_at(link.find('>').context("unterminated <link> in index.html")? + 1);
        page.push_str(before);
        rest = after;
        if !link.contains(" data-trunk") {
            page.push_str(link);
            continue;
        }
        let (rel, value) = (attribute(link, "rel")?, |name| attribute(link, name));
        match rel {
            "css" => styles.extend(read(&web.join(value("href")?))?.into_bytes()),
            "icon" => {
                let path = web.join(value("href")?);
                let name = add(&path, sh.read_binary_file(&path)?)?;
                page.push_str(&format!(r#"<link rel="icon" type="image/svg+xml" href="./{name}">"#));
            }
            "inline" => page.push_str(&read(&web.join(value("href")?))?),
            // These files are requested by their original names.
            "copy-file" => sh.copy_file(web.join(value("href")?), folder)?,
            // This link is the last one. The styles before it become one file, which saves round trips.
            "rust" => {
                let bytes = program.wasm.len() as u64;
                let styles = add(Path::new("page.css"), std::mem::take(&mut styles))?;
                let script = add(Path::new(module::BINDINGS), program.bindings.clone().into())?;
                let module = add(Path::new("lab-web_bg.wasm"), program.wasm.clone())?;
                page.push_str(&format!(
                    r#"<link rel="stylesheet" href="./{styles}"><script type="module">
      import init from "./{script}";
      init({{ module_or_path: download("./{module}", {bytes}) }}).catch(downloadFailed);
    </script>"#
                ));
                program_files = Some(embed::Program { styles, script, module, bytes });
            }
            other => bail!("index.html has a link that xtask/page does not support: rel=\"{other}\""),
        }
    }
    page.push_str(rest);
    ensure!(styles.is_empty(), "index.html must list its styles before its program");
    let files = lessons::write(folder)?;
    embed::write(folder, &page, &program_files.context("index.html does not name its program")?, &files)?;
    let (begin, end) = page.rsplit_once("</body>").context("index.html has no </body>")?;
    fs::write(folder.join("index.html"), format!("{begin}{files}</body>{end}"))?;
    Ok(())
}

/// Reads a text file of the checkout, without a byte order mark and with Unix line ends.
pub fn read(path: &Path) -> Result<String> {
    lab_catalog::files::read_text(path).with_context(|| path.display().to_string())
}

/// Returns an HTML element with this `id`, from which the page reads `value`.
fn json_element(id: &str, value: &impl serde::Serialize) -> Result<String> {
    let json = serde_json::to_string(value)?.replace('<', "\\u003c");
    Ok(format!(r#"<script type="application/json" id="{id}">{json}</script>"#))
}

fn attribute<'a>(tag: &'a str, name: &str) -> Result<&'a str> {
    let value = tag.split_once(&format!(" {name}=\"")).and_then(|(_, rest)| rest.split_once('"'));
    value.map(|(value, _)| value).with_context(|| format!("index.html: {tag} has no {name}"))
}

/// Returns a content-hashed file name, such as `base-HASH.css` for `base.css`, so that browsers can cache it
/// indefinitely.
fn hashed_name(path: &Path, content: &[u8]) -> Result<String> {
    let name = path.file_name().and_then(|name| name.to_str()).context("a file without a name")?;
    let (stem, ending) = name.rsplit_once('.').with_context(|| format!("{name} has no extension"))?;
    Ok(format!("{stem}-{}.{ending}", sources::hex(&Sha256::digest(content)[..8])))
}

/// Writes a gzip copy of each WASM, JS, CSS, JSON and text file, for a server to send, and for `Dist` also a Brotli copy.
/// A page whose module is not compressed gets none.
fn compress(sh: &Shell, directory: &Path, module: &Module, profile: Profile) -> Result<()> {
    let Some(compressed_module) = &module.compressed else { return Ok(()) };
    let mut files = Vec::new();
    for path in sh.read_dir(directory)? {
        let extension = path.extension().and_then(|it| it.to_str()).unwrap_or_default();
        let compressed = match extension {
            "wasm" => compressed_module,
            "js" | "css" | "json" | "txt" => &gzip::compress(&sh.read_binary_file(&path)?, Compression::default())?,
            _ => continue,
        };
        sh.write_file(path.with_extension(format!("{extension}.gz")), compressed)?;
        files.push(path);
    }

    if profile == Profile::Dist {
        print_status("compressing the page with Brotli, which takes about a minute");
        // A release build may have locked the usual directory, and be waiting for this page.
        let target = crate::target().join("brotli");
        cmd!(sh, "cargo run --release --quiet --package xtask-brotli --target-dir {target} -- {files...}")
            .quiet()
            .run()?;
    }
    Ok(())
}

/// Copies the files of the page in `directory` to `output`, except Brotli copies and the originals of gzip copies.
fn copy_compressed(sh: &Shell, directory: &Path, output: &Path) -> Result<()> {
    sh.remove_path(output)?;
    sh.create_dir(output)?;

    for path in sh.read_dir(directory)? {
        let extension = path.extension().and_then(|it| it.to_str()).unwrap_or_default();
        if extension != "br" && !path.with_extension(format!("{extension}.gz")).exists() {
            sh.copy_file(path, output)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_development_gets_the_development_module_and_only_without_a_current_optimized_one() {
        let target = tempfile::tempdir().unwrap();
        let choices = |code| {
            let profiles = [Profile::Soonest, Profile::Dev, Profile::DevCompiled, Profile::Dist];
            profiles.map(|profile| choose_module(profile, code, target.path()).name())
        };
        for kind in [Kind::Quick, Kind::Dev] {
            let stamp = module::directory(kind, target.path()).join(module::STAMP);
            Shell::new().unwrap().write_file(stamp, "compiled").unwrap();
        }

        assert_eq!(choices("compiled"), ["wasm-quick", "wasm-quick", "wasm-dev", "wasm-dist"]);
        assert_eq!(choices("edited"), ["wasm-quick", "wasm-dev", "wasm-dev", "wasm-dist"]);
    }

    #[test]
    fn the_compressed_page_has_each_file_once() {
        let sh = Shell::new().unwrap();
        let target = tempfile::tempdir().unwrap();
        sh.change_dir(target.path());
        for file in ["page/index.html", "page/a.wasm", "page/a.wasm.gz", "page/a.wasm.br", "output/old.js.gz"] {
            sh.write_file(file, "").unwrap();
        }

        let output = target.path().join("output");
        copy_compressed(&sh, &target.path().join("page"), &output).unwrap();
        assert_eq!(sh.read_dir(&output).unwrap(), ["a.wasm.gz", "index.html"].map(|name| output.join(name)));
    }
}
