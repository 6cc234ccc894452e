//! The browser's animation frames, which drive playback.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};

use wasm_bindgen::{JsCast, closure::Closure};
use yew::prelude::*;

/// The maximum elapsed time that is reported for one animation frame. Without it, playback would jump far ahead when a
/// hidden browser tab becomes visible again.
const LONGEST_FRAME_MS: f64 = 250.0;

type FrameClosure = Rc<RefCell<Option<Closure<dyn FnMut(f64)>>>>;

#[derive(Properties, PartialEq)]
pub(crate) struct FramesProps {
    pub is_running: bool,
    /// Receives the milliseconds since its previous call, capped at `LONGEST_FRAME_MS`.
    pub on_frame: Callback<f64>,
}

/// Calls `on_frame` in each animation frame by which the effects of the previous call have run. It renders nothing.
///
/// After a slow render, Yew's scheduler yields before the effects, and a new update would overtake them. On a slow
/// device, they would then never run, and the wires would stay where the cards used to be.
#[component]
pub(crate) fn Frames(FramesProps { is_running, on_frame }: &FramesProps) -> Html {
    // Yew runs this effect in the same batch as those of all other components that have rendered.
    let is_drawing = use_memo((), |()| Cell::new(false));
    let redraw = use_force_update();
    let drawn = is_drawing.clone();
    use_effect(move || drawn.set(false));

    use_effect_with((*is_running, on_frame.clone()), move |(is_running, on_frame)| {
        let handle = Rc::new(Cell::new(None::<i32>));
        let closure: FrameClosure = Rc::default();
        if *is_running {
            let again = Rc::clone(&closure);
            let next = Rc::clone(&handle);
            let on_frame = on_frame.clone();
            let mut last = None::<f64>;
            *closure.borrow_mut() = Some(Closure::new(move |now: f64| {
                next.set(request(&again));
                if is_drawing.get() {
                    return;
                }

                let elapsed = last.map_or(0.0, |last| now - last).clamp(0.0, LONGEST_FRAME_MS);
                last = Some(now);
                is_drawing.set(true);
                on_frame.emit(elapsed);
                redraw.force_update();
            }));
            handle.set(request(&closure));
        }

        move || {
            if let Some(id) = handle.take() {
                let _ = gloo::utils::window().cancel_animation_frame(id);
            }
            // Drop the closure in a later task, because this cleanup may run inside the closure itself.
            gloo::timers::callback::Timeout::new(0, move || drop(closure.borrow_mut().take())).forget();
        }
    });
    Html::default()
}

fn request(closure: &FrameClosure) -> Option<i32> {
    let closure = closure.borrow();
    gloo::utils::window().request_animation_frame(closure.as_ref()?.as_ref().unchecked_ref()).ok()
}
