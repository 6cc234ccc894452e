//! The functions that go into the page's second WASM file, selected by parts of their names.
//!
//! [`check`] looks each name up in the sources, so that a rename cannot change the split unnoticed. It does not look in
//! the compiled module, where a function may be missing only because one profile inlines it.

use std::{fs, path::Path};

use anyhow::{Result, ensure};

/// A compact list of Rust paths: (common prefix, space-separated suffixes). For example, `("a::b", "c d")` means
/// `a::b::c` and `a::b::d`.
///
/// A trailing `_` is a wildcard, so `describe_` matches `describe_configs`. A lone `_` matches the module's
/// serde-derived code.
type Paths = (&'static str, &'static str);

/// The code that the home page does not need. It goes into a second WASM file, which loads after the first screen is
/// shown. So does any function that only this code can reach.
const DEFERRED: &[Paths] = &[
    ("lab_common", "pattern"),
    ("lab_protocol", "acl::binding acl::filter assign security::exchange security::jaas security::scram"),
    ("lab_protocol::wire", "create_acls delete_acls describe_acls sasl_"),
    ("lab_protocol::wire", "add_partitions_to_txn alter_ create_partitions delete_topics update_features"),
    ("lab_protocol::wire", "annotate batch::decoder"),
    ("lab_protocol::wire", "consumer_group_ share_ delete_share_group_ describe_share_group_offsets"),
    ("lab_protocol::wire", "initialize_share_group_state read_share_group_state write_share_group_state"),
    ("lab_protocol::wire", "consumer_protocol delete_groups find_coordinator group_records join_group leave_group"),
    ("lab_protocol::wire", "offset_commit offset_delete offset_fetch sync_group txn_offset_commit write_txn_markers"),
    ("lab_protocol::wire", "delete_records describe_quorum incremental_alter_configs list_partition_reassignments"),
    ("lab_protocol::wire", "describe_configs end_quorum_epoch end_txn fetch_snapshot update_raft_voter"),
    ("lab_protocol::wire", "add_raft_voter remove_raft_voter"),
    ("lab_storage", "log::cleaner"),
    ("lab_runtime", "metrics net::login trace::group trace::security view::groups view::security"),
    (
        "lab_runtime",
        "command::admin command::consumer live seam::_ trace::_ trace::pipeline view::_ view::pipeline::_ view::action::_ view::clients::_",
    ),
    ("lab_server", "authorizer::describe authorizer::rules replica::delete_records share transaction"),
    ("lab_server::security", "acls delegation_tokens respond sasl"),
    ("lab_server::security::authentication", "Authenticator::continue_login jwt login mechanisms settings::read_"),
    ("lab_server", "raft::reconfigure raft::update_voter replica::selector"),
    ("lab_server::coordinator", "context env shard"),
    ("lab_server::group", "classic effect modern multi_group offsets shard"),
    (
        "lab_server::broker",
        "acls add_partitions_to_txn alter_configs describe_ find_coordinator group_offsets modern_groups",
    ),
    ("lab_server::broker::share", "acknowledge fetch offsets partitions pending persister"),
    ("lab_server::broker::verification", "complete_verification"),
    ("lab_server::broker::api", "handle_alter_configs handle_guarded handle_security"),
    ("lab_server::controller", "acls client_quotas create_partitions delete_topics elect_leaders raft_voters"),
    ("lab_server::controller", "reassignment unregister_broker update_features user_scram_credentials"),
    ("lab_server::metadata", "describe_configs dynamic_"),
    ("lab_client", "client::application client::group client::share external tool"),
    ("lab_sim", "fidelity goal program::_ recording"),
    ("lab_sim::sim", "action check::pipelines compare facts::groups outcome scenario::draft trial what_if"),
    ("lab_sim::sim", "facts::security scenario::security::lines scenario::security::statements"),
    ("lab_sim::sim", "disks quorum"),
    ("lab_sim::sim::check", "compaction::History::compare shares voter_sets"),
    ("lab_sim::sim::check", "authorization failed_syncs::FailedSyncs::check failed_syncs::check_vote"),
    ("lab_sim::sim::check", "security::Security::on_"),
    ("lab_sim::sim", "world::security::reauthenticate"),
    // Parts of shared modules that a cluster without groups, security, compression or admin operations never runs.
    ("lab_protocol", "security::client::from_jaas security::client::parse_module wire::frame::encode_error_text"),
    ("lab_protocol::wire::batch", "codec::Codec::compress stream::RecordStream"),
    ("lab_storage::log::validator::Unchecked", "recompress validate_compressed"),
    ("lab_client::client", "accumulator::Batch::split security::get security::set"),
    (
        "lab_server::raft",
        "announce::announce_end announce::handle_end_quorum_epoch describe snapshot::handle_fetch_snapshot",
    ),
    ("lab_server::broker", "forward::reject_forwarded txn_markers::handle_markers_response txn_markers::route_markers"),
    ("lab_server", "authorizer::Access::record_denial metadata::replay::change_quota metadata::replay::remove_topic"),
    ("lab_sim::sim::perform", "add_broker another_consumer command_producer configure lose_rack"),
    (
        "lab_sim::sim::scenario",
        "externals::add_external groups::check_group_config identity::set_identity parts::add_load",
    ),
    ("lab_sim::sim", "reach::Reach scenario::topologies::check_topology world::identity::configure_identity"),
    ("lab_sim::sim::check", "committed::Committed::lose deletions::Deletions::check reassignment::check_reassignment"),
    ("lab_sim::sim::check", "consumer_groups::ConsumerGroups::broker consumer_groups::ConsumerGroups::consumer"),
    ("lab_sim::sim::check", "exactly_once::ExactlyOnce::ended exactly_once::ExactlyOnce::store groups::Groups::broker"),
    ("lab_web", "bridge::bench lab::run_until::RunTarget::parse"),
    ("lab_lessons", "alert answers cause design exercise fill handbook interview line model output quiz raw"),
    ("lab_web", "app::Desk build charts console frame inspector lesson phone quiz stage timeline words"),
    ("lab_web", "backend::bench backend::live memory::file memory::recall model::lifecycle model::strip"),
    ("lab_web::model", "application reconciliation security share"),
    ("lab_web::lab", "course interview monitor question replay sandbox::open_sandbox"),
    ("lab_web::scene", "access dashboard flow group log pipeline quorum replication::draw"),
    ("lab_web::shell", "dialogs::Fidelity dialogs::Help dialogs::SettingsForm progress reset topbar"),
    ("lab_web::site", "articles course handbook reference search"),
];

/// The exceptions to [`DEFERRED`]: modules and functions that the home page needs, and that therefore stay in the first
/// WASM file.
const EXCEPTIONS: &[Paths] = &[
    // The compiler merges the code of the next two entries with identical code that the home page uses.
    (
        "lab_protocol::wire::end_quorum_epoch",
        "EndQuorumEpochResponse LeaderEndpoint NodeEndpoint ResponsePartitionData",
    ),
    ("lab_web::site", "handbook::pages::use_pages"),
    ("lab_protocol::wire", "batch::builder::ControlType"),
    ("lab_runtime", "net::login::set_security view::security::AccessView::of"),
    ("lab_sim::sim", "scenario::security::statements::check"),
    ("lab_storage::log::cleaner", "cleanable::cleaned_to swap::finish_or_undo"),
    ("lab_server", "broker::transactions transaction::queries"),
    ("lab_server", "broker::groups::runtime group::modern::describe::modern_views share::sessions"),
    ("lab_server::broker::share::offsets::Descriptions", "is_idle new"),
    ("lab_server::broker::share::persister::Persister", "is_idle new"),
    ("lab_client::client", "share::config"),
    ("lab_server::controller::reassignment::Reassignment", "complete of"),
    ("lab_server::transaction::service::TransactionCoordinator", "deadline new tick"),
    ("lab_server", "controller::raft_voters::complete_voter_change raft::reconfigure::take_voter_change_result"),
    ("lab_sim::sim", "quorum::initial_voters"),
    ("lab_sim::sim::action", "escape unescape"),
    ("lab_lessons", "interview::modules"),
    ("lab_web", "site::search::field"),
];

/// The third-party crates that the home page does not need, whose code goes into the WASM file that is loaded later.
const DEFERRED_CRATES: [&str; 11] = [
    "lz4_flex",
    "miniz_oxide",
    "plotters",
    "regex_lite",
    "rs_fsrs",
    "ruzstd",
    "sha2",
    "pbkdf2",
    "snap::",
    "toml",
    "zlib_rs",
];

/// Private modules of serde and the standard library, and `Debug` implementations, which go into the page's second WASM file, which loads later. The
/// build does not require them to exist, because they vary with the compiler version.
const DEFERRED_INTERNALS: [&str; 3] =
    ["core::fmt::Debug>::fmt", "core::slice::sort::stable::quicksort", "serde::private::de::content"];

/// A function whose name contains one of these fragments is not moved to the page's second WASM file because of its
/// name. The compiler merges identical generic and derived functions under one arbitrary name, so the home page may
/// need such a function whatever it is called.
const MERGED: [&str; 10] = [
    "core::ptr::drop_in_place",
    "Clone>::clone",
    "Default>::default",
    "Message>::format",
    "Message>::versions",
    "min_size",
    "PartialEq",
    "PropsBuilder",
    "Properties>",
    "PropsWrapper",
];

/// Returns a predicate that takes a WASM function's name and returns whether it belongs in the second WASM file, which
/// is loaded after the home page is shown.
pub fn selector() -> impl Fn(&str) -> bool {
    let others = DEFERRED_CRATES.into_iter().chain(DEFERRED_INTERNALS).map(String::from);
    let deferred: Vec<String> = expand(DEFERRED).chain(others).collect();
    let exceptions: Vec<String> = expand(EXCEPTIONS).chain(MERGED.map(String::from)).collect();
    move |name| {
        let short = without_impl(name);
        let matches = |part: &String| name.contains(part) || short.as_ref().is_some_and(|short| short.contains(part));
        deferred.iter().any(matches) && !exceptions.iter().any(matches)
    }
}

/// Fails if a module, item or crate named in the lists that control the WASM split (`DEFERRED`, `EXCEPTIONS`,
/// `DEFERRED_CRATES`) no longer exists.
pub fn check() -> Result<()> {
    let mut missing: Vec<String> = expand(DEFERRED).chain(expand(EXCEPTIONS)).filter(|path| !exists(path)).collect();
    let lock = fs::read_to_string(crate::root().join("Cargo.lock"))?.replace('-', "_");
    let is_locked = |name: &str| lock.contains(&format!("name = \"{}\"", name.trim_end_matches(':')));
    missing.extend(DEFERRED_CRATES.into_iter().filter(|name| !is_locked(name)).map(String::from));
    ensure!(
        missing.is_empty(),
        "these names decide how the page's WASM is split, but no longer exist:\n  {}\n\
         Replace them with their new names in xtask/src/page/deferred.rs.",
        missing.join("\n  ")
    );
    Ok(())
}

fn expand(list: &[Paths]) -> impl Iterator<Item = String> {
    list.iter().flat_map(|(module, paths)| paths.split(' ').map(move |path| format!("{module}::{path}")))
}

/// Shortens a compiled function's name of the form `module::<impl Type>::method` to `module::method`. The compiler uses
/// that form for a method defined outside its type's module. Returns `None` for any other name.
fn without_impl(name: &str) -> Option<String> {
    let (module, rest) = name.split_once("<impl ")?;
    Some(format!("{module}{}", rest.rsplit_once(">::")?.1))
}

/// Whether a Rust path such as `lab_sim::sim::action::escape` exists in the workspace's sources, as a module or as an
/// item declared in a module's file.
fn exists(path: &str) -> bool {
    let mut segments = path.split("::").peekable();
    let mut directory = match segments.next().and_then(|krate| krate.strip_prefix("lab_")) {
        Some(name @ ("lessons" | "web")) => crate::root().join(name).join("src"),
        Some(name) => crate::root().join("core").join(name).join("src"),
        None => return false,
    };
    while let Some(module) = segments.next_if(|name| module_source(&directory.join(name)).is_some()) {
        directory.push(module);
    }
    module_source(&directory).is_some_and(|source| segments.all(|name| declares(&source, name)))
}

fn module_source(directory: &Path) -> Option<String> {
    let inside = ["mod.rs", "lib.rs", "main.rs"].map(|file| directory.join(file));
    let mut files = [directory.with_extension("rs")].into_iter().chain(inside);
    files.find_map(|file| fs::read_to_string(file).ok())
}

fn declares(source: &str, name: &str) -> bool {
    let words: Vec<&str> = source.split(|c: char| !c.is_alphanumeric() && c != '_').collect();
    if name == "_" {
        return words.contains(&"Serialize") || words.contains(&"Deserialize");
    }
    let is_name = |word: &str| word == name || (name.ends_with('_') && word.starts_with(name));
    words.windows(2).any(|pair| ["mod", "fn", "struct", "enum"].contains(&pair[0]) && is_name(pair[1]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_listed_name_exists() {
        if let Err(error) = check() {
            panic!("{error}");
        }
    }

    #[test]
    fn renamed_crates_modules_and_items_are_noticed() {
        assert!(exists("lab_sim::sim::action::escape"));
        for path in ["lab_gone::sim", "lab_sim::gone", "lab_sim::sim::gone_", "lab_sim::sim::action::escap"] {
            assert!(!exists(path), "{path}");
        }
    }

    #[test]
    fn an_exception_selects_a_method_outside_its_types_module() {
        let is_deferred = selector();
        assert!(is_deferred("lab_storage::log::cleaner::swap::<impl lab_storage::log::Log>::other"));
        assert!(!is_deferred("lab_storage::log::cleaner::swap::<impl lab_storage::log::Log>::finish_or_undo"));
        assert!(!is_deferred("lab_storage::log::append::append"));
    }
}
