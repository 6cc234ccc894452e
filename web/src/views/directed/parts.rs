//! The rows about parts rather than records: messages between two participants, cards and lines.

use lab_lessons::step::picture::{Body, Card, Chip, Heading, Hop, Line, Messages, Tone};
use lab_picture::{activity::Content, place::Spot};
use yew::prelude::*;

use super::{Cx, tone_class, who};
use crate::{base::icon::Glyph, views::widgets::markdown::formatted};

impl Cx<'_> {
    /// Returns the messages of a row of them, and whether each is due. The later ones only reserve their space.
    pub(super) fn hops(&self) -> impl Iterator<Item = (&Hop, bool)> {
        let [now, all] =
            [self.row, self.ending].map(|row| if let Body::Messages(it) = &row.body { &it.hops[..] } else { &[] });
        now.iter().map(|hop| (hop, true)).chain(all.iter().skip(now.len()).map(|hop| (hop, false)))
    }

    pub(super) fn messages(&self, messages: &Messages) -> Html {
        let hops = Vec::from_iter(self.hops());
        let flight = self
            .flights()
            .iter()
            .find(|(it, _)| it.transfer.content == Content::Hop && it.to.spot_in(&self.row.id).is_some());
        let hop = |(index, (hop, is_due)): (usize, &(&Hop, bool))| {
            let heading = match hop.heading {
                Heading::Right => "is-right",
                Heading::Left => "is-left",
                Heading::Nowhere => "is-local",
            };
            let is_latest = index + 1 == messages.hops.len();

            let covered = flight.filter(|_| is_latest).map(|(_, share)| *share);
            let class = classes!(
                "dr-hop",
                covered.map(|_| "is-flying"),
                heading,
                tone_class(hop.tone),
                hop.is_lost.then_some("is-lost"),
                (!is_due).then_some("is-reserved")
            );
            let is_last_of_its_time = hops.get(index + 1).is_none_or(|(next, _)| next.at != hop.at);
            let [left, message, right] = &hop.texts;
            let is_noted = is_last_of_its_time && self.ending.notes.iter().any(|note| note.at == hop.at);
            let end = (index + 1 == hops.len()).then(|| self.subject("end"));
            html! {
                <key={format!("{} {is_due}", messages.folded + index)}>
                    <div {class} style={covered.map(|share| format!("--covered:{share:.3}"))} aria-hidden="true">
                        <span>{ formatted(left) }</span>
                        <div class="dr-wire" data-subject={is_noted.then(|| self.instant(hop.at))}>
                            <i>if hop.is_lost && hop.heading == Heading::Left { <Glyph name="fail" /> }</i>
                            if !message.is_empty() { <b>{ formatted(message) }</b> }
                            <i>if hop.is_lost && hop.heading == Heading::Right { <Glyph name="fail" /> }</i>
                            if end.is_some() { <span class="dr-subject" data-subject={end} /> }
                        </div>
                        <span data-place={self.place(Spot::Inbox).filter(|_| is_latest)}>{ formatted(right) }</span>
                    </div>
                    if is_last_of_its_time { { self.room_below_message(hop) } }
                </>
            }
        };
        let other = &messages.other;
        let quiet = self.props.quiet.iter().find(|(id, _)| *id == self.row.id);
        html! {
            <>
                <i class={classes!("dr-post", "dr-part", tone_class(self.row.participant.tone), self.lit(&self.row.participant.part))} data-place={self.place(Spot::Left)} />
                <i class={classes!("dr-post", "dr-part", "is-other", tone_class(other.tone), self.lit(&other.part))} data-part={other.part.clone()} data-place={self.place(Spot::Right)} />
                <div class="dr-head is-other">{ who(other) }</div>
                <small class="dr-earlier">if messages.folded > 0 { { format!("+{} earlier", messages.folded) } }</small>
                if messages.hops.is_empty() { <small class="dr-quiet"><span data-subject={hops.is_empty().then(|| self.subject("end"))}>{ formatted(quiet.map_or("No messages yet", |(_, text)| text)) }</span></small> }
                <div class="dr-hops">{ for hops.iter().enumerate().map(hop) }</div>
            </>
        }
    }

    pub(super) fn card(&self, card: &Card) -> Html {
        let class = classes!("dr-card", "dr-part", tone_class(card.participant.tone), self.lit(&card.participant.part));
        let chip = |it: &Chip| {
            placed_chip(it, self.lit(&it.part).into(), self.place(Spot::Chip(card.name.clone(), it.part.clone())))
        };
        html! {
            <div {class} data-part={card.participant.part.clone()} data-place={self.place(Spot::Item(card.name.clone()))} data-subject={self.subject(&card.name)}>
                { who(&card.participant) }
                if let Some(percent) = card.gauge { <span class="dr-gauge"><i style={format!("width:{percent}%")} /></span> }
                if !card.chips.is_empty() { <div class="dr-chips">{ for card.chips.iter().map(chip) }</div> }
            </div>
        }
    }

    pub(super) fn cards(&self, cards: &[Card]) -> Html {
        let cards = Vec::from_iter(cards.iter().filter(|card| !self.has_moved(card)));
        let class = classes!("dr-deck", cards.iter().any(|card| !card.chips.is_empty()).then_some("has-chips"));
        let style = format!("--cards:{}", self.geometry.cards_in_line(cards.len()));
        html! { <div {class} {style} aria-hidden="true">{ for cards.into_iter().map(|card| self.card(card)) }</div> }
    }

    pub(super) fn text_lines(&self, lines: &[Line]) -> Html {
        let line = |line: &Line| {
            html! { <code class={tone_class(line.tone)} data-subject={self.subject(&line.name)}>{ line.text.replace('`', "") }</code> }
        };
        let quiet = self.props.quiet.iter().find(|(id, _)| *id == self.row.id).map_or("Empty", |(_, text)| text);
        html! {
            <div class="dr-text" aria-hidden="true">
                { for lines.iter().map(line) }
                if lines.is_empty() { <span class="dr-nothing">{ formatted(quiet) }</span> }
            </div>
        }
    }
}

pub(crate) fn chip(chip: &Chip, emphasis: Classes) -> Html {
    placed_chip(chip, emphasis, None)
}

pub(super) fn placed_chip(chip: &Chip, emphasis: Classes, place: Option<String>) -> Html {
    let glyph = match chip.tone {
        Tone::Leader | Tone::NewLeader => Some("crown"),
        Tone::Bad | Tone::Down => Some("alert"),
        Tone::Absent => Some("plus"),
        Tone::Plain | Tone::Good => None,
    };
    html! {
        <span class={classes!("dr-chip", tone_class(chip.tone), emphasis)} data-part={chip.part.clone()} data-place={place} title={chip.role.clone()}>
            if let Some(name) = glyph { <Glyph {name} /> }{ &chip.text }<span class="hide">{ format!(", {}", chip.role) }</span>
        </span>
    }
}
