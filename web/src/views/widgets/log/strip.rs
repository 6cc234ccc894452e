//! The log strip: one replica's records, newest right, on the axis that all replicas of the partition share.
//!
//! A record has the colour of its key. It is filled below this replica's high watermark, and hollow above it. The frame shows the
//! replica's role. A transaction's records are open at the top until its marker is written, and grey with a slash if it aborted.
//! A dotted line replaces compacted records. A record that a group skipped or processed twice is orange, and the one being processed
//! has a green frame.

use lab_common::sorted::SortedMap;
use yew::prelude::*;

use lab_runtime::view::InTransaction;
use lab_sim::goal::ProcessingAnomaly;

use crate::{
    state::{
        context::use_marked,
        model::{Pin, Record, Role, Strip, key::KeyStyle},
    },
    views::widgets::log::size::Size,
};

#[derive(Properties, PartialEq)]
pub struct StripProps {
    pub strip: Strip,
    pub size: Size,
    #[prop_or("strip")]
    pub class: &'static str,
}

#[component]
pub fn LogStrip(props: &StripProps) -> Html {
    let (strip, size, anomalies) = (&props.strip, props.size, use_marked().anomalies);
    let height = size.top + size.height + if size.labels { 21.0 } else { 9.0 };
    let width = size.width() + if size.labels { 36.0 } else { 2.0 };
    html! {
        <svg class={props.class} width={px(width)} height={px(height)} aria-hidden="true">
            <g class={strip.old.then_some("old")}>
                { bands(strip, size) }
                { records(strip, size, &anomalies) }
                { transactions(strip, size) }
                { record_labels(strip, size, &anomalies) }
                { frame(strip, size) }
                { segments(strip, size) }
                { truncated_records(strip, size) }
                { flag(strip, size) }
                { log_start(strip, size) }
                { log_end(strip, size) }
                { pins(strip, size) }
                if size.is_off_axis(strip) { { gap(strip, size) } }
            </g>
        </svg>
    }
}

fn px(value: f64) -> AttrValue {
    format!("{value:.2}").trim_end_matches('0').trim_end_matches('.').to_string().into()
}

/// Returns the first offset of the replica log `strip` that is drawn at this `size`. It is never below the log start
/// offset.
fn visible_start(strip: &Strip, size: Size) -> i64 {
    size.first(strip).max(strip.log_start).max(0)
}

/// Draws a shaded background band behind the records of each leader epoch in a replica's log, with the epoch number
/// above it. Draws nothing if `size` has no labels.
fn bands(strip: &Strip, size: Size) -> Html {
    if !size.labels {
        return Html::default();
    }
    let from = visible_start(strip, size);
    // Consumer names and the truncation label share the line.
    let half = |names: &str| 2.0 + 3.5 * names.len() as f64;
    let mut taken: Vec<(f64, f64)> =
        pin_names(strip, size).iter().map(|(x, it)| (x - half(it), x + half(it))).collect();
    taken.extend(strip.cut.map(|_| (size.x(strip, strip.log_end) - 30.0, f64::MAX)));
    taken.push((size.width() + 36.0, f64::MAX));
    let bands = strip.epochs.iter().enumerate().rev().filter_map(|(i, &(epoch, start))| {
        let end = strip.epochs.get(i + 1).map_or(strip.log_end, |next| next.1).min(strip.log_end);
        let visible = start.max(from);
        if end <= visible {
            return None;
        }
        let (x, x2) = (size.x(strip, visible), size.x(strip, end));
        let label = [format!("epoch {epoch}"), format!("ep. {epoch}")].into_iter().find_map(|text| {
            let width = 5.6 * text.len() as f64 + 3.0;
            label_position((x, x2), width, &taken).map(|left| (text, left))
        });
        // Older labels stay to the left of this one.
        taken.extend(label.as_ref().map(|(_, left)| (left - 3.0, f64::MAX)));
        let class = classes!("band", (epoch % 2 == 0).then_some("even"));
        let current = i + 1 == strip.epochs.len() && strip.role == Role::Leader;
        Some(html! {
            <g key={epoch}>
                <rect {class} x={px(x)} y={px(size.top)} width={px(x2 - x)} height={px(size.height)} />
                if let Some((text, left)) = label.filter(|_| size.top > 10.0) {
                    <text data-word="leader epoch" class={classes!("t", if current { "l" } else { "d" })} x={px(left)} y={px(size.top - 4.0)}>{ text }</text>
                }
            </g>
        })
    });
    bands.collect()
}

/// Returns the left edge for a leader epoch's label, as close to `start` as possible, or `None` if there is no room.
///
/// The label must be at least partly above the epoch's records, which span `start` to `end`, and must avoid the ranges
/// in `taken`. All values are horizontal pixels.
fn label_position((start, end): (f64, f64), width: f64, taken: &[(f64, f64)]) -> Option<f64> {
    let is_free = |left: &f64| taken.iter().all(|(from, to)| *left <= from - width || left >= to);
    let candidates = taken.iter().flat_map(|(from, to)| [from - width, *to]).chain([start + 1.0]);
    let fitting = candidates.filter(|left| *left >= 0.0 && *left < end && left + width > start).filter(is_free);
    fitting.min_by(|a, b| (a - start).abs().total_cmp(&(b - start).abs()))
}

fn records(strip: &Strip, size: Size, anomalies: &[ProcessingAnomaly]) -> Html {
    let from = visible_start(strip, size);
    let solid_end = strip.high_watermark.clamp(from, strip.log_end.max(from));
    let (y, height) = (size.top + size.inset, size.height - 2.0 * size.inset);
    let cell = |offset| (size.x(strip, offset), size.cell(strip, offset) - 1.0);
    let is_solid = |offset: &i64| {
        matches!(strip.transaction(*offset), InTransaction::None | InTransaction::Committed) && !strip.is_gone(*offset)
    };
    // One path per colour keeps the number of elements small.
    let mut paths: SortedMap<&'static str, String> = SortedMap::new();
    for offset in (from..solid_end).filter(is_solid) {
        let (x, width) = cell(offset);
        let (left, top, width, height) = (px(x + 0.4), y + 0.4, px(width - 0.8), px(height - 0.8));
        *paths.entry(strip.colour(offset)).or_default() += &format!("M{left} {top}h{width}v{height}h-{width}z");
    }
    let hollow = (solid_end..strip.log_end).map(|offset| {
        let (x, width) = cell(offset);
        html! {
            <rect key={offset} class={classes!("rec-o", "new", "pending", strip.colour(offset))} data-offset={offset.to_string()} x={px(x + 0.6)}
                y={px(y + 0.6)} width={px(width - 1.2)} height={px(height - 1.2)} />
        }
    });
    let is_drawn = |offset: &i64| (from..solid_end).contains(offset);
    let at_work =
        strip.at_work.iter().filter(|offset| is_drawn(offset)).map(|offset| cell(*offset)).map(|(x, width)| {
            html! { <rect class="at-work" x={px(x)} y={px(y)} width={px(width)} height={px(height)} /> }
        });
    let marked = anomalies
        .iter()
        .filter(|anomaly| anomaly.partition == strip.partition && is_drawn(&anomaly.offset))
        .map(|anomaly| {
            let (x, width) = cell(anomaly.offset);
            anomaly_mark(anomaly.is_done_again, (x, y), (width, height))
        });
    // A dotted line bridges the gaps that compaction left.
    let middle = px(size.top + size.height / 2.0);
    let gaps = strip.gaps.iter().filter(|(_, to)| *to > from);
    let thread = gaps.map(|&(first, to)| {
        format!("M{} {middle}H{}", px(size.x(strip, first.max(from))), px(size.x(strip, to) - 1.0))
    });
    html! {
        <>
            { for paths.into_iter().map(|(colour, d)| html! { <path class={classes!("rec", colour)} {d} /> }) }
            <path class="gone" d={thread.collect::<String>()} />
            { for hollow }
            { for marked }
            { for at_work }
        </>
    }
}

/// Draws the symbol for a mishandled record in the given rectangle. With `is_done_again`, two stacked records mean that
/// it was processed twice. Otherwise a missing corner means that it was skipped.
pub fn anomaly_mark(is_done_again: bool, (x, y): (f64, f64), (width, height): (f64, f64)) -> Html {
    let sign = match is_done_again {
        true => format!("M{} {}h{}v1.2h-{2}z", px(x), px(y + height - 3.0), px(width)),
        false => format!("M{} {}h-{2}l{2} {2}z", px(x + width), px(y), px(width.min(9.0) * 0.66)),
    };
    html! { <g class="mishap"><rect x={px(x)} y={px(y)} width={px(width)} height={px(height)} /><path d={sign} /></g> }
}

/// Draws an aborted record: a slashed box with a solid outline, because the record stays in the log.
pub(crate) fn aborted_mark((x, y): (f64, f64), (width, height): (f64, f64)) -> Html {
    let slash = format!("M{} {}L{} {}", px(x), px(y + height), px(x + width), px(y));
    html! { <g class="rec-aborted"><rect x={px(x)} y={px(y)} width={px(width)} height={px(height)} /><path d={slash} /></g> }
}

/// Draws the records of open or aborted transactions, and the transaction markers.
fn transactions(strip: &Strip, size: Size) -> Html {
    let from = visible_start(strip, size);
    let (y, height) = (size.top + size.inset, size.height - 2.0 * size.inset);
    let one = |&(offset, of): &(i64, InTransaction)| {
        let (x, width) = (size.x(strip, offset) + 0.6, size.cell(strip, offset) - 2.2);
        let (middle, half) = (x + width / 2.0, (width / 2.0).min(4.0));
        let (left, right, center) = (middle - half, middle + half, y + height / 2.0);
        let cross = format!(
            "M{left} {}L{right} {}M{right} {}L{left} {}",
            center - half,
            center + half,
            center - half,
            center + half
        );
        match of {
            InTransaction::Open if offset < strip.high_watermark => {
                let cup =
                    format!("M{} {}v{}h{}v-{}", px(x), px(y + 0.6), px(height - 1.2), px(width), px(height - 1.2));
                html! { <path key={offset} class={classes!("rec-open", strip.colour(offset))} d={cup} /> }
            }
            InTransaction::Aborted => {
                html! { <g key={offset}>{ aborted_mark((x, y + 0.6), (width, height - 1.2)) }</g> }
            }
            InTransaction::CommitMarker => {
                let tick = format!(
                    "M{left} {center}L{} {}L{right} {}",
                    middle - half * 0.2,
                    center + half * 0.7,
                    center - half * 0.8
                );
                html! { <path key={offset} class="marker" d={tick} /> }
            }
            InTransaction::AbortMarker => html! { <path key={offset} class="marker no" d={cross} /> },
            _ => Html::default(),
        }
    };
    let stable = strip.stable_word().filter(|_| strip.last_stable >= from).map(|_| {
        let x = size.x(strip, strip.last_stable) - 0.5;
        html! { <path class="lso" d={format!("M{} {}V{}", px(x), size.top - 2.0, size.top + size.height + 2.0)} /> }
    });
    let shown = strip.transactions.iter().filter(|(offset, _)| (from..strip.log_end).contains(offset));
    html! { <>{ for shown.map(one) }{ stable }</> }
}

/// Draws a short label, derived from the record's key, on each of the newest records of a replica's log. `anomalies`
/// lists the records that a consumer group skipped or processed twice. The labels of those records are styled
/// differently.
fn record_labels(strip: &Strip, size: Size, anomalies: &[ProcessingAnomaly]) -> Html {
    let from = visible_start(strip, size);
    let y = size.top + size.height / 2.0 + 4.0;
    let has_room = |record: &&Record| {
        (from..strip.log_end).contains(&record.offset)
            && size.cell(strip, record.offset) >= size.wide_pitch
            && !record.transaction.is_marker()
    };
    let word = |record: &Record| {
        let counts = matches!(record.transaction, InTransaction::None | InTransaction::Committed);
        // The shared axis does not apply to a replica that is far behind.
        let name = name(record, size.keys && !size.is_off_axis(strip));
        let is_long = name.chars().count() > 2;
        let squeezed = (name.chars().count() > 3).then(|| px(size.wide_pitch - 3.0));
        let is_marked = anomalies.iter().any(|it| it.offset == record.offset && it.partition == strip.partition);
        let background = match record.offset < strip.high_watermark {
            true if is_marked => Some("on-mishap"),
            true if counts => Some("on"),
            _ => None,
        };
        let class = classes!("key", background, is_long.then_some("long"));
        let middle = size.x(strip, record.offset) + (size.wide_pitch - 1.0) / 2.0;
        // Without keys, the elements are reused by position, which avoids garbage collection.
        html! { <text {class} x={px(middle)} y={px(y)} textLength={squeezed} lengthAdjust="spacingAndGlyphs">{ name }</text> }
    };
    if size.wide == 0 { Html::default() } else { strip.tail.iter().filter(has_room).map(word).collect() }
}

/// Returns the short label drawn on a record. If offsets are already shown on an axis (`has_axis`), the label is the
/// key, shortened to three characters.
///
/// Otherwise it is the key's first letter plus the offset: key `ana` at offset 7 gives `a7`. Offsets from 1000 on are
/// cut to two digits, so offset 1204 gives `a’04`.
fn name(record: &Record, has_axis: bool) -> String {
    // Keys of Kafka's internal topics are binary.
    let key = record.key.as_deref().filter(|key| !key.starts_with(char::is_control));
    let letters = |count| key.unwrap_or_default().chars().take(count).collect::<String>();
    match (has_axis, record.offset, key) {
        (false, ..1000, _) => format!("{}{}", letters(1).replace('l', "ℓ"), record.offset),
        (false, ..) => format!("{}’{:02}", letters(1), record.offset % 100),
        (true, _, None) => "·".into(),
        // Numbered keys share their first letters.
        (true, _, Some(key)) if key.len() > 3 && key.ends_with(|c: char| c.is_ascii_digit()) => {
            format!("{}{}", letters(1), KeyStyle::of(Some(key)).letter)
        }
        (true, ..) => letters(3),
    }
}

/// Draws the border around a replica's records: thick for the leader, solid for an in-sync follower, and dashed when
/// out of the ISR or down. It is open on the left if older records are not drawn.
fn frame(strip: &Strip, size: Size) -> Html {
    let class = match strip.role {
        Role::Leader => "frame leader",
        Role::InSync => "frame",
        Role::Out => "frame out",
    };
    let from = visible_start(strip, size);
    let (left, right) = (size.x(strip, from), size.x(strip, strip.log_end.max(from)));
    let (top, bottom) = (size.top, size.top + size.height);
    let open = from > strip.log_start;
    let left = if open { left } else { left - 2.0 };
    let close = if open { "" } else { "Z" };
    html! { <path {class} d={format!("M{left} {top}H{right}V{bottom}H{left}{close}")} /> }
}

/// Draws a vertical divider at each log segment boundary among the visible records of a replica's log.
fn segments(strip: &Strip, size: Size) -> Html {
    let drawn = visible_start(strip, size) + 1..strip.log_end;
    let part = |&base: &i64| format!("M{} {}v{}", px(size.x(strip, base) - 0.5), size.top - 2.0, size.height + 4.0);
    let parts: String = strip.segments.iter().filter(|base| drawn.contains(base)).map(part).collect();
    html! { if !parts.is_empty() { <path class="segment" data-word="segment" d={parts} /> } }
}

/// Draws recently truncated records after the log end, struck through.
fn truncated_records(strip: &Strip, size: Size) -> Html {
    let Some((first, last)) = strip.cut else { return Html::default() };
    let count = (last - first + 1).clamp(1, 4);
    let start = size.x(strip, strip.log_end) + 3.0;
    let (y, height) = (size.top + size.inset, size.height - 2.0 * size.inset);
    let cell = (size.pitch - 1.5).min(9.0);
    let end = start + count as f64 * (cell + 1.5);
    let text = match strip.cut_more {
        true => format!("truncated ≤{last}"),
        false if first == last => format!("truncated {first}"),
        false => format!("truncated {first}–{last}"),
    };
    html! {
        <g>
            { for (0..count).map(|i| html! {
                <rect key={i} class="rec-x" x={px(start + i as f64 * (cell + 1.5))} y={px(y + 0.6)} width={px(cell)} height={px(height - 1.2)} />
            }) }
            <path class="strike" d={format!("M{} {}H{}", start - 1.5, size.top + size.height / 2.0, end + 1.0)} />
            if size.labels && size.top > 10.0 {
                <text data-word="truncated" class="t w to-end plain" x={px((start + 34.0).max(end))} y={px(size.top - 4.0)}>{ text }</text>
            }
        </g>
    }
}

/// The room that the high watermark's label needs to the left of its flag icon, in pixels. With less room, the label
/// goes on the right.
const NO_ROOM_LEFT: f64 = 24.0;

fn flag_x(strip: &Strip, size: Size) -> f64 {
    let from = visible_start(strip, size);
    size.x(strip, strip.high_watermark.clamp(from, strip.log_end.max(from)))
}

/// Draws the high watermark as a flag under a replica's log, labelled with its offset if `size.labels` is set. While a
/// transaction is open, the label also shows the last stable offset if there is space.
fn flag(strip: &Strip, size: Size) -> Html {
    let x = flag_x(strip, size);
    let bottom = size.top + size.height;
    let (pole, cloth) = if size.labels { (13.0, 7.0) } else { (8.0, 5.5) };
    let half = cloth * 0.485;
    let text = if x > 44.0 { format!("HW {}", strip.high_watermark) } else { strip.high_watermark.to_string() };
    // Show the last stable offset beside it if both fit.
    let stable = strip.stable_word().filter(|_| x > 100.0);
    // A label left of the first cells would be outside the card.
    let (class, at) = if x < NO_ROOM_LEFT { ("t b", "5") } else { ("t b to-end", "-10") };
    html! {
        <g class="flag" style={format!("transform: translateX({x}px)")}>
            <path class="pole" d={format!("M-.25 {bottom}v{pole}")} />
            <path class="hw" d={format!("M-.25 {}l-{cloth} {half}l{cloth} {half}z", bottom + 3.0)} />
            if size.labels {
                <text data-word={if stable.is_some() { "last stable offset" } else { "high watermark" }} {class} x={at} y={px(bottom + 11.0)}>
                    if let Some(stable) = stable { <tspan class="lso-word">{ stable }</tspan>{ "\u{2002}" } }{ text }</text>
            }
        </g>
    }
}

/// Draws a "log start N" label under a replica's log if its oldest records were deleted and there is space. A label is
/// used because that offset is usually out of view.
fn log_start(strip: &Strip, size: Size) -> Html {
    let has_room = size.labels && flag_x(strip, size) > 130.0 && strip.stable_word().is_none();
    html! {
        if has_room && (1..100_000).contains(&strip.log_start) {
            <text class="t d" x="0" y={px(size.top + size.height + 11.0)}>{ format!("log start {}", strip.log_start) }</text>
        }
    }
}

fn log_end(strip: &Strip, size: Size) -> Html {
    let x = size.x(strip, strip.log_end.max(visible_start(strip, size)));
    let bottom = size.top + size.height;
    let drop = if size.labels { 13.0 } else { 7.0 };
    // Near the left edge, the flag's number is on its right, so leave space for it.
    let (flag, digits) = (flag_x(strip, size), strip.high_watermark.to_string().len() as f64);
    let word = if flag < NO_ROOM_LEFT { (flag + 10.0 + 7.0 * digits).max(x + 4.0) } else { x + 4.0 };
    html! {
        <>
            <path class="leo" d={format!("M{x} {}V{}", size.top - 3.0, bottom + drop)} />
            if size.labels {
                <text data-word="log end offset" class="t plain" x={px(word)} y={px(bottom + 11.0)}>
                    if strip.log_end < size.word_below { <tspan data-word="log end offset">{ "LEO " }</tspan> }{ strip.log_end }
                </text>
            }
        </>
    }
}

/// The minimum distance in pixels between the name labels of two consumers' position markers. Closer names are merged
/// into one label.
const LETTER: f64 = 10.0;

/// Draws each consumer's progress above a replica's log. A small triangle, labelled with the consumer's name, marks the
/// consumer's position. A short bar marks its committed offset.
fn pins(strip: &Strip, size: Size) -> Html {
    // In the layout that draws keys, consumers have their own lines above the axis.
    if !size.labels || size.keys {
        return Html::default();
    }
    let at = |offset: i64| pin_x(strip, size, offset);
    let pin = |(i, pin): (usize, &Pin)| {
        let (x, y) = (at(pin.position), size.top - 1.0);
        html! {
            <g key={i}>
                if pin.committed >= 0 { <path class="stub" d={format!("M{} {}v-6", at(pin.committed), size.top - 1.0)} /> }
                <path class="pin" d={format!("M{x} {y}l-3 -4.5h6z")} />
            </g>
        }
    };
    let name = |(x, names): (f64, String)| {
        html! { <text key={names.clone()} data-word="position" class="t b pin-name to-mid plain" x={px(x)} y={px(size.top - 7.5)}>{ names.clone() }</text> }
    };
    html! { <>{ for strip.pins.iter().enumerate().map(pin) }{ for pin_names(strip, size).into_iter().map(name) }</> }
}

fn pin_x(strip: &Strip, size: Size, offset: i64) -> f64 {
    let from = visible_start(strip, size);
    size.x(strip, offset.clamp(from, strip.log_end.max(from)))
}

/// Returns the labels above the consumers' position markers on a replica's log, as (centre x, text). Consumers whose
/// markers are close together share one label.
fn pin_names(strip: &Strip, size: Size) -> Vec<(f64, String)> {
    let pins = strip.pins.iter().filter(|_| size.top > 10.0 && !size.keys);
    merge_close_names(pins.map(|pin| (pin_x(strip, size, pin.position), &*pin.names)))
}

/// Merges the labels of consumer markers that are too close together. Both `pins` and the result hold (x position,
/// name). A merged label joins the names and is centred between their markers.
fn merge_close_names<'a>(pins: impl Iterator<Item = (f64, &'a str)>) -> Vec<(f64, String)> {
    let mut pins: Vec<_> = pins.collect();
    pins.sort_by(|a, b| a.0.total_cmp(&b.0));
    let mut places: Vec<(f64, f64, String)> = Vec::new();
    for (x, name) in pins {
        match places.last_mut() {
            Some((_, last, names)) if x - *last < LETTER => {
                *last = x;
                names.push_str(name);
            }
            _ => places.push((x, x, name.to_owned())),
        }
    }
    places.into_iter().map(|(first, last, names)| ((first + last) / 2.0, names)).collect()
}

/// Draws a dashed line after the last record of a replica that is far behind the others, labelled with the number of
/// records that it lacks.
fn gap(strip: &Strip, size: Size) -> Html {
    let (x, middle) = (size.x(strip, strip.log_end), size.top + size.height / 2.0);
    html! {
        <g>
            <path class="thin" stroke-dasharray="2 3" d={format!("M{} {middle}H{}", x + 6.0, size.width())} />
            if size.labels {
                <text class="t d" x={px(x + 8.0)} y={px(middle - 4.0)}>{ format!("{} {}", strip.axis_end - strip.log_end, if strip.role == Role::Out { "behind" } else { "fewer" }) }</text>
            }
        </g>
    }
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn a_record_without_an_axis_says_its_offset() {
        let named = |key: &str, offset| {
            let (key, transaction) = (Some(key.to_owned()), InTransaction::None);
            name(&Record { offset, epoch: 0, key, transaction, tells: String::new() }, false)
        };
        let names = [named("ana", 7), named("ana", 123), named("ana", 1204), named("lea", 11), named("\0\u{1}g", 8)];
        assert_eq!(names, ["a7", "a123", "a’04", "ℓ11", "8"]);
    }

    #[test]
    fn an_epoch_label_avoids_a_readers_name() {
        assert_eq!(label_position((50.0, 160.0), 42.0, &[]), Some(51.0));
        assert_eq!(label_position((138.0, 160.0), 42.0, &[(154.0, 166.0)]), Some(112.0));
        assert_eq!(label_position((0.0, 20.0), 42.0, &[(18.0, f64::MAX)]), None);
    }

    #[test]
    fn names_of_readers_do_not_lie_over_each_other() {
        let pins = [(60.0, "A"), (20.0, "B"), (60.0, "F"), (28.0, "C"), (36.0, "D")];
        assert_eq!(merge_close_names(pins.into_iter()), [(28.0, "BCD".to_owned()), (60.0, "AF".to_owned())]);
    }
}
