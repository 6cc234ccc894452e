//! The board of the levels about consumers. The order goes along the top, and its charge returns along the bottom. On a
//! phone, they go down the left and up the right.

use lab_picture::{
    board::{Billing, Progress, Spot, Tile, Worker},
    rows::Tone,
};

use super::sheet::{Heading, Shape, Sheet, card, describe_log};
use crate::{
    block::{Block, BlockKind},
    geometry::{Rect, rect},
    style::tone_class,
    text::{SMALLEST_PX, Text, Wrap},
};

struct Places {
    shop: Rect,
    bank: Rect,
    kafka: Rect,
    orders: Rect,
    charges: Rect,
    billing: Rect,
    workers: [Rect; 2],
}

impl Places {
    fn wide() -> Self {
        let [kafka, billing] = [rect(280.0, 0.0, 378.0, 276.0), rect(784.0, 0.0, 416.0, 276.0)];
        let cards = |area: Rect| [30.0, 153.0].map(|y| rect(area.x + 7.0, y, area.w - 14.0, 116.0));
        let [orders, charges] = cards(kafka);
        let [shop, bank] = [rect(0.0, 0.0, 196.0, 146.0), rect(0.0, 153.0, 196.0, 123.0)];
        Self { shop, bank, kafka, orders, charges, billing, workers: cards(billing) }
    }

    fn narrow(width: f64) -> Self {
        let [kafka, billing] = [rect(0.0, 86.0, width, 74.0), rect(0.0, 188.0, width, 145.0)];
        let [orders, charges] = [0, 1].map(|index| kafka.grown(-3.0).column(index, 2, 3.0));
        let [shop, bank] = [rect(0.0, 0.0, width - 128.0, 58.0), rect(width - 124.0, 0.0, 124.0, 58.0)];
        let workers = [0, 1].map(|index| billing.grown(-3.0).row(index, 2, 3.0));
        Self { shop, bank, kafka, orders, charges, billing, workers }
    }
}

/// Draws the board, and returns its height.
pub(super) fn draw(sheet: &mut Sheet<'_>, billing: &Billing) -> f64 {
    let places = sheet.either(Places::wide(), Places::narrow(sheet.width));
    area(sheet, ["Kafka", "Three brokers, shown as one"], places.kafka);
    area(sheet, ["Billing", "A consumer group: one worker at a time"], places.billing);
    shop(sheet, places.shop);
    bank(sheet, billing, places.bank);
    topic(sheet, "Orders", &billing.orders, Some(billing.bookmark), places.orders);
    topic(sheet, "Charges", &billing.charges, None, places.charges);
    for (index, it) in billing.workers.iter().enumerate() {
        worker(sheet, index, it, billing.is_transactional, places.workers[index]);
    }
    wires(sheet, &places);
    places.billing.bottom()
}

fn area(sheet: &mut Sheet<'_>, [name, note]: [&str; 2], frame: Rect) {
    let title = Text::plain(name, sheet.either(15.0, SMALLEST_PX)).bold();
    if sheet.is_narrow {
        sheet.add(name, Block::new(BlockKind::Area, frame, "lr-area"), []);
        let label = title.centered().at(rect(frame.mid_x() - 30.0, frame.y - 17.0, 60.0, 16.0));
        return sheet.add(&format!("{name} label"), label, []);
    }
    let title = title.then(sheet.small(note)).at(rect(frame.x + 20.0, frame.y + 4.0, frame.w - 30.0, 24.0));
    sheet.add(name, Block::new(BlockKind::Area, frame, "lr-area"), [title]);
}

fn wires(sheet: &mut Sheet<'_>, places: &Places) {
    let Places { shop, bank, orders, charges, billing, .. } = *places;
    let lines = if sheet.is_narrow {
        let [left, right] = [70.0, bank.mid_x()];
        [
            [(left, shop.bottom()), (left, orders.y)],
            [(left, orders.bottom()), (left, billing.y)],
            [(right, billing.y), (right, charges.bottom())],
            [(right, charges.y), (right, bank.bottom())],
        ]
    } else {
        let [top, bottom] = [orders.mid_y(), charges.mid_y()];
        [
            [(shop.right(), top), (orders.x, top)],
            [(orders.right(), top), (billing.x, top)],
            [(billing.x, bottom), (charges.right(), bottom)],
            [(charges.x, bottom), (bank.right(), bottom)],
        ]
    };
    let spots = [Some(Spot::ShopWire), Some(Spot::OrdersWire), Some(Spot::ChargesWire), None];
    for (line, spot) in lines.iter().zip(spots) {
        sheet.wire(line, spot, false, true);
    }

    let [sent, commit, charge, _] = lines.map(|[from, to]| Rect::spanning(from, to).center());
    sheet.shop_message(sent, sheet.either(Heading::Right, Heading::Down), Shape::Low);
    for (spot, center) in [(Spot::OrdersWire, commit), (Spot::ChargesWire, charge)] {
        sheet.spot(spot, center, sheet.either(Heading::Left, Heading::Up), Shape::Low);
    }
    if !sheet.is_narrow {
        for (words, (x, y)) in [("Reads, commits", commit), ("Writes", charge)] {
            sheet.add(words, sheet.small(words).centered().at(Rect::around((x, y - 32.0), (120.0, 18.0))), []);
        }
    }
}

fn shop(sheet: &mut Sheet<'_>, frame: Rect) {
    let shop = &sheet.board.shop;
    let inner = frame.inset(sheet.either(10.0, 6.0), sheet.either(8.0, 3.0));
    let line = Rect { h: sheet.either(40.0, 34.0), ..inner };
    let rest = sheet.buttons(Spot::Shop, line, line.h);
    let title = Text::any_glyph(sheet.either(Some("producer"), None), 22.0).then(sheet.title("Shop"));
    let title =
        title.class(if shop.is_down { "dr-plate" } else { "" }).at(Rect { w: sheet.either(80.0, 42.0), ..line });

    let words = if shop.is_down { "Crashed" } else { shop.note };
    let below = sheet.either(rect(inner.x, 98.0, inner.w, 42.0), rect(inner.x, 38.0, inner.w, 17.0));
    let note = if shop.is_down { sheet.small(words).bold().class("dr-bad dr-plate") } else { sheet.small(words) };
    let tone = if shop.is_down { Tone::Down } else { Tone::Plain };
    sheet.add(
        "shop",
        card(frame, tone, format!("The shop is a producer. {words}.")),
        [title, note.centered().at(below)],
    );
    let beside = rect(rest.x + 44.0, rest.y + 3.0, rest.w - 44.0, 28.0);
    sheet.shop_status(sheet.either(rect(inner.x, 55.0, inner.w, 40.0), beside));
}

fn bank(sheet: &mut Sheet<'_>, billing: &Billing, frame: Rect) {
    let (words, tone) = billing.bank;
    let inner = frame.inset(sheet.either(10.0, 5.0), sheet.either(10.0, 4.0));
    let title = Text::glyph("external", sheet.either(20.0, 16.0)).then(sheet.title("Bank")).centered();
    let status = Rect { y: inner.y + sheet.either(32.0, 22.0), h: sheet.either(40.0, 27.0), ..inner };
    let text = Text::plain(words, sheet.either(16.0, 14.0)).bold_if(tone != Tone::Plain).centered().wrap(Wrap::Never);

    let mut contents = vec![title.at(Rect { h: sheet.either(26.0, 20.0), ..inner })];
    contents.push(Block::mark(status, "lr-status").class(tone_class(tone)).text(text));
    if !sheet.is_narrow {
        contents.push(sheet.small(billing.bank_note).centered().at(Rect {
            y: status.bottom() + 6.0,
            h: 20.0,
            ..inner
        }));
    }
    sheet.add("bank", card(frame, Tone::Plain, format!("Bank: {words}. {}.", billing.bank_note)), contents);
}

fn topic(sheet: &mut Sheet<'_>, name: &str, tiles: &[Tile], bookmark: Option<usize>, frame: Rect) {
    let inner = frame.inset(sheet.either(14.0, 6.0), sheet.either(8.0, 4.0));
    let top = sheet.either(42.0, 22.0);
    let title = sheet.title(name).then(sheet.small(sheet.either("topic", "")));
    let area = Rect { y: inner.y + top, h: inner.h - top, ..inner };
    let (mut contents, pitch) = sheet.log(tiles, 3, area, sheet.either(72.0, 42.0));
    contents.push(title.at(Rect { h: top - 4.0, ..inner }));

    let mut description = format!("The topic {name} has {}.", describe_log(tiles));
    if let Some(offset) = bookmark {
        let x = area.x + offset as f64 * pitch - sheet.either(4.0, 2.0);
        let term = Text::plain(sheet.either("committed offset", ""), SMALLEST_PX);
        let words = Text::plain("Bookmark", sheet.either(14.0, SMALLEST_PX)).bold().above(term).centered();
        let width = words.width() + sheet.either(14.0, 8.0);
        let left = if x + width < frame.right() { x - 1.5 } else { x + 1.5 - width };
        let flag = Block::overlay(rect(left, inner.y, width, top - 4.0), "lr-bookmark").text(words.wrap(Wrap::Never));
        sheet.add("bookmark", flag, []);
        sheet.add("pole", Block::overlay(rect(x - 1.5, inner.y, 3.0, inner.h), "lr-bookmark"), []);
        description += &format!(" The bookmark is after the first {offset} orders.");
    }
    sheet.add(name, card(frame, Tone::Plain, description), contents);
}

fn worker(sheet: &mut Sheet<'_>, index: usize, worker: &Worker, is_transactional: bool, frame: Rect) {
    let inner = frame.inset(sheet.either(14.0, 7.0), sheet.either(8.0, 3.0));
    let line = Rect { h: sheet.either(44.0, 33.0), ..inner };
    let rest = sheet.buttons(Spot::Worker(index), line, sheet.either(40.0, 33.0));
    let name = format!("Worker {}", index + 1);
    let mut contents = vec![sheet.name(sheet.either(Some("consumer"), None), [&name, worker.role], worker.tone, rest)];
    let mut description = format!("{name}: {}.", worker.role);

    let below = Rect { y: line.bottom() + sheet.either(8.0, 4.0), h: sheet.either(28.0, 22.0), ..inner };
    let mut chips: Vec<Rect> = Vec::new();
    for (step, progress) in &worker.steps {
        let (glyph, class, state) = match progress {
            Progress::Open => ("todo", "", "to do"),
            Progress::Underway => ("half", "is-underway", "on the wire"),
            Progress::Done => ("done", "is-good", "done"),
            Progress::Failed => ("fail", "is-bad", "failed"),
        };
        let text = Text::glyph(glyph, 15.0).then(Text::plain(*step, sheet.either(14.0, SMALLEST_PX)).bold());
        let x = chips.last().map_or(below.x, |chip| chip.right() + 10.0);
        let chip = Rect { x, w: text.width() + 18.0, ..below };
        contents.push(Block::mark(chip, "lr-chip").class(class).text(text.centered().wrap(Wrap::Never)));
        description += &format!(" {step}: {state}.");
        chips.push(chip);
    }

    match chips[..] {
        [] => contents.push(sheet.small(worker.note).at(below)),
        [_, first, last] if is_transactional => {
            let both = first.union(last).grown(2.5);
            contents.push(Block::backdrop(both, "lr-transaction"));
            let label = sheet.small(sheet.either("Both or neither (transaction)", "")).class("dr-leading dr-plate");
            contents.push(label.centered().at(Rect { y: both.bottom() + 3.0, h: 17.0, ..both }));
        }
        _ => {}
    }
    sheet.add(&name, card(frame, worker.tone, description), contents);
}
