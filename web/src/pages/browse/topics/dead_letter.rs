//! The part of a record's panel that explains a dead letter: its cause, its original record and the stack trace.

use lab_browse::dead_letter::{DeadLetter, Exception, Source, exceptions_in, without_package};
use yew::prelude::*;

use crate::{
    base::route::{group_address, record_address, topic_address},
    pages::browse::widgets::{Tone, flag},
    state::browse::format::{counted, excerpt, number},
    views::widgets::command::use_copy_button,
};

/// The numbers of exceptions, and of frames of each, that are put in the page. The copied text has all.
const MAX_EXCEPTIONS: usize = 20;
const MAX_FRAMES: usize = 200;
const MAX_HEADING_LINES: usize = 20;
const MAX_CAUSE_CHARACTERS: usize = 600;
const MAX_LINE_CHARACTERS: usize = 2000;

pub(super) fn summary(letter: &DeadLetter) -> Html {
    let original = match (letter.partition, letter.offset) {
        (Some(partition), Some(offset)) => html! {
            <a href={record_address(&letter.topic, partition, offset)}>{ format!("{}-{partition} offset {}", letter.topic, number(offset)) }</a>
        },
        _ => html! { <a href={topic_address(&letter.topic)}>{ &letter.topic }</a> },
    };
    let consumer = |name: &String| match letter.source {
        Source::Connect => html! { <><dt>{ "Connector" }</dt><dd>{ excerpt(name, 200) }</dd></> },
        _ => html! { <><dt>{ "Group" }</dt><dd><a href={group_address(name)}>{ excerpt(name, 200) }</a></dd></> },
    };
    html! {
        <section class="br-letter" aria-label="Failure">
            { flag(Tone::Warn, "alert", &format!("Failed in {}", letter.source.name())) }
            if letter.cause.is_empty() {
                <p>{ "Its headers give no cause." }</p>
            } else {
                <p class="br-mono">{ excerpt(&letter.short_cause().replace('\n', " "), MAX_CAUSE_CHARACTERS) }</p>
            }
            <dl class="br-pairs">
                <dt>{ "Original" }</dt><dd>{ original }</dd>
                { letter.consumer.as_ref().map(consumer) }
                if let Some(attempts) = letter.attempts { <dt>{ "Attempts" }</dt><dd>{ number(attempts) }</dd> }
            </dl>
        </section>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct TraceProps {
    pub text: AttrValue,
}

/// Renders the innermost exception, which is usually the one to fix, and below it those around it, folded.
#[component]
pub(super) fn StackTrace(TraceProps { text }: &TraceProps) -> Html {
    let (copy, copied) = use_copy_button(text, &"Copy the stack trace".into(), "copy");
    let exceptions = exceptions_in(text);
    let skipped = exceptions.len().saturating_sub(MAX_EXCEPTIONS);
    html! {
        <>
            <div class="ui-label br-size"><h3>{ "Stack trace" }</h3>{ copy }</div>
            { copied }
            { for exceptions.iter().rev().take(MAX_EXCEPTIONS).enumerate().map(|(index, it)| exception(it, index == 0)) }
            if skipped > 0 { <p class="br-note">{ format!("{} left out.", counted(skipped as i64, "outer exception")) }</p> }
        </>
    }
}

fn exception(exception: &Exception<'_>, is_innermost: bool) -> Html {
    let lines = without_package(&exception.heading).lines().take(MAX_HEADING_LINES);
    let heading = Vec::from_iter(lines.map(|line| excerpt(line, MAX_LINE_CHARACTERS))).join("\n");
    let more = exception.frames.len().saturating_sub(MAX_FRAMES);
    html! {
        <details class="br-exception br-mono" open={is_innermost}>
            <summary>if !is_innermost { <span class="dim">{ "Wrapped in " }</span> }{ heading }</summary>
            <ol>
                { for exception.frames.iter().take(MAX_FRAMES).map(|line| frame(line)) }
                if more > 0 { <li class="dim">{ format!("{} left out.", counted(more as i64, "frame")) }</li> }
            </ol>
        </details>
    }
}

/// Renders a line such as `at example.Orders.process(Orders.java:24)`, in which the class and method stand out.
fn frame(line: &str) -> Html {
    let line = excerpt(line.trim(), MAX_LINE_CHARACTERS);
    let Some((call, place)) = line.strip_prefix("at ").and_then(|rest| rest.split_once('(')) else {
        return html! { <li class="dim">{ line }</li> };
    };
    let (package, method) = call.split_at(call.rmatch_indices('.').nth(1).map_or(0, |(dot, _)| dot + 1));
    html! {
        <li><span class="dim">{ "at " }{ package }</span><wbr />{ method }<wbr /><span class="dim">{ "(" }{ place }</span></li>
    }
}
