//! Finds the functions of a WASM module that can run without passing through a deferred function.
//!
//! An indirect call needs a function pointer, which comes from a constant in the code or from static data such as a
//! vtable. The search follows both, as a conservative garbage collector does: any number that could be a pointer is
//! treated as one. A function that it misses still runs, but only after the later files have loaded.

use std::collections::{BTreeMap, BTreeSet};

use walrus::{
    ConstExpr, DataKind, ElementItems, ElementKind, ExportItem, FunctionId, FunctionKind, Module,
    ir::{Call, Const, Load, Value, Visitor, dfs_in_order},
};

/// Returns the functions that the exports of `module` can reach without entering one for which `is_deferred` holds.
pub(super) fn needed(module: &Module, is_deferred: impl Fn(FunctionId) -> bool) -> BTreeSet<FunctionId> {
    let uses: BTreeMap<FunctionId, Uses> = module.funcs.iter().map(|it| (it.id(), Uses::of(&it.kind))).collect();
    let (table, data) = (table(module), StaticData::of(module, uses.values().flat_map(|it| &it.numbers)));
    let exported = module.exports.iter().filter_map(|export| match export.item {
        ExportItem::Function(function) => Some(function),
        _ => None,
    });
    let roots: BTreeSet<FunctionId> = exported.chain(module.start).collect();
    let (mut functions, mut numbers) = (Vec::from_iter(roots.iter().copied()), Vec::<u32>::new());
    let (mut needed, mut seen) = (BTreeSet::new(), BTreeSet::new());
    loop {
        if let Some(id) = functions.pop() {
            if (roots.contains(&id) || !is_deferred(id)) && needed.insert(id) {
                functions.extend(&uses[&id].calls);
                numbers.extend(&uses[&id].numbers);
            }
        } else if let Some(number) = numbers.pop() {
            if seen.insert(number) {
                functions.extend(table.get(&number));
                numbers.extend(data.object_at(number));
            }
        } else {
            return needed;
        }
    }
}

/// The functions that one function calls directly, and the numbers in its code that may be pointers.
#[derive(Default)]
struct Uses {
    calls: Vec<FunctionId>,
    numbers: Vec<u32>,
}

impl Uses {
    fn of(function: &FunctionKind) -> Self {
        let mut uses = Self::default();
        if let FunctionKind::Local(function) = function {
            dfs_in_order(&mut uses, function, function.entry_block());
        }
        uses
    }
}

impl Visitor<'_> for Uses {
    fn visit_call(&mut self, call: &Call) {
        self.calls.push(call.func);
    }

    fn visit_const(&mut self, constant: &Const) {
        if let Value::I32(number) = constant.value {
            self.numbers.push(number.cast_unsigned());
        }
    }

    fn visit_load(&mut self, load: &Load) {
        // A small offset selects a field. A large one is the address of a static.
        self.numbers.extend(u32::try_from(load.arg.offset).ok().filter(|offset| *offset > u32::from(u16::MAX)));
    }
}

/// Returns the functions in the function table, by the value of their pointers.
fn table(module: &Module) -> BTreeMap<u32, FunctionId> {
    let mut table = BTreeMap::new();
    for element in module.elements.iter() {
        if let ElementKind::Active { offset: ConstExpr::Value(Value::I32(first)), .. } = element.kind
            && let ElementItems::Functions(functions) = &element.items
        {
            table.extend((first.cast_unsigned()..).zip(functions.iter().copied()));
        }
    }
    table
}

/// The initial memory, divided into objects at each address that the code or the memory itself mentions.
struct StaticData {
    words: BTreeMap<u32, u32>,
    starts: BTreeSet<u32>,
}

impl StaticData {
    fn of<'a>(module: &Module, in_code: impl Iterator<Item = &'a u32>) -> Self {
        let mut words = BTreeMap::<u32, u32>::new();
        for segment in module.data.iter() {
            if let DataKind::Active { offset: ConstExpr::Value(Value::I32(start)), .. } = segment.kind {
                for (address, byte) in (start.cast_unsigned()..).zip(&segment.value) {
                    *words.entry(address & !3).or_default() |= u32::from(*byte) << (address % 4 * 8);
                }
            }
        }
        let starts = in_code.copied().chain(words.values().copied()).collect();
        Self { words, starts }
    }

    /// Returns the aligned words of the object that starts at `address`.
    fn object_at(&self, address: u32) -> impl Iterator<Item = u32> {
        let end = self.starts.range(address..).find(|start| **start > address).copied().unwrap_or(u32::MAX);
        self.words.range(address..end).map(|(_, word)| *word)
    }
}

#[cfg(test)]
mod tests {
    use walrus::FunctionBuilder;

    use super::*;

    #[test]
    fn a_method_is_needed_only_if_needed_code_mentions_its_vtable() {
        let mut module = Module::default();
        let mut function = |number: i32, calls: &[FunctionId]| {
            let mut builder = FunctionBuilder::new(&mut module.types, &[], &[]);
            builder.func_body().i32_const(number).drop();
            for callee in calls {
                builder.func_body().call(*callee);
            }
            builder.finish(Vec::new(), &mut module.funcs)
        };
        let (early_method, late_method) = (function(0, &[]), function(0, &[]));
        let deferred = function(1004, &[]);
        let main = function(1000, &[deferred]);
        module.exports.add("main", main);
        let at = |number| ConstExpr::Value(Value::I32(number));
        let table = module.tables.add_local(false, 3, None, walrus::RefType::FUNCREF);
        let methods = ElementItems::Functions(vec![early_method, late_method]);
        module.elements.add(ElementKind::Active { table, offset: at(1) }, methods);
        let memory = module.memories.add_local(false, false, 1, None, None);
        module.data.add(DataKind::Active { memory, offset: at(1000) }, vec![1, 0, 0, 0, 2, 0, 0, 0]);

        assert_eq!(needed(&module, |id| id == deferred), [early_method, main].into());
        assert_eq!(needed(&module, |_| false).len(), 4);
    }
}
