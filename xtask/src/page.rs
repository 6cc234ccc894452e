//! Builds the page into `target/page`, which the binary embeds. `web/index.html` lists its assets in Trunk's syntax.
//! Trunk itself is not used: it takes longer to compile than the rest of a first build, and cannot split a WASM module
//! into several files.

mod deferred;
mod first_load;
mod reach;
mod split;

use std::{
    hash::{DefaultHasher, Hash, Hasher},
    path::{Path, PathBuf},
    time::SystemTime,
};

use anyhow::{Context, Result, bail, ensure};
use wasm_bindgen_cli_support::Bindgen;
use xshell::{Shell, cmd};

use crate::{
    lab::Build,
    tools::{self, print_status},
};

/// The files and directories from which the web page is built, relative to the workspace root. The page is rebuilt if
/// any of them is newer than it.
const SOURCES: [&str; 9] =
    [".cargo", "Cargo.lock", "Cargo.toml", "Trunk.toml", "core", "lessons", "static", "web", "xtask/src/page"];

/// Builds the web page into `target/page`, unless the page there is already up to date with its sources.
pub fn build(sh: &Shell, build: Build) -> Result<()> {
    build_in(sh, build, &crate::root().join("target"))
}

/// Runs `cargo xtask page [--target-dir DIR]`, which builds the web page. The native package's build script passes
/// `--target-dir`.
pub fn page(args: &[String]) -> Result<()> {
    let sh = tools::shell()?;
    match args {
        [] => build(&sh, Build::Quick).and_then(|()| check_first_load()),
        [flag, target] if flag == "--target-dir" => build_in(&sh, Build::Quick, &std::path::absolute(target)?),
        _ => bail!("page takes only --target-dir DIR"),
    }
}

fn build_in(sh: &Shell, build: Build, target: &Path) -> Result<()> {
    let folder = target.join("page");
    let page = folder.join("index.html");
    // Marks the existing page as a `Dist` build. It is outside the page directory because that is replaced.
    let stamp = target.join("page.is-small");
    let begun = SystemTime::now();
    let built = std::fs::metadata(&page).and_then(|page| page.modified());
    if let Ok(built) = built
        && newest(&SOURCES.map(|source| crate::root().join(source)))? < built
        && (build != Build::Dist || stamp.exists())
    {
        print_status("the page is up to date");
        return Ok(());
    }
    deferred::check()?;
    tools::ensure_target(sh, tools::WASM)?;
    sh.remove_path(&stamp)?;
    match build {
        Build::Quick | Build::Checked => print_status("building the page (usually 3 minutes the first time, then one)"),
        Build::Dist => print_status("building the small page (usually 10 minutes)"),
    }
    // A running server reads the directory and browsers cache its files indefinitely, so publish no file until all are
    // complete.
    let new = folder.with_extension("new");
    make(sh, &new, build)?;
    compress(&new, build)?;
    // Use the start time, so that a source edited during the build counts as newer.
    std::fs::File::options().write(true).open(new.join("index.html"))?.set_modified(begun)?;
    sh.remove_path(&folder)?;
    std::fs::rename(new, &folder)?;
    if build == Build::Dist {
        first_load::check(&folder, build)?;
        sh.write_file(stamp, "")?;
    }
    Ok(())
}

/// Checks that the download for the web page's first screen is within its size budget. The page must already be built.
pub fn check_first_load() -> Result<()> {
    let target = crate::root().join("target");
    let build = if target.join("page.is-small").exists() { Build::Dist } else { Build::Quick };
    first_load::check(&target.join("page"), build)
}

/// Builds the web page and writes it to `folder`. Each asset that `index.html` names in a `<link data-trunk>` element
/// is written under a content-hashed name. URLs are relative, so that the page works under any path of a static host.
fn make(sh: &Shell, folder: &Path, build: Build) -> Result<()> {
    let web = crate::root().join("web");
    let source = std::fs::read_to_string(web.join("index.html"))?;
    let mut files: Vec<(String, Vec<u8>)> = Vec::new();
    let mut page = String::new();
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
            "css" | "icon" => {
                let path = web.join(value("href")?);
                let content = std::fs::read(&path).with_context(|| path.display().to_string())?;
                let name = hashed_name(&path, &content)?;
                let kind = if rel == "css" { r#"rel="stylesheet""# } else { r#"rel="icon" type="image/svg+xml""# };
                page.push_str(&format!(r#"<link {kind} href="./{name}">"#));
                files.push((name, content));
            }
            // These files are requested by their original names.
            "copy-file" => {
                let path = web.join(value("href")?);
                let name = path.file_name().and_then(|name| name.to_str()).context("a file without a name")?;
                files.push((name.to_owned(), std::fs::read(&path).with_context(|| path.display().to_string())?));
            }
            "rust" => {
                let dist = build == Build::Dist;
                let profile = value(if dist { "data-cargo-profile-release" } else { "data-cargo-profile-dev" })?;
                let (script, first, later) =
                    program(sh, folder.parent().context("no target")?, value("data-bin")?, profile)?;
                // The `later` files are named here for `static/sw.js`, which caches the files that the page references.
                let later_names: Vec<String> = later.iter().map(|(name, _)| format!("./{name}")).collect();
                page.push_str(&format!(
                    "<meta name=\"later\" content=\"{}\"><script type=\"module\">\n      import init, {{ rest, failed }} from \"./{}\";\n      init({{ module_or_path: \"./{}\" }}).then(rest, failed);\n    </script>",
                    later_names.join(" "), script.0, first.0
                ));
                files.extend([script, first].into_iter().chain(later));
            }
            other => bail!("index.html has a link that xtask/src/page.rs does not support: rel=\"{other}\""),
        }
    }
    page.push_str(rest);
    sh.remove_path(folder)?;
    sh.create_dir(folder)?;
    for (name, content) in files {
        std::fs::write(folder.join(name), content)?;
    }
    let page = first_load::with_lessons(&page, folder)?;
    std::fs::write(folder.join("index.html"), page)?;
    Ok(())
}

/// A file of the page: its name and content.
type Asset = (String, Vec<u8>);

/// Compiles the web page's binary `bin` to WASM with the Cargo `profile`, in the build directory `target`. Returns
/// the JavaScript loader, the WASM file for the first screen, and the WASM files that are loaded later.
///
/// wasm-opt is not run, because it does not reduce their compressed size.
fn program(sh: &Shell, target: &Path, bin: &str, profile: &str) -> Result<(Asset, Asset, Vec<Asset>)> {
    let cargo = cmd!(sh, "cargo build --package lab-web --bin {bin} --profile {profile} --target-dir {target}");
    cargo.args(["--target", tools::WASM]).quiet().run()?;
    let (input, out) = (target.join(target_path(bin, profile)), target.join("wasm-bindgen"));
    // Function names determine which file each function goes into.
    let mut bindgen = Bindgen::new();
    bindgen.input_path(input).typescript(false).remove_producers_section(true);
    bindgen.web(true)?.generate(&out)?;
    let split::Parts { first, later, names } = split::split(&std::fs::read(out.join(format!("{bin}_bg.wasm")))?)?;
    let names = names.iter().enumerate().map(|(number, name)| format!("{number} {name}\n"));
    std::fs::write(out.join("later.txt"), names.collect::<String>())?;
    let part = |name: &str, content: Vec<u8>| -> Result<Asset> {
        Ok((hashed_name(Path::new(&format!("{bin}_{name}.wasm")), &content)?, content))
    };
    let first = part("first", first)?;
    let later = later.into_iter().map(|file| part("later", file)).collect::<Result<Vec<_>>>()?;
    let later_names = serde_json::to_string(&later.iter().map(|(name, _)| name).collect::<Vec<_>>())?;

    let script = std::fs::read_to_string(out.join(format!("{bin}.js")))?;
    let bring = std::fs::read_to_string(crate::root().join("static/later.js"))?;
    let (imports, start) = ("__proto__: null,", "wasm.__wbindgen_start();");
    for text in [imports, start] {
        ensure!(script.contains(text), "wasm-bindgen's script no longer contains `{text}`; update xtask/src/page.rs");
    }
    let script = script.replacen(imports, &format!("{imports} bring_later,"), 1).replacen(start, "start_page();", 1)
        + &bring.replace(&format!("[\"{bin}_later.wasm\"]"), &later_names);
    Ok(((hashed_name(Path::new(&format!("{bin}.js")), script.as_bytes())?, script.into_bytes()), first, later))
}

fn target_path(bin: &str, profile: &str) -> PathBuf {
    Path::new("wasm32-unknown-unknown").join(profile).join(format!("{bin}.wasm"))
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
    let mut hash = DefaultHasher::new();
    content.hash(&mut hash);
    Ok(format!("{stem}-{:016x}.{ending}", hash.finish()))
}

/// Writes a brotli-compressed copy of each WASM, JS, CSS and JSON file for the server to send.
fn compress(folder: &Path, build: Build) -> Result<()> {
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|ending| ["wasm", "js", "css", "json"].iter().any(|known| ending == *known)) {
            let mut twin = path.clone().into_os_string();
            twin.push(".br");
            // The last 10% of compression takes ten times as long. A quick build needs only the first load to be small.
            let quality = match build {
                Build::Dist => 11,
                _ if path.file_name().is_some_and(|name| name.to_string_lossy().contains("_later-")) => 2,
                _ => 9,
            };
            let params = brotli::enc::BrotliEncoderParams { quality, lgwin: 24, ..Default::default() };
            let plain = std::fs::read(&path)?;
            brotli::BrotliCompress(&mut plain.as_slice(), &mut std::fs::File::create(twin)?, &params)?;
        }
    }
    Ok(())
}

/// Returns the latest modification time of these paths, searching directories recursively.
fn newest(paths: &[PathBuf]) -> Result<SystemTime> {
    let mut newest = SystemTime::UNIX_EPOCH;
    for path in paths {
        let about = std::fs::metadata(path).with_context(|| path.display().to_string())?;
        // A directory's own modification time reflects deleted files.
        newest = newest.max(about.modified()?);
        if about.is_dir() {
            let below: Vec<PathBuf> = std::fs::read_dir(path)?.map(|entry| Ok(entry?.path())).collect::<Result<_>>()?;
            newest = newest.max(self::newest(&below)?);
        }
    }
    Ok(newest)
}
