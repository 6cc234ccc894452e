//! Orders a module's functions by name, which puts the instances of each generic function side by side. Gzip finds a
//! repetition only within 32 KiB, and wasm-bindgen orders functions by size, which scatters those instances.
//! The order saves an eighth of the download.

use std::{collections::BTreeMap, convert::Infallible};

use anyhow::{Result, ensure};
use wasm_encoder::{
    CodeSection, FunctionSection, Module,
    reencode::{self, Reencode},
};
use wasmparser::{
    CodeSectionReader, CustomSectionReader, FunctionSectionReader, KnownCustom, Name, Parser, Payload, TypeRef,
};

type Reencoded<T> = Result<T, reencode::Error<Infallible>>;

/// Returns the module `wasm` with its functions in the order of their names, and without the section of those names.
pub(crate) fn by_name(wasm: &[u8]) -> Result<Vec<u8>> {
    let mut ordered = Module::new();
    Order::of(wasm)?.parse_core_module(&mut ordered, Parser::new(0), wasm)?;

    let ordered = ordered.finish();
    wasmparser::validate(&ordered)?;
    Ok(ordered)
}

/// A permutation of the functions that a module defines. Imported functions have the lowest indexes, and keep them.
struct Order {
    /// The old position of each function's definition, in the new order.
    positions: Vec<usize>,
    /// The new index of each function, by its old index.
    indexes: Vec<u32>,
}

impl Order {
    fn of(wasm: &[u8]) -> Result<Self> {
        let mut imported = 0;
        let mut defined = 0;
        let mut names = BTreeMap::new();
        for payload in Parser::new(0).parse_all(wasm) {
            match payload? {
                Payload::ImportSection(imports) => {
                    for import in imports.into_imports() {
                        imported += u32::from(matches!(import?.ty, TypeRef::Func(_)));
                    }
                }
                Payload::FunctionSection(functions) => defined = functions.count(),
                Payload::CustomSection(section) => names.extend(function_names(&section)?),
                _ => {}
            }
        }
        ensure!(!names.is_empty(), "the module has no names of functions");

        let mut old_indexes = Vec::from_iter(imported..imported + defined);
        old_indexes.sort_by_key(|index| names.get(index).map(|name| without_hash(name)));

        let mut indexes = Vec::from_iter(0..imported + defined);
        for (new, old) in (imported..).zip(&old_indexes) {
            indexes[*old as usize] = new;
        }
        Ok(Self { positions: old_indexes.iter().map(|old| (old - imported) as usize).collect(), indexes })
    }
}

fn function_names<'a>(section: &CustomSectionReader<'a>) -> Result<Vec<(u32, &'a str)>> {
    let KnownCustom::Name(subsections) = section.as_known() else { return Ok(Vec::new()) };
    let mut names = Vec::new();
    for subsection in subsections {
        let Name::Function(functions) = subsection? else { continue };
        for function in functions {
            let function = function?;
            names.push((function.index, function.name));
        }
    }
    Ok(names)
}

/// Removes the hash that ends a symbol, so that the instances of a function stay in the order of their sizes.
fn without_hash(name: &str) -> &str {
    let is_hash = |rest: &str| rest.get(..16).is_some_and(|it| it.bytes().all(|digit| digit.is_ascii_hexdigit()));
    name.rsplit_once("::h").filter(|(_, rest)| is_hash(rest)).map_or(name, |(path, _)| path)
}

impl Reencode for Order {
    type Error = Infallible;

    fn function_index(&mut self, old: u32) -> Reencoded<u32> {
        Ok(self.indexes[old as usize])
    }

    fn parse_function_section(&mut self, out: &mut FunctionSection, old: FunctionSectionReader<'_>) -> Reencoded<()> {
        let types = old.into_iter().collect::<Result<Vec<_>, _>>()?;
        for position in &self.positions {
            out.function(types[*position]);
        }
        Ok(())
    }

    fn parse_code_section(&mut self, out: &mut CodeSection, old: CodeSectionReader<'_>) -> Reencoded<()> {
        let bodies = old.into_iter().collect::<Result<Vec<_>, _>>()?;
        let positions = self.positions.clone();
        positions.into_iter().try_for_each(|position| self.parse_function_body(out, bodies[position].clone()))
    }

    fn parse_custom_section(&mut self, out: &mut Module, old: CustomSectionReader<'_>) -> Reencoded<()> {
        if old.name() == "name" { Ok(()) } else { reencode::utils::parse_custom_section(self, out, old) }
    }
}

#[cfg(test)]
mod tests {
    use wasm_encoder::{
        EntityType, ExportKind, ExportSection, Function, ImportSection, NameMap, NameSection, TypeSection,
    };

    use super::*;

    /// Returns a module with one import, and a function for each of `calls` that calls that index.
    fn module(calls: [u32; 3], exported: u32, names: &[&str]) -> Vec<u8> {
        let mut types = TypeSection::new();
        types.ty().function([], []);
        let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
        for callee in calls {
            let mut body = Function::new([]);
            body.instructions().call(callee).end();
            functions.function(0);
            code.function(&body);
        }

        let mut module = Module::new();
        module.section(&types).section(ImportSection::new().import("page", "log", EntityType::Function(0)));
        module.section(&functions).section(ExportSection::new().export("main", ExportKind::Func, exported));
        module.section(&code);
        if !names.is_empty() {
            let (mut map, mut section) = (NameMap::new(), NameSection::new());
            (1..).zip(names).for_each(|(index, name)| map.append(index, name));
            section.functions(&map);
            module.section(&section);
        }
        module.finish()
    }

    #[test]
    fn calls_and_exports_follow_their_functions() {
        let named = module([2, 3, 0], 1, &["main", "clone::hffffffffffffffff", "clone::h0000000000000000"]);
        assert_eq!(by_name(&named).unwrap(), module([2, 0, 1], 3, &[]));
        assert!(by_name(&module([2, 3, 0], 1, &[])).unwrap_err().to_string().contains("no names"));
    }
}
