//! The page's program in two files: what the first screen needs, and what comes a moment later.
//!
//! Both are one program with one memory. A function of the second file is called through the table of functions, and a call
//! before that file has arrived downloads it synchronously (`static/later.js`). So [`LATER`] affects only speed, not behaviour.
//! The first screen is the home page; every other address waits for both files.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use walrus::{
    ConstExpr, ElementItems, ElementKind, ExportItem, FunctionBuilder, FunctionId, FunctionKind, GlobalKind, Module,
    ModuleConfig, ValType,
    ir::{Call, Value, Visitor, dfs_in_order},
};

/// Parts of function names that the home page does not need to draw its cluster, play it and kill a broker. Functions that only
/// these call move with them.
const LATER: &[&str] = &[
    // Only where there is much to sort.
    "core::slice::sort::stable::quicksort",
    "lab_core::assign::sticky",
    "lab_core::broker::add_partitions_to_txn",
    "lab_core::broker::alter_configs",
    "lab_core::broker::api::about_security",
    "lab_core::broker::api::altered",
    "lab_core::broker::api::guarded",
    "lab_core::broker::describe_",
    "lab_core::broker::group_offsets",
    "lab_core::client::application",
    "lab_core::command::admin",
    "lab_core::command::consumer",
    "lab_core::config::docs",
    "lab_core::controller::client_quotas",
    "lab_core::controller::create_partitions",
    "lab_core::controller::delete_topics",
    "lab_core::controller::elect_leaders",
    "lab_core::controller::raft_voters",
    "lab_core::controller::reassignment",
    "lab_core::controller::unregister_broker",
    "lab_core::controller::update_features",
    "lab_core::controller::user_scram_credentials",
    "lab_core::fidelity",
    "lab_core::goal",
    "lab_core::group::offsets",
    "lab_core::live",
    "lab_core::log::cleaner",
    "lab_core::metadata::describe_configs",
    "lab_core::metadata::dynamic_config",
    "lab_core::metadata::dynamic_listeners",
    "lab_core::pattern",
    "lab_core::program::_",
    "lab_core::recording",
    "lab_core::replica::delete_records",
    "lab_core::seam::_",
    "lab_core::security",
    "lab_core::sim::action",
    "lab_core::sim::compare",
    "lab_core::sim::outcome",
    "lab_core::sim::trial",
    "lab_core::sim::what_if",
    "lab_core::tool",
    "lab_core::trace::_",
    "lab_core::transaction",
    "lab_core::view::_",
    "lab_core::view::action::_",
    "lab_core::view::clients::_",
    "lab_core::wire::add_partitions_to_txn",
    "lab_core::wire::alter_",
    "lab_core::wire::annotate",
    "lab_core::wire::batch::decoder",
    "lab_core::wire::create_partitions",
    "lab_core::wire::delete_topics",
    "lab_core::wire::update_features",
    "lab_lessons::answers",
    "lab_lessons::cause",
    "lab_lessons::exercise",
    "lab_lessons::handbook",
    "lab_lessons::interview",
    "lab_lessons::model",
    "lab_lessons::output",
    "lab_lessons::quiz",
    "lab_lessons::raw",
    "lab_web::app::Desk",
    "lab_web::backend::bench",
    "lab_web::backend::live",
    "lab_web::build",
    "lab_web::charts",
    "lab_web::console",
    "lab_web::frame",
    "lab_web::inspector",
    "lab_web::lab::asked",
    "lab_web::lab::interview",
    "lab_web::lab::replay",
    "lab_web::lesson::",
    "lab_web::memory::file",
    "lab_web::memory::recall",
    "lab_web::model::journey",
    "lab_web::model::strip",
    "lab_web::phone",
    "lab_web::quiz",
    "lab_web::scene::flow",
    "lab_web::scene::group",
    "lab_web::scene::log",
    "lab_web::scene::pipeline",
    "lab_web::scene::quorum",
    "lab_web::scene::replication::draw",
    "lab_web::shell::progress",
    "lab_web::shell::reset",
    "lab_web::shell::topbar",
    "lab_web::site::articles",
    "lab_web::site::course",
    "lab_web::site::handbook",
    "lab_web::site::reference",
    "lab_web::site::search::catalog",
    "lab_web::site::search::index",
    "lab_web::site::search::results",
    "lab_web::site::search::text",
    "lab_web::stage",
    "lab_web::timeline",
    "lab_web::words",
    "lz4_flex",
    "miniz_oxide",
    "plotters",
    "regex_lite",
    "rs_fsrs",
    "ruzstd",
    "serde::private::de::content",
    "sha2",
    "snap::",
    "toml",
    "zlib_rs",
];
/// Exceptions to [`LATER`].
const FIRST_TOO: &[&str] = &[
    "lab_core::broker::transactions::<impl lab_core::broker::coordinators::Coordinator",
    "lab_core::controller::reassignment::Reassignment::complete",
    "lab_core::controller::reassignment::Reassignment::of",
    "lab_core::log::partition_log::Log>::cleaned_to",
    "lab_core::log::cleaner::swap::finish_or_undo",
    "lab_core::sim::action::escape",
    "lab_core::sim::action::unescape",
    "lab_core::transaction::queries",
    "lab_lessons::interview::modules",
    "lab_core::transaction::service::TransactionCoordinator::deadline",
    "lab_core::transaction::service::TransactionCoordinator::new",
    "lab_core::transaction::service::TransactionCoordinator::tick",
    // Code that is the same for many types has the name of one of them.
    "core::ptr::drop_in_place",
    "Default>::default",
    "Message>::format",
    "min_size",
    "PartialEq",
    "PropsBuilder",
    "Properties>",
    "PropsWrapper",
];

/// What the two files call each other's things by.
const FIRST: &str = "first";
/// Set by the script when the second file is there.
const IS_HERE: &str = "later_is_here";

pub struct Parts {
    pub first: Vec<u8>,
    pub later: Vec<u8>,
    /// The functions of the second file, by the number that the first one calls them by. Neither file has names.
    pub names: Vec<String>,
}

/// Takes a program apart, which has to have the names of its functions.
pub fn split(program: &[u8]) -> Result<Parts> {
    let mut config = ModuleConfig::new();
    config.generate_name_section(false).generate_producers_section(false);
    // Parsed twice, the same function has the same place in both.
    let (mut first, mut later) = (config.parse(program)?, config.parse(program)?);
    let moved = moved(&first)?;
    let slots = first.tables.get(functions(&first)?).initial;
    let names = first.funcs.iter().enumerate().filter(|(place, _)| moved.contains(place));
    let names = names.map(|(_, function)| function.name.clone().unwrap_or_default()).collect();

    let wanted = keep_moved(&mut later, &moved, slots)?;
    keep_others(&mut first, &moved, slots, &wanted)?;
    Ok(Parts { first: first.emit_wasm(), later: later.emit_wasm(), names })
}

/// The table that functions are called through.
fn functions(module: &Module) -> Result<walrus::TableId> {
    module.tables.main_function_table()?.context("the program has no table of functions")
}

/// The places of all functions that only [`LATER`] needs.
fn moved(module: &Module) -> Result<BTreeSet<usize>> {
    let is_later = |id: FunctionId| {
        let name = module.funcs.get(id).name.as_deref().unwrap_or_default();
        LATER.iter().any(|part| name.contains(part)) && !FIRST_TOO.iter().any(|part| name.contains(part))
    };
    let mut open: Vec<FunctionId> = module.start.into_iter().collect();
    open.extend(module.exports.iter().filter_map(|export| match export.item {
        ExportItem::Function(function) => Some(function),
        _ => None,
    }));
    let exported: BTreeSet<FunctionId> = open.iter().copied().collect();
    for element in module.elements.iter() {
        if let ElementItems::Functions(functions) = &element.items {
            open.extend(functions);
        }
    }
    let mut needed = BTreeSet::new();
    while let Some(id) = open.pop() {
        if (is_later(id) && !exported.contains(&id)) || !needed.insert(id) {
            continue;
        }
        if let FunctionKind::Local(function) = &module.funcs.get(id).kind {
            let mut calls = Calls(Vec::new());
            dfs_in_order(&mut calls, function, function.entry_block());
            open.extend(calls.0);
        }
    }
    let is_moved = |function: &walrus::Function| {
        matches!(function.kind, FunctionKind::Local(_)) && !needed.contains(&function.id())
    };
    let functions = module.funcs.iter().enumerate();
    Ok(functions.filter(|(_, function)| is_moved(function)).map(|(place, _)| place).collect())
}

struct Calls(Vec<FunctionId>);

impl<'a> Visitor<'a> for Calls {
    fn visit_call(&mut self, call: &Call) {
        self.0.push(call.func);
    }
}

/// Something of the first file that the second one uses: under which name, and its place there.
struct Wanted {
    name: String,
    kind: Kind,
    place: usize,
}

enum Kind {
    Function,
    Table,
    Memory,
    Global,
}

/// Leaves the moved functions, which enter the table behind the others, and takes everything else from the first file.
fn keep_moved(module: &mut Module, moved: &BTreeSet<usize>, slots: u64) -> Result<Vec<Wanted>> {
    module.start = None;
    for id in module.exports.iter().map(walrus::Export::id).collect::<Vec<_>>() {
        module.exports.delete(id);
    }
    for id in module.data.iter().map(walrus::Data::id).collect::<Vec<_>>() {
        module.data.delete(id);
    }
    for id in module.elements.iter().map(walrus::Element::id).collect::<Vec<_>>() {
        module.elements.delete(id);
    }
    for id in module.imports.iter().map(walrus::Import::id).collect::<Vec<_>>() {
        module.imports.delete(id);
    }
    let mut places = Vec::new();
    let ids: Vec<FunctionId> = module.funcs.iter().map(walrus::Function::id).collect();
    for (place, id) in ids.iter().copied().enumerate().filter(|(place, _)| !moved.contains(place)) {
        let ty = module.funcs.get(id).ty();
        let import = module.imports.add(FIRST, &format!("f{place}"), id);
        module.funcs.get_mut(id).kind = FunctionKind::Import(walrus::ImportedFunction { import, ty });
        places.push((import, Kind::Function, place));
    }
    for (place, id) in module.tables.iter().map(walrus::Table::id).collect::<Vec<_>>().into_iter().enumerate() {
        let import = module.imports.add(FIRST, &format!("t{place}"), id);
        let table = module.tables.get_mut(id);
        // However large the first file has made it.
        (table.import, table.init, table.maximum) = (Some(import), None, None);
        table.elem_segments.clear();
        places.push((import, Kind::Table, place));
    }
    for (place, id) in module.memories.iter().map(walrus::Memory::id).collect::<Vec<_>>().into_iter().enumerate() {
        let import = module.imports.add(FIRST, &format!("m{place}"), id);
        let memory = module.memories.get_mut(id);
        memory.import = Some(import);
        memory.data_segments.clear();
        places.push((import, Kind::Memory, place));
    }
    for (place, id) in module.globals.iter().map(walrus::Global::id).collect::<Vec<_>>().into_iter().enumerate() {
        let import = module.imports.add(FIRST, &format!("g{place}"), id);
        module.globals.get_mut(id).kind = GlobalKind::Import(import);
        places.push((import, Kind::Global, place));
    }
    let table = functions(module)?;
    let offset = ConstExpr::Value(Value::I32(i32::try_from(slots)?));
    let functions = moved.iter().map(|place| ids[*place]).collect();
    let element = module.elements.add(ElementKind::Active { table, offset }, ElementItems::Functions(functions));
    module.tables.get_mut(table).elem_segments.insert(element);
    walrus::passes::gc::run(module);

    let used: BTreeSet<_> = module.imports.iter().map(walrus::Import::id).collect();
    let wanted = places.into_iter().filter(|(import, ..)| used.contains(import));
    Ok(wanted
        .map(|(import, kind, place)| Wanted { name: module.imports.get(import).name.clone(), kind, place })
        .collect())
}

/// Puts a call through the table in place of each moved function, and exports what the second file wants.
fn keep_others(module: &mut Module, moved: &BTreeSet<usize>, slots: u64, wanted: &[Wanted]) -> Result<()> {
    let table = functions(module)?;
    let is_here = module.globals.add_local(ValType::I32, true, false, ConstExpr::Value(Value::I32(0)));
    module.exports.add(IS_HERE, is_here);
    let ty = module.types.add(&[ValType::I32], &[]);
    let (bring, _) = module.add_import_func("./lab-web_bg.js", "bring_later", ty);
    let ids: Vec<FunctionId> = module.funcs.iter().map(walrus::Function::id).collect();
    for (slot, place) in moved.iter().enumerate() {
        let ty = module.funcs.get(ids[*place]).ty();
        let (params, results) = module.types.params_results(ty);
        let (params, results) = (params.to_vec(), results.to_vec());
        let mut stand_in = FunctionBuilder::new(&mut module.types, &params, &results);
        let args: Vec<_> = params.iter().map(|ty| module.locals.add(*ty)).collect();
        let mut body = stand_in.func_body();
        body.global_get(is_here).if_else(
            None,
            |_| {},
            |missing| {
                missing.i32_const(slot as i32).call(bring);
            },
        );
        for arg in &args {
            body.local_get(*arg);
        }
        body.i32_const(i32::try_from(slots)? + i32::try_from(slot)?).call_indirect(ty, table);
        module.funcs.get_mut(ids[*place]).kind = FunctionKind::Local(stand_in.local_func(args));
    }
    let all = module.tables.get_mut(table);
    all.initial = slots + moved.len() as u64;
    all.maximum = all.maximum.map(|maximum| maximum.max(all.initial));
    for Wanted { name, kind, place } in wanted {
        let item: ExportItem = match kind {
            Kind::Function => ids[*place].into(),
            Kind::Table => module.tables.iter().nth(*place).context("a table")?.id().into(),
            Kind::Memory => module.memories.iter().nth(*place).context("a memory")?.id().into(),
            Kind::Global => module.globals.iter().nth(*place).context("a global")?.id().into(),
        };
        module.exports.add(name, item);
    }
    walrus::passes::gc::run(module);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An exported function that calls one of the second file, which calls one that nobody else does, and one that is shared.
    #[test]
    fn what_only_the_later_part_calls_goes_with_it() {
        let mut module = Module::default();
        let table = module.tables.add_local(false, 1, Some(1), walrus::RefType::FUNCREF);
        let function = |module: &mut Module, name: &str, calls: &[FunctionId]| {
            let mut builder = FunctionBuilder::new(&mut module.types, &[], &[]);
            builder.name(name.into());
            for callee in calls {
                builder.func_body().call(*callee);
            }
            builder.finish(Vec::new(), &mut module.funcs)
        };
        let shared = function(&mut module, "shared", &[]);
        let helper = function(&mut module, "helper", &[]);
        let later = function(&mut module, "lab_core::tool::run", &[helper, shared]);
        let main = function(&mut module, "main", &[later, shared]);
        module.exports.add("main", main);
        module.exports.add("table", table);

        let Parts { first, later, names } = split(&module.emit_wasm()).unwrap();
        assert_eq!(names.iter().collect::<BTreeSet<_>>().len(), 2, "{names:?}");
        assert!(names.iter().any(|name| name == "lab_core::tool::run") && names.iter().any(|name| name == "helper"));
        let [first, later] = [first, later].map(|file| Module::from_buffer(&file).unwrap());
        let own = |module: &Module| module.funcs.iter_local().count();
        // In the first file a call through the table stands where the later one was; nobody there calls the helper.
        assert_eq!((own(&first), own(&later)), (3, 2));
        assert_eq!(
            later.imports.iter().filter(|import| matches!(import.kind, walrus::ImportKind::Function(_))).count(),
            1
        );
        assert_eq!(first.tables.iter().map(|table| table.initial).sum::<u64>(), 3);
    }
}
