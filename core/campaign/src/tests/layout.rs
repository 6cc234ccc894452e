//! Checks the layout of every different board that the search meets, at a laptop's and at phones' sizes.

use lab_drawing::{Content, Slot, board::draw, check, geometry::Rect};
use lab_picture::board::Board;

use super::search::Faults;
use crate::{
    board::board,
    turn::{Line, offered_moves},
};

/// The widths of the stage, each with the height that the window leaves for the board.
const STAGES: [(f64, f64); 3] = [(1200.0, 310.0), (360.0, 376.0), (440.0, 376.0)];

#[derive(Default)]
pub(super) struct Seen(Vec<Board>);

pub(super) fn check(line: &Line, has_buttons: bool, faults: &mut Faults) {
    let board = board(line, &if has_buttons { offered_moves(line) } else { Vec::new() });
    if faults.boards.0.contains(&board) {
        return;
    }

    for (width, height) in STAGES {
        let drawing = draw(&board, width);
        let mut found = check::overlaps(&drawing);
        found.extend((drawing.height > height).then(|| format!("the board is {} high", drawing.height)));

        let mut names = Vec::new();
        let mut buttons = 0;
        for block in &drawing.blocks {
            found.extend(names.contains(&&block.names[0]).then(|| format!("two blocks are {}", block.names[0])));
            names.push(&block.names[0]);
            block.walk(Rect::default(), &mut |inner, _| {
                buttons += usize::from(matches!(inner.content, Content::Slot(Slot::Control(_))));
            });
        }
        found.extend((buttons != board.buttons.len()).then(|| "a move has no button".into()));
        for fault in found {
            faults.add(format!("at {width} px, {fault}"), line);
        }
    }
    faults.boards.0.push(board);
}
