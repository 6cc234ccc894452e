//! The producers' column: each producer with its `acks`, its counts and its waiting records, and the form for a record.

use crate::views::widgets::parts::who;
use lab_drawing::style::tone_class;
use lab_picture::key::KeyStyle;
use lab_picture::{place::Place, rows::Tone};
use lab_runtime::view::ProducerView;
use yew::prelude::*;

use super::{
    MapContext, ProduceForm,
    buttons::ProcessButtons,
    clients::{MAX_CARDS, participant},
    edit::AcksChoice,
};
use crate::state::{
    lab::ConsoleCommand,
    model::{self, screen::Line},
    ui::{Dock, Measure, UiAction},
};

/// The most waiting records that are drawn beside their count.
const MAX_WAITING: usize = 7;

const HOW_TO_LOSE: &str = "To lose a record, run the command below and send a line. Then choose Isolate in the menu of the leader \
    that stored it, and send another line.";

impl MapContext<'_> {
    pub(super) fn producers(&self) -> Html {
        let mut producers: Vec<&ProducerView> = self.view.producers().collect();
        let more = self.fold(&mut producers, MAX_CARDS, "client");
        let open =
            producers.iter().find(|it| Some(it.id) == self.props.ui.producer).or(producers.first()).map(|it| it.id);
        let card = |it: &ProducerView| self.producer(it, self.is_calm() && Some(it.id) != open);
        let bootstrap = self.props.snapshot.live.as_ref().map(|live| &live.bootstrap);
        html! {
            <>
                if let Some(bootstrap) = bootstrap {
                    <p class="mp-others" data-place={Place::OtherProducers.to_string()}>
                        { "Any Kafka client may connect to " }
                        <code>{ for bootstrap.split_inclusive(',').map(|address| html! { <>{ address }<wbr /></> }) }</code>
                    </p>
                }
                if !producers.is_empty() {
                    <div class="cl-deck" role="group" aria-label="Producers"><>{ for producers.into_iter().map(card) }</>{ more }</div>
                }
                // On a real cluster, the record would create a topic that the user has not named.
                if self.props.can_produce && self.is_map() && (bootstrap.is_none() || self.open().is_some()) {
                    <ProduceForm partition={self.props.partition.clone()} controls={self.props.controls.clone()} />
                    if bootstrap.is_some() && self.lesson.is_none() && self.props.ui.dock != Some(Dock::Console) { { self.other_acks() } }
                }
            </>
        }
    }

    /// Leads to the console producer, because a real cluster has no producer whose `acks` the map could change.
    fn other_acks(&self) -> Html {
        let command =
            format!("kafka-console-producer --topic {} --command-property acks=1", self.props.partition.topic);
        let choose = self.choose.clone();
        let lab = self.lab.clone();
        let onclick = move |_| {
            lab.workspace().prepared_commands = Some(command.clone());
            lab.send(ConsoleCommand::Print(Line::Note(HOW_TO_LOSE.into())));
            choose.dispatch(UiAction::Dock(Some(Dock::Console)));
        };
        html! { <p class="mp-others">{ "Produce uses acks=all. " }<button class="cl-button" {onclick}>{ "Try acks=1" }</button></p> }
    }

    /// Draws a producer. One that `is_folded` takes a line, and opens when it is pressed.
    fn producer(&self, producer: &ProducerView, is_folded: bool) -> Html {
        let name = &producer.name;
        let label = format!("Producer {name}");
        let tone = if producer.failed > 0 { Tone::Bad } else { Tone::Plain };
        let participant =
            participant(format!("producer:{name}"), self.title(name, &label), producer.process, (String::new(), tone));

        let is_retrying = producer.batches.iter().any(|batch| batch.attempts > u32::from(batch.in_flight));
        let when = if is_retrying { Some("Retrying") } else { (producer.failed > 0).then_some("Last error") };
        let exception = producer.failure.as_ref().map(|it| &it.exception).or(producer.last_error.as_ref());
        let exception = if !self.props.snapshot.hides_diagnosis() { exception } else { None };
        let error = when.zip(exception).map(|(when, exception)| format!("{when}: {exception}"));

        let acks = html! { <AcksChoice producer={producer.id} name={name.clone()} acks={producer.acks.clone()} /> };
        let has_acks_in_menu = self.layout.is_compact && !self.layout.has_sides && self.props.controls.can_edit;
        let choose = self.choose.clone();
        let id = producer.id;

        let class = classes!(
            "mp-producer",
            is_folded.then_some("is-folded"),
            "dr-card",
            "dr-part",
            tone_class(participant.tone),
            self.emphasis(&participant.part)
        );
        html! {
            <div key={producer.id.0} {class} role="group" aria-label={label} data-node={producer.id.to_string()} data-part={participant.part.clone()} data-place={Place::Producer(producer.id).to_string()}>
                <div class="dr-head">
                    <div class="cl-name" data-word={(!is_folded).then_some("producer")}>
                        { who(&participant) }
                        if is_folded { <button aria-label={format!("Open producer {name}")} onclick={move |_| choose.dispatch(UiAction::Producer(id))} /> }
                    </div>
                    if !producer.foreign {
                        <ProcessButtons node={id} name={format!("producer {name}")} process={producer.process} is_folded={self.layout.is_compact || is_folded}>
                            if has_acks_in_menu { <p>{ acks.clone() }</p> }
                        </ProcessButtons>
                    }
                </div>
                // An external client's settings and counters are unknown.
                if producer.acks.is_empty() { <small>{ "External" }</small> }
                else if is_folded { { self.main_count(producer) } }
                else {
                    if !has_acks_in_menu { { acks } }
                    { self.counts(producer) }
                    { model::transactional_label(producer).map(|text| html! { <small>{ text }</small> }) }
                    <small class="mp-error" title={error.clone()}>{ error }</small>
                }
            </div>
        }
    }

    fn lost(&self, producer: &ProducerView) -> Option<u64> {
        // Like the producer's own counts, this one begins again when it restarts.
        let now = self.view.at;
        let lost = self.lab.narratives(|it| it.lost(it.last_start(producer.id, now)..=now, Some(producer.id)));
        // In a question or an incident, the loss may be what the learner has to work out.
        lost.filter(|_| self.lesson.is_none() && !self.props.snapshot.hides_diagnosis())
    }

    /// Draws the most alarming count that is not zero.
    fn main_count(&self, producer: &ProducerView) -> Html {
        let counts = [
            (self.lost(producer).unwrap_or_default(), "lost", true),
            (producer.failed, "failed", true),
            (producer.waiting, "waiting", false),
        ];
        let main = counts.into_iter().find(|(count, ..)| *count > 0);
        html! { <div class="mp-counts">if let Some((count, word, is_bad)) = main { <p class={classes!(is_bad.then_some("is-bad"))}>{ format!("{count} {word}") }</p> }</div> }
    }

    fn counts(&self, producer: &ProducerView) -> Html {
        let lost = self.lost(producer);
        let acknowledged =
            html! { <><b>{ producer.acked }</b>{ if producer.acks == "0" { " sent" } else { " acknowledged" } }</> };
        let waiting = producer.batches.iter().flat_map(|batch| &batch.records).take(MAX_WAITING);
        let waiting = waiting.map(|record| html! { <i class={KeyStyle::of(record.key.as_deref()).class} /> });
        html! {
            <div class="mp-counts">
                <p>{ self.charted(Measure::WriteRate, "the write rate".into(), acknowledged) }</p>
                <p><b>{ producer.waiting }</b>{ " waiting " }<>{ for waiting }</></p>
                <p>
                    if let Some(lost) = lost { <span class={classes!((lost > 0).then_some("is-bad"))}><b>{ lost }</b>{ " lost " }</span> }
                    if producer.failed > 0 { <span class="is-bad"><b>{ producer.failed }</b>{ " failed " }</span> }
                    if producer.retries > 0 { <span><b>{ producer.retries }</b>{ " retried" }</span> }
                </p>
            </div>
        }
    }
}
