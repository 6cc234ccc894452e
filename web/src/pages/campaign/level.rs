//! One level: its goal, its board and the panel below. It sends the player's commands to the `Game`.

use std::rc::Rc;

use gloo::timers::callback::Timeout;
use lab_campaign::{Command, Game, Level, Mood, Screen, Stock};
use lab_common::text::count;
use lab_drawing::{Block, Slot, board};
use lab_picture::board::Board;
use web_sys::HtmlElement;
use yew::prelude::*;

use super::panel::PanelView;
use crate::{
    base::{
        dom,
        hooks::{use_heading, use_keys, use_size},
        icon::Glyph,
    },
    views::drawing::Painter,
};

/// The delay after which the game simulates the next stop. By then, the browser has painted the current one.
const LOOK_AHEAD_MS: u32 = 60;
/// A press must not dismiss a result, or a stop that a replay has just reached, unread. The buttons wait for this long.
const RESULT_GUARD_MS: f64 = 600.0;

#[derive(Properties, PartialEq)]
pub(super) struct LevelProps {
    pub level: &'static Level,
    /// The number of moves of the friend who sent the link.
    pub rival: Option<usize>,
    pub onwin: Callback<usize>,
}

#[component]
pub(super) fn LevelPage(props: &LevelProps) -> Html {
    let level = props.level;
    let game = use_mut_ref(|| Game::new(level));
    let commands = use_mut_ref(|| 0_u32);
    let guarded_until = use_mut_ref(|| 0.0);
    let redraw = use_force_update();
    let heading = use_heading();
    let primary = use_node_ref();

    let send = use_callback((), {
        let game = game.clone();
        let commands = commands.clone();
        let guarded_until = guarded_until.clone();
        let primary = primary.clone();
        let redraw = redraw.clone();
        move |command: Command, ()| {
            game.borrow_mut().send(command);
            *commands.borrow_mut() += 1;
            if matches!(command, Command::Tick)
                || matches!(command, Command::Next | Command::Skip) && game.borrow().has_ended()
            {
                *guarded_until.borrow_mut() = js_sys::Date::now() + RESULT_GUARD_MS;
            }
            // Most buttons disappear when they are pressed, and would take the keyboard focus with them.
            if !matches!(command, Command::Tick | Command::Hint | Command::Undo) {
                dom::focus_node(&primary);
            }
            redraw.force_update();
        }
    });

    let Screen { goal: [before, stressed, after], conditions, hand, board, panel, tick_ms } = game.borrow().screen();
    let moves = game.borrow().winning_moves();
    use_effect_with((moves, level), {
        let onwin = props.onwin.clone();
        move |(moves, _)| moves.iter().for_each(|moves| onwin.emit(*moves))
    });
    use_effect_with(*commands.borrow(), {
        let game = game.clone();
        let send = send.clone();
        move |_| {
            let timer = match tick_ms {
                Some(ms) => Timeout::new(ms, move || send.emit(Command::Tick)),
                None => Timeout::new(LOOK_AHEAD_MS, move || {
                    let has_changed = game.borrow_mut().look_ahead();
                    if has_changed {
                        redraw.force_update();
                    }
                }),
            };
            move || drop(timer)
        }
    });
    let on_key = use_callback((send.clone(), primary.clone()), on_key);
    use_keys(on_key);

    let is_guarded = Callback::from(move |()| js_sys::Date::now() < *guarded_until.borrow());
    let solution = if panel.mood == Mood::Defended { game.borrow().solution_link() } else { None };
    html! {
        <main class={classes!("lr-level", board.coach.is_some().then_some("is-coached"))}>
            if let Some(moves) = props.rival {
                <p class="lr-rival">{ format!("A friend won this level with {}. Can you?", count(moves, "move")) }</p>
            }
            <h1 tabindex="-1" ref={heading}>{ before }<em>{ stressed }</em>{ after }</h1>
            <div class="lr-goals">
                { for conditions.map(condition) }
                <p class="lr-hand">{ "Moves left:" }{ for hand.iter().map(stock) }</p>
            </div>
            <Stage board={Rc::new(board)} send={send.clone()} />
            <PanelView {level} {panel} {moves} {solution} {send} {primary} {is_guarded} />
        </main>
    }
}

fn on_key(event: KeyboardEvent, (send, primary): &(Callback<Command>, NodeRef)) {
    if event.alt_key() || event.ctrl_key() || event.meta_key() || event.repeat() {
        return;
    }
    match event.key().as_str() {
        "ArrowRight" => primary.cast::<HtmlElement>().iter().for_each(HtmlElement::click),
        "ArrowLeft" => send.emit(Command::Undo),
        _ => {}
    }
}

fn condition((text, holds): (&'static str, bool)) -> Html {
    html! {
        <p class={classes!("lr-condition", holds.then_some("is-met"))}>
            <Glyph name={if holds { "done" } else { "todo" }} />{ text }<span class="hide">{ if holds { ": yes" } else { ": not yet" } }</span>
        </p>
    }
}

fn stock(stock: &Stock) -> Html {
    html! {
        <b class={classes!((stock.left == 0).then_some("is-spent"))} role="img" aria-label={format!("{}: {} left", stock.label, stock.left)}>
            { stock.label }{ for (0..stock.dealt).map(|index| html! { <i class={classes!((index < stock.left).then_some("is-left"))} /> }) }
        </b>
    }
}

#[derive(Properties, PartialEq)]
struct StageProps {
    board: Rc<Board>,
    send: Callback<Command>,
}

#[component]
fn Stage(StageProps { board, send }: &StageProps) -> Html {
    let stage = use_node_ref();
    let (space, _) = use_size(&stage);
    let drawing = board::draw(board, space);

    let fill = |_: &Block, slot: &Slot| {
        let &Slot::Control(index) = slot else { return Html::default() };
        let button = &board.buttons[index];
        html! {
            <button class="lr-move" aria-label={button.name.clone()} onclick={send.reform(move |_| Command::Move(index))}>
                <Glyph name="bolt" />{ if drawing.is_narrow { button.short_label } else { button.label } }
            </button>
        }
    };
    let painter = Painter { lit: Rc::default(), handles: &[], fill: &fill, view: None };
    let zoom = (space / drawing.width).min(1.0);
    let style = format!("width:{}px;height:{:.0}px;zoom:{zoom:.3}", drawing.width, drawing.height);
    html! {
        <section class="lr-stage" aria-label="Board" ref={stage}>
            <div class={classes!("dr-picture", "lr-board", drawing.is_narrow.then_some("is-narrow"))} {style}>
                { painter.paint(&drawing, Html::default()) }
            </div>
        </section>
    }
}
