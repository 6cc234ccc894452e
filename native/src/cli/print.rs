//! Prints tables and JSON. Names come from clients and brokers, so control characters are escaped here.

use std::{borrow::Cow, io::Write};

use lab_common::printable::printable;
use serde::Serialize;

pub(super) use crate::client::records::lines::to_json;

/// Prints `text` as one line to standard output, with control characters escaped.
pub(super) fn line(text: &str) {
    println!("{}", printable(text));
}

/// Prints one line to standard error. A write error is ignored, because there is nowhere left to report it.
pub(super) fn note(text: &str) {
    let _ = writeln!(std::io::stderr(), "{}", printable(text));
}

/// Prints one JSON value on one line.
pub(super) fn json(value: &impl Serialize) {
    println!("{}", to_json(value));
}

/// Prints rows under headings, each column as wide as its widest cell.
pub(super) fn table(headings: &[&str], rows: &[Vec<String>]) {
    let rows: Vec<Vec<Cow<'_, str>>> =
        rows.iter().map(|row| row.iter().map(|cell| printable(cell)).collect()).collect();
    let width = |column: usize| {
        let cells = rows.iter().map(|row| row[column].chars().count());
        cells.chain([headings[column].chars().count()]).max().unwrap_or_default()
    };
    let widths: Vec<usize> = (0..headings.len()).map(width).collect();
    let line = |cells: &mut dyn Iterator<Item = &str>| {
        // `format!` panics on a width above 65,535, which a long name can reach.
        let padded =
            cells.zip(&widths).map(|(cell, width)| cell.to_owned() + &" ".repeat(width - cell.chars().count()));
        println!("{}", padded.collect::<Vec<_>>().join("  ").trim_end());
    };
    line(&mut headings.iter().copied());
    for row in &rows {
        line(&mut row.iter().map(|cell| &**cell));
    }
}

/// Formats IDs as `1 2 3`, or as a dash if there are none.
pub(super) fn ids(ids: &[i32]) -> String {
    let list = ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
    if list.is_empty() { "-".into() } else { list }
}
