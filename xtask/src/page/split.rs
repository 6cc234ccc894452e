//! Splits the page's WASM module into a first file, with the code of the first screen, and later files with the rest.
//! The first file is about half of the whole download.
//!
//! All files form one program with one memory. A function of a later file is called through the function table, and
//! a call before those files have arrived downloads them synchronously (`static/later.js`). So the choice of
//! [`deferred`] functions affects only speed, not behaviour. The first screen is the home page; every other address
//! waits for all files.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use walrus::{
    ConstExpr, ElementItems, ElementKind, ExportItem, FunctionBuilder, FunctionId, FunctionKind, GlobalKind,
    InstrSeqBuilder, Module, ModuleConfig, ValType, ir::Value,
};

use super::{deferred, reach};

/// The module name under which the page's later WASM files import functions, tables, memory and globals from the
/// first.
const FIRST: &str = "first";
/// The name of the exported WASM global that JavaScript sets once the page's later WASM files have loaded.
const IS_HERE: &str = "later_is_here";
/// The size of the largest module that Chromium compiles synchronously.
const SYNCHRONOUS_BYTES_MAX: usize = 8_000_000;
/// The original code size at which a later file is full. It leaves room for imports and longer call instructions.
const PIECE_BYTES: usize = 6_000_000;

pub struct Parts {
    pub first: Vec<u8>,
    pub later: Vec<Vec<u8>>,
    /// The names of the functions in the later files. When a function is called before those files have
    /// loaded, the JavaScript loader identifies it by its index in this list.
    pub names: Vec<String>,
}

/// Splits the WASM module `program` into one file that the first screen needs and others that are loaded later. The
/// module must have a name section, because functions are selected by name.
pub fn split(program: &[u8]) -> Result<Parts> {
    split_in_pieces(program, PIECE_BYTES)
}

fn split_in_pieces(program: &[u8], piece_bytes: usize) -> Result<Parts> {
    let mut config = ModuleConfig::new();
    config.generate_name_section(false).generate_producers_section(false);
    let mut first = config.parse(program)?;
    let moved = moved(&first);
    let slots = first.tables.get(functions(&first)?).initial;
    let names = first.funcs.iter().enumerate().filter(|(place, _)| moved.contains(place));
    let names = names.map(|(_, function)| function.name.clone().unwrap_or_default()).collect();

    let (mut later, mut requested, mut next_slot) = (Vec::new(), BTreeSet::new(), slots);
    for piece in pieces(&first, &moved, piece_bytes) {
        // A function has the same index in every copy.
        let mut module = config.parse(program)?;
        link_other_pieces(&mut module, &moved, &piece, slots)?;
        requested.extend(keep_moved(&mut module, &moved, &piece, next_slot)?);
        next_slot += piece.len() as u64;
        let file = module.emit_wasm();
        ensure!(file.len() <= SYNCHRONOUS_BYTES_MAX, "a later WASM file has {} bytes: lower PIECE_BYTES", file.len());
        later.push(file);
    }
    keep_others(&mut first, &moved, slots, &requested)?;
    Ok(Parts { first: first.emit_wasm(), later, names })
}

/// Divides the `moved` functions, in order, into sets with about `piece_bytes` of code each.
fn pieces(module: &Module, moved: &BTreeSet<usize>, piece_bytes: usize) -> Vec<BTreeSet<usize>> {
    let (mut pieces, mut bytes) = (vec![BTreeSet::new()], 0);
    for (place, function) in module.funcs.iter().enumerate().filter(|(place, _)| moved.contains(place)) {
        if bytes >= piece_bytes {
            pieces.push(BTreeSet::new());
            bytes = 0;
        }
        bytes += function.kind.unwrap_local().original_range.as_ref().map_or(0, ExactSizeIterator::len);
        pieces.last_mut().expect("there is a first set").insert(place);
    }
    pieces
}

/// Replaces each `moved` function outside `piece` with a call through the function table, whose original size is `slots`.
fn link_other_pieces(module: &mut Module, moved: &BTreeSet<usize>, piece: &BTreeSet<usize>, slots: u64) -> Result<()> {
    let ids: Vec<FunctionId> = module.funcs.iter().map(walrus::Function::id).collect();
    for (slot, place) in moved.iter().enumerate().filter(|(_, place)| !piece.contains(place)) {
        replace_with_stub(module, ids[*place], i32::try_from(slots)? + i32::try_from(slot)?, |_| {})?;
    }
    Ok(())
}

/// Replaces the body of function `id` with `prologue`, followed by a call of the function in table slot `slot`.
fn replace_with_stub(
    module: &mut Module,
    id: FunctionId,
    slot: i32,
    prologue: impl FnOnce(&mut InstrSeqBuilder),
) -> Result<()> {
    let (table, ty) = (functions(module)?, module.funcs.get(id).ty());
    let (params, results) = module.types.params_results(ty);
    let (params, results) = (params.to_vec(), results.to_vec());
    let mut stub = FunctionBuilder::new(&mut module.types, &params, &results);
    let args: Vec<_> = params.iter().map(|ty| module.locals.add(*ty)).collect();
    let mut body = stub.func_body();
    prologue(&mut body);
    for arg in &args {
        body.local_get(*arg);
    }
    body.i32_const(slot).call_indirect(ty, table);
    module.funcs.get_mut(id).kind = FunctionKind::Local(stub.local_func(args));
    Ok(())
}

/// Returns the module's function table, which indirect calls go through.
fn functions(module: &Module) -> Result<walrus::TableId> {
    module.tables.main_function_table()?.context("the program has no table of functions")
}

/// Returns the indexes of the functions in `module` to move to the later-loaded WASM file. These are the functions that
/// `deferred::selector` matches, and any function that only moved functions can reach.
fn moved(module: &Module) -> BTreeSet<usize> {
    let is_deferred = deferred::selector();
    let is_later = |id: FunctionId| is_deferred(module.funcs.get(id).name.as_deref().unwrap_or_default());
    let needed = reach::needed(module, is_later);
    let is_moved = |function: &walrus::Function| {
        matches!(function.kind, FunctionKind::Local(_)) && !needed.contains(&function.id())
    };
    let functions = module.funcs.iter().enumerate();
    functions.filter(|(_, function)| is_moved(function)).map(|(place, _)| place).collect()
}

/// A function, table, memory or global that the later-loaded WASM file imports from the first WASM file. The field
/// `place` is its index among the module's items of the same `kind`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Wanted {
    name: String,
    kind: Kind,
    place: usize,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Function,
    Table,
    Memory,
    Global,
}

/// Turns `module`, a copy of the whole program, into a WASM file that the page loads later. It imports the
/// functions that are not `moved`, and adds those of `piece` to the function table from index `first_slot`.
///
/// Returns the items that this file must import from the first one.
fn keep_moved(
    module: &mut Module,
    moved: &BTreeSet<usize>,
    piece: &BTreeSet<usize>,
    first_slot: u64,
) -> Result<Vec<Wanted>> {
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
        // The import must accept a table of any size.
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
    let offset = ConstExpr::Value(Value::I32(i32::try_from(first_slot)?));
    let functions = piece.iter().map(|place| ids[*place]).collect();
    let element = module.elements.add(ElementKind::Active { table, offset }, ElementItems::Functions(functions));
    module.tables.get_mut(table).elem_segments.insert(element);
    walrus::passes::gc::run(module);

    let used: BTreeSet<_> = module.imports.iter().map(walrus::Import::id).collect();
    let requested = places.into_iter().filter(|(import, ..)| used.contains(import));
    Ok(requested
        .map(|(import, kind, place)| Wanted { name: module.imports.get(import).name.clone(), kind, place })
        .collect())
}

/// Turns `module`, the page's whole WASM program, into its first file. Exports `requested` for use by the
/// later files.
///
/// Each function in `moved` becomes a stub that loads the later files if necessary, then calls the real function
/// through the function table. `slots` is that table's original size.
fn keep_others(module: &mut Module, moved: &BTreeSet<usize>, slots: u64, requested: &BTreeSet<Wanted>) -> Result<()> {
    let table = functions(module)?;
    let is_here = module.globals.add_local(ValType::I32, true, false, ConstExpr::Value(Value::I32(0)));
    module.exports.add(IS_HERE, is_here);
    let ty = module.types.add(&[ValType::I32], &[]);
    let (bring, _) = module.add_import_func("./lab-web_bg.js", "bring_later", ty);
    let ids: Vec<FunctionId> = module.funcs.iter().map(walrus::Function::id).collect();
    for (slot, place) in moved.iter().enumerate() {
        let slot = i32::try_from(slot)?;
        replace_with_stub(module, ids[*place], i32::try_from(slots)? + slot, |body| {
            body.global_get(is_here).if_else(None, |_| {}, |missing| _ = missing.i32_const(slot).call(bring));
        })?;
    }
    let all = module.tables.get_mut(table);
    all.initial = slots + moved.len() as u64;
    all.maximum = all.maximum.map(|maximum| maximum.max(all.initial));
    for Wanted { name, kind, place } in requested {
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

    /// Returns a module in which `main` calls a deferred function, which has a helper of its own and a shared one.
    fn program() -> Vec<u8> {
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
        let later = function(&mut module, "lab_client::tool::run", &[helper, shared]);
        let main = function(&mut module, "main", &[later, shared]);
        module.exports.add("main", main);
        module.exports.add("table", table);
        module.emit_wasm()
    }

    #[test]
    fn a_large_later_part_is_divided_into_files_with_their_own_table_slots() {
        let Parts { first, later, .. } = split_in_pieces(&program(), 1).unwrap();
        let slot = |file: &Vec<u8>| {
            let module = Module::from_buffer(file).unwrap();
            match module.elements.iter().next().unwrap().kind {
                ElementKind::Active { offset: ConstExpr::Value(Value::I32(slot)), .. } => slot,
                _ => panic!("the file does not fill the table"),
            }
        };
        assert_eq!(later.iter().map(slot).collect::<Vec<_>>(), [1, 2]);
        // The helper's stub is in the file of its caller, and not in the first one.
        let own = |file: &Vec<u8>| Module::from_buffer(file).unwrap().funcs.iter_local().count();
        assert_eq!((own(&first), later.iter().map(own).sum()), (3, 3));
    }

    #[test]
    fn a_helper_moves_only_if_the_first_file_does_not_call_it() {
        let Parts { first, later, names } = split(&program()).unwrap();
        assert_eq!(names.iter().collect::<BTreeSet<_>>().len(), 2, "{names:?}");
        assert!(names.iter().any(|name| name == "lab_client::tool::run") && names.iter().any(|name| name == "helper"));
        let [first, later] = [&first, &later[0]].map(|file| Module::from_buffer(file).unwrap());
        let own = |module: &Module| module.funcs.iter_local().count();
        // The first file has a stub for the deferred function, and none for the helper.
        assert_eq!((own(&first), own(&later)), (3, 2));
        assert_eq!(
            later.imports.iter().filter(|import| matches!(import.kind, walrus::ImportKind::Function(_))).count(),
            1
        );
        assert_eq!(first.tables.iter().map(|table| table.initial).sum::<u64>(), 3);
    }
}
