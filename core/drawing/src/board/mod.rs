//! The boards of "Lose a record". `cluster` has a row for each broker, and `billing` has two workers and a bank.
//!
//! A record that can travel is an outermost block, which has the same name on its wire and in its log. The page can
//! therefore move it from one stop to the next. Each button is a [`Slot::Control`](crate::Slot::Control).

mod billing;
mod cluster;
mod racks;
mod sheet;

use std::rc::Rc;

use lab_picture::board::{Board, Body};

use self::sheet::Sheet;
use crate::{
    drawing::{Drawing, Motion},
    text::{SMALLEST_PX, Text},
};

/// The width of a board on a laptop, and the space from which that board is used.
const WIDE_PX: f64 = 1200.0;
const WIDE_FROM_PX: f64 = 900.0;
/// The least and the greatest width of a board on a phone.
const NARROW_PX: [f64; 2] = [360.0, 440.0];

/// Lays `board` out for a stage that is `space` wide. The result can be a little wider, and the page then scales it.
pub fn draw(board: &Board, space: f64) -> Drawing {
    let is_narrow = space < WIDE_FROM_PX;
    let width = if is_narrow { space.clamp(NARROW_PX[0], NARROW_PX[1]) } else { WIDE_PX };
    let mut sheet = Sheet::new(board, width, is_narrow);
    let bottom = match &board.body {
        Body::Cluster(cluster) if cluster.racks > 0 => racks::draw(&mut sheet, cluster),
        Body::Cluster(cluster) => cluster::draw(&mut sheet, cluster),
        Body::Billing(billing) => billing::draw(&mut sheet, billing),
    };

    let legend = Text::markdown(&board.legend, sheet.either(15.0, SMALLEST_PX)).class("dr-faint").centered();
    let legend = legend.block(width).at(0.0, bottom + sheet.either(10.0, 4.0)).class("lr-legend").named("legend");
    let height = legend.frame.bottom();

    let (blocks, wires) = sheet.finish();
    Drawing {
        width,
        height,
        heights: [height; 2],
        is_narrow,
        blocks: blocks.into_iter().chain([legend]).map(Rc::new).collect(),
        motions: vec![Motion { class: "is-board", wires, routes: Vec::new() }],
        ..Drawing::default()
    }
}
