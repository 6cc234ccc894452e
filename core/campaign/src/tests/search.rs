//! Searches the moves of each level. It proves the par, that waiting does not win, and that no winning line survives the
//! defence. Every turn and ending on the way must have true sentences.
//!
//! With `LAB_FULL`, it finishes every line that the hand allows. Otherwise it finishes every line that is shorter than
//! par or has at most two moves, and a sample of the others.

use std::rc::Rc;

use super::{claims, layout};
use crate::{
    level::{Level, Setup, levels},
    run::Phase,
    turn::{Line, Turn, current, finished, moves_of, offered_moves, repeat},
    verdict::is_won,
};

/// Without `LAB_FULL`, one in this many of the longer lines is finished.
const SAMPLE: usize = 7;

struct Search {
    level: &'static Level,
    is_full: bool,
    /// The first turn against the defence, and that of the next level if it has the same goal and further changes.
    defended: Rc<Turn>,
    following: Option<Rc<Turn>>,
    lines: usize,
    finished: usize,
    /// The number of moves of each winning line.
    wins: Vec<usize>,
    faults: Faults,
}

/// The different faults that were found, each with the first line that has it.
#[derive(Default)]
pub(super) struct Faults {
    found: Vec<(String, String)>,
    pub(super) boards: layout::Seen,
}

impl Faults {
    pub(super) fn add(&mut self, fault: String, line: &Line) {
        if self.found.iter().all(|(known, _)| *known != fault) {
            let step = |turn: &Rc<Turn>| turn.made.map_or(format!("{:?}", turn.facts), |it| it.name(turn.setup()));
            self.found.push((fault, Vec::from_iter(line.iter().map(step)).join(" ")));
        }
    }
}

impl Search {
    /// Tries `line` without a further move, and then with each move at each of its remaining stops.
    fn explore(&mut self, line: &Line) {
        let moves = moves_of(line).count();
        self.lines += 1;
        if !self.is_full && moves >= self.level.par.max(3) && !self.lines.is_multiple_of(SAMPLE) {
            return;
        }

        let whole = finished(line);
        self.finished += 1;
        self.check_turns(&whole, line.len(), true);
        if is_won(self.level.goal, current(&whole).state()) {
            self.wins.push(moves);
            self.check_win(&whole);
        } else {
            claims::check_rescue(&whole, &mut self.faults);
        }

        for end in (line.len()..=whole.len()).take_while(|end| whole[end - 1].run.phase() == Phase::Play) {
            for chosen in offered_moves(&whole[..end]) {
                self.explore(&[&whole[..end], &[whole[end - 1].after(chosen)]].concat());
            }
        }
    }

    fn check_turns(&mut self, whole: &Line, from: usize, has_buttons: bool) {
        for end in from..=whole.len() {
            claims::check_turn(&whole[..end], &mut self.faults);
            layout::check(&whole[..end], has_buttons, &mut self.faults);
        }
    }

    fn check_win(&mut self, whole: &Line) {
        claims::check_moral(whole, &mut self.faults);

        let replay = repeat(whole, self.defended.clone());
        self.check_turns(&replay, 1, false);
        claims::check_rescue(&replay, &mut self.faults);
        if is_won(self.level.goal, current(&replay).state()) {
            self.faults.add("the line survives the defence".into(), whole);
        }
        if moves_of(&replay).next().is_none() {
            self.faults.add("no move can be repeated against the defence".into(), whole);
        }

        let next = self.following.clone().map(|first| repeat(whole, first));
        if next.is_some_and(|line| is_won(self.level.goal, current(&line).state())) {
            self.faults.add("the line also wins the next level".into(), whole);
        }
    }
}

fn prove(number: usize) {
    let level = &levels()[number - 1];
    let following = levels().get(number).filter(|next| next.goal == level.goal && !next.change.is_empty());
    let mut search = Search {
        level,
        is_full: std::env::var_os("LAB_FULL").is_some(),
        defended: Turn::first(Setup { level, is_defended: true }),
        following: following.map(|level| Turn::first(Setup { level, is_defended: false })),
        lines: 0,
        finished: 0,
        wins: Vec::new(),
        faults: Faults::default(),
    };
    search.explore(&[Turn::first(Setup { level, is_defended: false })]);

    println!("level {number}: {} of {} lines finished, {} win", search.finished, search.lines, search.wins.len());
    let faults = Vec::from_iter(search.faults.found.iter().map(|(fault, line)| format!("{fault}\n    in {line}")));
    assert!(faults.is_empty(), "level {number}:\n{}", faults.join("\n"));

    let fewest = search.wins.iter().min();
    assert!(fewest.is_none_or(|moves| *moves >= level.par.max(1)), "{fewest:?} moves win level {number}");
    // A sample can miss the wins at par, of which `playing` has one for each level.
    assert!(!search.is_full || fewest == Some(&level.par), "no line wins level {number} at par");
}

macro_rules! prove_levels {
    ($($name:ident = $number:literal),*) => {
        $(#[test]
        fn $name() {
            prove($number);
        })*

        #[test]
        fn every_level_is_searched() {
            assert_eq!([$($number),*].len(), levels().len());
        }
    };
}

prove_levels!(
    fire_and_forget = 1,
    only_copy = 2,
    early_ok = 3,
    all_means_one = 4,
    wrong_leader = 5,
    lost_reply = 6,
    commit_first = 7,
    commit_last = 8,
    exactly_once_twice = 9,
    only_in_memory = 10,
    last_replica_standing = 11
);
