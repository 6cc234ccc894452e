//! The dialog of Share: a link to this moment or step, and an `<iframe>` that plays it with the author's captions.

use std::rc::Rc;

use lab_runtime::machine::Time;
use wasm_bindgen_futures::spawn_local;
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::{
    base::{
        dom,
        handlers::{self, field_value},
        icon::Glyph,
        location::absolute,
    },
    state::{
        backend::{Backend, Session},
        context::{PageProps, use_lab},
        embedding::{
            Caption, Clip, Content, Embedding, MAX_CAPTION_CHARS, MAX_CAPTIONS, MAX_SECONDS, milliseconds, seconds,
        },
        lab::{Lab, usual_span},
    },
    views::widgets::command::{copy, use_copy_button},
};

/// The height at which the tallest pictures fit into an article's column, in CSS pixels.
const FRAME_HEIGHT: u32 = 720;

#[component]
pub(super) fn ShareForm(props: &PageProps) -> Html {
    let lab = use_lab();
    // The cluster may play on behind the dialog.
    let shared = use_memo((), |()| shared(&lab, props));
    match &*shared {
        Ok(shared) => html! { <Shared ..shared.clone() /> },
        Err(why) => html! { <p role="alert">{ why }</p> },
    }
}

/// Returns the lesson's step if the cluster still follows it, and otherwise the session.
fn shared(lab: &Lab, PageProps { snapshot, ui }: &PageProps) -> Result<SharedProps, String> {
    let link = lab.cluster(Backend::share)?.trim_start_matches("s=").to_owned();
    let session = Session::from_link(&link).map_err(|error| error.to_string())?;
    let title = snapshot.course.as_ref().map_or("A Kafka cluster", |course| &course.title).to_owned();
    if let Some((course, lesson)) = snapshot.course.as_ref().zip(lab.lesson()) {
        let is_untouched = match &course.directed {
            // The address of a free step would not hold the learner's settings.
            Some(view) => !view.is_altered && view.tries.is_empty(),
            None => !course.is_incident || session.actions.is_empty(),
        };
        if is_untouched {
            let step = Some(lesson.steps[course.step].name.clone());
            // A step's clock begins at zero.
            let span = course.directed.as_ref().and_then(|view| view.span);
            let now_ms = span.map_or(0, |(start, _)| snapshot.now.ms_since(start));
            let is_free = course.directed.as_ref().is_some_and(|view| !view.knobs.is_empty());
            // The view plays a free step's solution, whose length is not known here.
            let length_ms = span.filter(|_| !is_free).map(|(start, end)| end.ms_since(start));
            return Ok(SharedProps {
                content: Content::Step { lesson: course.name.clone(), step },
                title,
                now_ms,
                length_ms,
            });
        }
    }
    let (start, end) = usual_span(&session);
    let rounded = |time: Time| time.as_ms() / 100 * 100;
    let clip = Clip {
        link,
        scene: ui.scene,
        partition: Some(ui.partition.clone()),
        from_ms: Some(rounded(start)),
        until_ms: Some(rounded(end)),
    };
    Ok(SharedProps { content: Content::Session(clip), title, now_ms: rounded(snapshot.now), length_ms: None })
}

#[derive(Clone, Properties, PartialEq)]
struct SharedProps {
    content: Content,
    title: String,
    /// The time that the embedded view's clock has at this moment.
    now_ms: u64,
    /// The simulated time that a step takes, if it is known.
    length_ms: Option<u64>,
}

/// The form's fields as they are typed.
#[derive(Clone, Default, PartialEq)]
struct Draft {
    from: String,
    until: String,
    /// Each caption's time and text.
    captions: Vec<(String, String)>,
}

/// Writes the text of one field into the draft.
type Change = Rc<dyn Fn(&mut Draft, String)>;

impl Draft {
    fn of(content: &Content) -> Self {
        let Content::Session(clip) = content else { return Self::default() };
        let text = |ms: Option<u64>| ms.map(seconds).unwrap_or_default();
        Self { from: text(clip.from_ms), until: text(clip.until_ms), captions: Vec::new() }
    }

    fn embedding(&self, content: &Content, length_ms: Option<u64>) -> Result<Embedding, String> {
        let mut end_ms = length_ms;
        let mut embedding = Embedding::new(content.clone());
        if let Content::Session(clip) = &mut embedding.content {
            clip.from_ms = Some(milliseconds(&self.from)?);
            clip.until_ms = Some(milliseconds(&self.until)?);
            if clip.until_ms <= clip.from_ms {
                return Err("The end must be later than the start.".into());
            }
            end_ms = clip.until_ms;
        }
        for (at, text) in self.captions.iter().filter(|(_, text)| !text.trim().is_empty()) {
            let at_ms = milliseconds(at)?;
            if let Some(end_ms) = end_ms.filter(|end_ms| at_ms > *end_ms) {
                return Err(format!("The view ends at second {}, before the caption at second {at}.", seconds(end_ms)));
            }
            embedding.captions.push(Caption { at_ms, text: text.trim().into() });
        }
        Ok(embedding)
    }
}

#[component]
fn Shared(SharedProps { content, title, now_ms, length_ms }: &SharedProps) -> Html {
    let draft = use_state(|| Draft::of(content));
    let link = absolute("", &Embedding::new(content.clone()).fragment_in_application());
    let view = draft.embedding(content, *length_ms).map(|embedding| absolute("embed.html", &embedding.fragment(title)));
    let newest = use_node_ref();
    use_effect_with((draft.captions.len(), newest.clone()), |(_, newest)| {
        dom::focus_node(newest);
    });
    let edit =
        |change: Change| handlers::edit(&draft, move |draft, event: InputEvent| change(draft, field_value(&event)));
    let time = |label: String, value: &String, oninput: Callback<InputEvent>| {
        html! { <input type="number" aria-label={label} min="0" max={MAX_SECONDS.to_string()} step="any" value={value.clone()} {oninput} /> }
    };
    let caption = |(index, (at, text)): (usize, &(String, String))| {
        let number = index + 1;
        html! {
            <li>
                { time(format!("Second of caption {number}"), at, edit(Rc::new(move |draft, at| draft.captions[index].0 = at))) }
                <input type="text" aria-label={format!("Caption {number}")} maxlength={MAX_CAPTION_CHARS.to_string()} value={text.clone()}
                    ref={if number == draft.captions.len() { newest.clone() } else { NodeRef::default() }}
                    placeholder="Text from that second on" oninput={edit(Rc::new(move |draft, text| draft.captions[index].1 = text))} />
            </li>
        }
    };
    let now = seconds(*now_ms);
    let add = handlers::edit(&draft, move |draft, _| {
        // The first caption introduces the view, and so begins with it.
        let start = if draft.from.is_empty() { "0".into() } else { draft.from.clone() };
        draft.captions.push((if draft.captions.is_empty() { start } else { now.clone() }, String::new()));
    });
    let is_step = matches!(content, Content::Step { .. });
    html! {
        <div class="sh-form">
            <Link {link} {is_step} />
            <h2>{ "In an article, or on a projector" }</h2>
            <p>{ if is_step { "The view plays this step with its text. Your own captions replace that text." } else { "The view plays a part of this run, with your captions." } }</p>
            if let Some(length_ms) = length_ms { <p>{ format!("Times are simulated seconds, and this step lasts {} s.", seconds(*length_ms)) }</p> }
            if !is_step {
                <p class="sh-span">
                    { "From second" }{ time("From second".into(), &draft.from, edit(Rc::new(|draft, from| draft.from = from))) }
                    { "until second" }{ time("Until second".into(), &draft.until, edit(Rc::new(|draft, until| draft.until = until))) }
                </p>
            }
            <ol aria-label="Captions">{ for draft.captions.iter().enumerate().map(caption) }</ol>
            <button class="ui-button" onclick={add} disabled={draft.captions.len() >= MAX_CAPTIONS}><Glyph name="plus" />{ "Add a caption" }</button>
            { match view {
                Ok(address) => html! { <FrameCode {address} title={title.clone()} /> },
                Err(why) => html! { <p class="sh-error" role="alert">{ why }</p> },
            } }
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct LinkProps {
    link: AttrValue,
    is_step: bool,
}

/// Shows the link and copies it. Without a clipboard, it selects the link for the browser's own copy command.
#[component]
fn Link(LinkProps { link, is_step }: &LinkProps) -> Html {
    let shown = use_node_ref();
    let is_copied = use_state_eq(|| None::<bool>);
    use_effect_with((link.clone(), shown.clone(), is_copied.setter()), |(link, shown, is_copied)| {
        let link = link.clone();
        let shown = shown.clone();
        let is_copied = is_copied.clone();
        spawn_local(async move {
            let has_worked = copy(&link).await;
            if let (false, Some(shown), Ok(Some(selection))) =
                (has_worked, shown.cast::<HtmlElement>(), gloo::utils::window().get_selection())
            {
                let _ = selection.select_all_children(&shown);
            }
            is_copied.set(Some(has_worked));
        });
    });
    let (button, status) = use_copy_button(link, &"Copy the link".into(), "copy");
    let holds = if *is_step {
        "It opens this step."
    } else {
        "It holds the scenario, the seed and all your actions, with stand-ins for passwords."
    };
    let outcome = is_copied.map(|is_copied| if is_copied { "Copied this link. " } else { "Copy this link. " });
    html! {
        <>
            <p role="status">{ outcome }{ holds }</p>
            <div class="ex-command"><code class="shared-link" tabindex="0" ref={shown}>{ link }</code>{ button }</div>
            { status }
        </>
    }
}

#[derive(Properties, PartialEq)]
struct FrameCodeProps {
    address: String,
    title: String,
}

#[component]
fn FrameCode(FrameCodeProps { address, title }: &FrameCodeProps) -> Html {
    let escaped = |text: &str| text.replace('&', "&amp;").replace('"', "&quot;").replace('<', "&lt;");
    let code = AttrValue::from(format!(
        r#"<iframe src="{}" title="{} (Kafka Lab)" width="100%" height="{FRAME_HEIGHT}" style="border:0" loading="lazy" allow="fullscreen"></iframe>"#,
        escaped(address),
        escaped(title)
    ));
    let (button, status) = use_copy_button(&code, &"Copy the iframe".into(), "copy");
    let host = gloo::utils::window().location().hostname().unwrap_or_default();
    html! {
        <>
            <div class="ex-command"><code class="sh-frame" tabindex="0">{ code }</code>{ button }</div>
            { status }
            if matches!(host.as_str(), "localhost" | "127.0.0.1" | "[::1]") {
                <p>{ "These addresses work only on this computer. For other readers, share from a hosted copy of the lab." }</p>
            }
            <p><a href={address.clone()} target="_blank" rel="noopener">{ "Open the view in a new tab" }</a></p>
        </>
    }
}
