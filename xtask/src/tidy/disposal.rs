//! The rule that only `core/storage/src/disposal.rs` destroys a node's bytes, because it requires evidence for that.

use proc_macro2::TokenStream;

use super::names::flatten;

/// The code that handles a node's files through `Disk`.
const NODE_CODE: [&str; 3] = ["core/storage/src/log/", "core/server/src/", "native/src/server/"];

/// The methods of `Disk` that can destroy bytes.
const DISK_METHODS: [&str; 5] = ["remove", "truncate", "replace", "replace_with", "rename"];

/// The functions of `std::fs` that can.
const FS_FUNCTIONS: [&str; 3] = ["remove_dir_all", "remove_file", "set_len"];

/// The files of `native/src` that may call those functions, and what they remove.
const FS_CALLERS: [(&str, &str); 18] = [
    ("base/disk.rs", "what `Disk` is asked to"),
    ("base/disk/removals.rs", "what `Disk` is asked to, also by an earlier process"),
    ("base/remote/directory.rs", "the objects that a broker deletes"),
    ("cli/lesson/export.rs", "the files that an earlier export has listed"),
    ("cli/up.rs", "the control socket"),
    ("cli/verdict/file.rs", "an earlier report"),
    ("cluster/lesson/check.rs", "its own temporary cluster"),
    ("cluster/supervisor/brokers.rs", "the new directory of a broker that could not be added"),
    ("cluster/supervisor/control.rs", "the control socket"),
    ("cluster/supervisor/credentials.rs", "generated credentials"),
    ("cluster/supervisor/disks.rs", "the file that stands for a failed disk"),
    ("cluster/supervisor/faults.rs", "the counters of request faults"),
    ("cluster/supervisor/files.rs", "its own temporary files"),
    ("cluster/supervisor/fresh.rs", "a cluster, after the user has confirmed `--fresh`"),
    ("cluster/supervisor/practice.rs", "a practice cluster"),
    ("cluster/supervisor/scratch.rs", "the directory of a disposable cluster"),
    ("cluster/supervisor/tiered.rs", "the remote tier, for `--fresh`"),
    ("server/node/recorder.rs", "a recording"),
];

/// Returns a message for each violation in `code`, the content of `file`.
pub(super) fn check(file: &str, code: TokenStream) -> Vec<String> {
    let is_product = !file.contains("tests");
    let is_node_code = is_product && NODE_CODE.iter().any(|start| file.starts_with(start));
    let is_listed = |path: &str| FS_CALLERS.iter().any(|(caller, _)| *caller == path);
    let is_unlisted = is_product && file.strip_prefix("native/src/").is_some_and(|path| !is_listed(path));

    let mut tokens = Vec::new();
    flatten(code, &mut tokens);
    let tokens: Vec<&str> = tokens.iter().map(String::as_str).collect();
    let complaint = |at: usize| match tokens[at..] {
        ["disk", ".", method, ..] | ["Disk", ":", ":", method, ..]
            if is_node_code && DISK_METHODS.contains(&method) =>
        {
            Some(format!("`Disk::{method}`: call `lab_storage::disposal`, which requires evidence"))
        }
        [name, ":", "&", "mut", "dyn" | "impl", "Disk", ..]
        | ["let", name, "=", "&", "mut", "*", "ctx", ".", "disk", ";", ..]
        | ["let", name, "=", "&", "mut", "ctx", ".", "disk", ";", ..]
        | ["let", name, "=", "disk", ";", ..]
            if is_node_code && name != "disk" && !name.starts_with('_') =>
        {
            Some(format!("`{name}`: name a disk `disk`, so that its calls can be checked"))
        }
        [function, ..] if is_unlisted && FS_FUNCTIONS.contains(&function) => {
            Some(format!("`{function}`: if it cannot remove a log, list this file in xtask/src/tidy/disposal.rs"))
        }
        _ => None,
    };
    (0..tokens.len()).filter_map(complaint).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_the_listed_files_destroy_bytes() {
        for (file, code, complaints) in [
            ("core/server/src/a.rs", "ctx.disk.remove(path); Disk::truncate(disk, file, 0);", 2),
            ("core/storage/src/log/a.rs", "fn a(other: &mut dyn Disk) { let alias = &mut *ctx.disk; }", 2),
            ("core/storage/src/log/a.rs", "fn a(disk: &mut dyn Disk) { map.remove(key); disk.read(path); }", 0),
            ("core/storage/src/disposal.rs", "disk.remove(path)", 0),
            ("native/src/cli/node.rs", "fs::remove_dir_all(dir)", 1),
            ("native/src/cluster/supervisor/fresh.rs", "fs::remove_dir_all(dir)", 0),
        ] {
            assert_eq!(super::check(file, code.parse().unwrap()).len(), complaints, "{file}: {code}");
        }
    }
}
