//! Tests which edits to a small workspace change the hashes.

use super::*;

const WORKSPACE: &str = r#"
[workspace.package]
version = "0.1.0"
[workspace.dependencies]
lab-sim = { path = "core/sim" }
lab-testkit = { path = "core/testkit" }
bytes = "1.1"
tokio = "1.2"
[profile.checked]
opt-level = 2
[profile.wasm-quick]
opt-level = "s"
"#;

const WEB: &str = r#"
package.name = "lab-web"
dependencies.lab-sim.workspace = true
dev-dependencies.lab-testkit.workspace = true
dev-dependencies.tokio.workspace = true
"#;

const LOCK: &str = r#"
package = [
  { name = "lab-web", version = "0.1.0", dependencies = ["lab-sim", "lab-testkit", "tokio"] },
  { name = "lab-sim", version = "0.1.0", dependencies = ["bytes"] },
  { name = "bytes", version = "1.1.0", source = "registry", dependencies = ["libc 0.2.0"] },
  { name = "tokio", version = "1.2.0", source = "registry", dependencies = ["libc 0.3.0"] },
  { name = "libc", version = "0.2.0", source = "registry" },
  { name = "libc", version = "0.3.0", source = "registry" },
]
"#;

const TEST_MODULE: &str = "\n#[cfg(test)]\nmod tests {\n    fn test() {}\n}\n";

fn write(root: &Path, name: &str, content: impl AsRef<[u8]>) {
    fs::create_dir_all(root.join(name).parent().unwrap()).unwrap();
    fs::write(root.join(name), content).unwrap();
}

fn checkout(line_end: &str) -> tempfile::TempDir {
    let root = tempfile::Builder::new().prefix("a checkout").tempdir().unwrap();
    let files = [
        ("Cargo.toml", WORKSPACE),
        ("Cargo.lock", LOCK),
        ("web/Cargo.toml", WEB),
        ("web/src/main.rs", &format!("fn main() {{}}\n{TEST_MODULE}")),
        ("web/src/early.rs", &format!("{TEST_MODULE}\nfn later() {{\n}}\n")),
        ("core/sim/Cargo.toml", "package.name = 'lab-sim'\nbuild-dependencies.bytes.workspace = true\n"),
        ("core/sim/src/lib.rs", "mod world;\n#[cfg(test)]\npub(crate) mod scripts;\n"),
        ("core/sim/src/world.rs", "struct World;\n#[cfg(test)]\nmod tests;\n"),
        ("xtask/bindings/Cargo.toml", "package.name = 'xtask-bindings'\n"),
        ("xtask/bindings/src/main.rs", ""),
        ("static/sw.js", ""),
    ];
    for (name, text) in files.into_iter().chain(OTHER_CODE.map(|name| (name, "one\ntwo\n"))) {
        write(root.path(), name, text.replace('\n', line_end));
    }
    root
}

#[test]
fn every_checkout_of_a_commit_has_the_same_hash() {
    let other = checkout("\r\n");
    for litter in ["core/sim/src/.DS_Store", "web/src/._lib.rs", "web/src/lib.rs~", "core/sim/src/Thumbs.db"] {
        write(other.path(), litter, [0xff, 0]);
    }
    for stray in ["core/sim/notes.txt", "web/src/lib copy.rs"] {
        write(other.path(), stray, "");
    }
    #[cfg(unix)]
    std::os::unix::fs::symlink("gone", other.path().join("web/src/link.rs")).unwrap();

    assert_eq!(code_hash(other.path()).unwrap(), code_hash(checkout("\n").path()).unwrap());
}

#[test]
fn only_an_edit_to_the_code_needs_the_compiler() {
    let changes = |name: &str| {
        let root = checkout("\n");
        let before = [code_hash, content_hash].map(|hash| hash(root.path()).unwrap());
        write(root.path(), name, "edited");
        [code_hash(root.path()).unwrap() != before[0], content_hash(root.path()).unwrap() != before[1]]
    };

    for name in ["core/sim/build.rs", "core/sim/src/world.rs", "core/sim/src/examples/new.txt", "lessons/course.toml"] {
        assert!(changes(name)[0], "{name}");
    }
    for name in ["lessons/course/acks/lesson.toml", "lessons/glossary.md", "static/css/base.css", "web/index.html"] {
        assert_eq!(changes(name), [false, true], "{name}");
    }
    for name in ["core/sim/README.md", "core/testdata/a.txt", "docs/a.md", "native/src/lib.rs"] {
        assert_eq!(changes(name), [false, false], "{name}");
    }
    for name in ["sim/tests/a.rs", "sim/src/world/tests.rs", "sim/src/scripts/mod.rs", "testkit/src/lib.rs"] {
        assert_eq!(changes(&format!("core/{name}")), [false, false], "{name}");
    }
}

#[test]
fn only_the_part_of_a_file_that_concerns_the_module_counts() {
    for (name, from, to, counts) in [
        ("Cargo.lock", "1.1.0", "1.1.1", true),
        ("Cargo.lock", "0.2.0", "0.2.1", true),
        ("Cargo.lock", "1.2.0", "1.2.1", false),
        ("Cargo.lock", "0.3.0", "0.3.1", false),
        ("Cargo.toml", "0.1.0", "0.2.0", true),
        ("Cargo.toml", r#""1.1""#, "{ version = '1.1', features = ['serde'] }", true),
        ("Cargo.toml", r#""s""#, "3", true),
        ("Cargo.toml", "1.2", "1.3", false),
        ("Cargo.toml", "opt-level = 2", "opt-level = 3", false),
        ("web/Cargo.toml", "sim.workspace = true", "sim = { workspace = true, features = ['more'] }", true),
        ("web/Cargo.toml", "dev-dependencies.tokio.workspace = true", "# No runtime.", false),
        ("web/src/main.rs", "fn main()", "pub fn main()", true),
        ("web/src/main.rs", "fn test()", "fn renamed()", false),
        ("web/src/early.rs", "fn later()", "fn renamed()", true),
    ] {
        let root = checkout("\n");
        let before = code_hash(root.path()).unwrap();
        let text = fs::read_to_string(root.path().join(name)).unwrap();
        assert!(text.contains(from), "{name} lacks {from}");

        write(root.path(), name, text.replace(from, to));
        assert_eq!(code_hash(root.path()).unwrap() != before, counts, "{name} with {to}");
    }
}

#[test]
fn a_compiled_file_outside_the_hash_is_reported() {
    let root = checkout("\n");
    let path = |name: &str| root.path().join(name).display().to_string();
    let rule = ["target/a.wasm:", "core/sim/src/lib.rs", "target/out.rs", "lessons/errors/a.md", "core/table.json"];
    let rule = rule.map(|name| path(name).replace(' ', "\\ ")).join(" ");
    assert_eq!(unhashed(root.path(), path("target").as_ref(), &rule).unwrap(), [path("core/table.json")]);
}
