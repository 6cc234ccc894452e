//! Plays levels by the names of their buttons.

use lab_picture::board::Body;
use lab_sim::sim::{Session, World};

use crate::{Command, Game, Mood, levels, state::ORDERS};

/// The presses that each level's second hint describes. "OK" presses Next until the shop says OK.
const ANSWERS: [&str; 11] = [
    "Drop the order",
    "Next, Destroy disk of broker 1",
    "Next, Drop the copy for broker 2, Crash broker 1",
    "Cut link to broker 2, Cut link to broker 3, OK, Destroy disk of broker 1",
    "Cut link to broker 2, OK, Crash broker 1, Crash broker 3",
    "Next, Next, Next, Drop the reply",
    "Next, Crash worker 1",
    "Next, Crash worker 1",
    "Crash the shop",
    "OK, Unplug the rack",
    "OK, Crash broker 2, Crash broker 3, Next, Unplug rack A",
];

fn play(number: usize, presses: &str) -> Game {
    let mut game = Game::new(&levels()[number - 1]);
    for name in presses.split(", ") {
        let screen = game.screen();
        match screen.board.buttons.iter().position(|button| button.name == name) {
            Some(index) => game.send(Command::Move(index)),
            None if name == "Next" => game.send(Command::Next),
            None if name == "OK" => next_until(&mut game, |game| game.screen().board.shop.is_confirmed),
            None => panic!("level {number} has no button \"{name}\" at \"{}\"", screen.panel.text),
        }
        game.look_ahead();
    }
    game
}

fn next_until(game: &mut Game, holds: impl Fn(&Game) -> bool) {
    for _ in 0..40 {
        if holds(game) {
            return;
        }
        println!("{} {}", game.screen().panel.later, game.screen().panel.text);
        game.send(Command::Next);
    }
    panic!("Next leads nowhere from \"{}\"", game.screen().panel.text);
}

fn finish(game: &mut Game) -> Mood {
    next_until(game, |game| matches!(game.screen().panel.mood, Mood::Won | Mood::Failed | Mood::Defended));
    game.screen().panel.mood
}

#[test]
fn each_answer_wins_at_par_and_fails_against_the_defence() {
    for (level, answer) in levels().iter().zip(ANSWERS) {
        println!("\n{}", level.title);
        let mut game = play(level.number, answer);
        assert_eq!((finish(&mut game), game.winning_moves()), (Mood::Won, Some(level.par)), "{}", level.title);
        game.send(Command::Defend);
        assert_eq!(finish(&mut game), Mood::Defended);
        println!("{}", game.screen().panel.text);
    }
}

#[test]
fn a_power_cut_that_comes_too_early_is_explained() {
    let mut game = play(11, "OK, Crash broker 2, Crash broker 3, Unplug rack A");
    assert_eq!(finish(&mut game), Mood::Failed);
    assert!(game.screen().panel.text.contains("had not yet noticed the crash of broker 3"));
}

#[test]
fn the_board_shows_the_charge_that_the_bank_rejects() {
    let mut game = play(9, ANSWERS[8]);
    finish(&mut game);
    game.send(Command::Defend);
    finish(&mut game);
    let Body::Billing(billing) = game.screen().board.body else { panic!("the level is about billing") };
    assert_eq!(billing.charges.last().unwrap().note, "rejected");
}

#[test]
fn a_drop_that_needs_no_repair_wins_immediately() {
    assert_eq!(play(1, "Drop the order").screen().panel.mood, Mood::Won);
}

#[test]
fn a_failed_attempt_names_what_saved_the_order_and_its_move_can_be_undone() {
    let mut game = play(3, "Next");
    let before = game.screen();
    game.send(Command::Move(before.board.buttons.iter().position(|it| it.name == "Crash broker 1").unwrap()));
    assert_eq!(finish(&mut game), Mood::Failed);
    assert!(game.screen().panel.text.starts_with("The copy for broker 2 was already on the wire"));

    game.send(Command::Undo);
    assert_eq!(game.screen(), before);
}

#[test]
fn playing_again_after_the_defence_returns_to_the_undefended_level() {
    let mut game = play(1, "Drop the order");
    game.send(Command::Defend);
    assert_eq!(game.screen().board.shop.setting, "acks=1");
    game.send(Command::Rewind(0));
    assert_eq!((game.screen().board.shop.setting.as_str(), game.winning_moves()), ("acks=0", None));
}

#[test]
fn the_link_of_a_solution_replays_the_loss() {
    let mut game = play(10, ANSWERS[9]);
    finish(&mut game);
    let session = Session::from_link(&game.solution_link().unwrap()).unwrap();
    let cursor = session.actions.last().unwrap().0;
    let world = World::from_session(&Session { cursor, ..session }).unwrap();

    let records = world.stored_records(lab_common::id::NodeId(1), &lab_common::id::TopicPartition::new(ORDERS, 0));
    assert_eq!(Vec::from_iter(records.iter().map(|it| it.record.value.as_str())), ["rice", "jam"]);
    assert_eq!(world.violations(), [""; 0]);
}
