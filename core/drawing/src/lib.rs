//! Lays a picture out for a size, without a browser. The result is a [`Drawing`], which the page only paints.
//!
//! [`rows::draw`] stacks the rows of a picture. The kinds of row with wires of their own have a module each: `nodes`,
//! `system`, `tiers` and `traffic`. [`callouts`] then finds the callouts' places, and [`check`] lists a drawing's
//! faults.
//!
//! A layout decides the position and font size of every block, and `static/css/drawing.css` gives the classes their
//! colours. Callouts, wires and flights get their styles, including font sizes, from `callouts.css` and `motion.css`.
#![forbid(unsafe_code)]

mod block;
pub mod board;
pub mod callouts;
pub mod check;
mod drawing;
pub mod geometry;
pub mod home;
pub mod map;
mod nodes;
pub mod rows;
pub mod style;
mod system;
mod text;
mod tiers;
mod traffic;

pub use self::{
    block::{Block, BlockKind, Content, Slot},
    drawing::{Drawing, Motion, Route, Wire, WireEnd},
    text::{Align, Run, RunContent, Text, Wrap},
};
