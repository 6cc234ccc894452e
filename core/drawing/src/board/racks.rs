//! The board of the last levels: brokers in racks, each with its disk and its memory, and the candidates for leader.

use lab_picture::{
    board::{Broker, Candidate, Cluster, Spot, Tile},
    rows::Tone,
};

use super::{
    cluster::{NARROW_SHOP, broker_name, copy_wires, shop_and_wire},
    sheet::{Heading, Shape, Sheet, card, describe_log},
};
use crate::{
    block::{Block, BlockKind},
    geometry::{Rect, rect},
    text::{SMALLEST_PX, Text, Wrap},
};

/// Draws the board, and returns its height.
pub(super) fn draw(sheet: &mut Sheet<'_>, cluster: &Cluster) -> f64 {
    let has_list = !cluster.succession.is_empty();
    let wide = rect(if has_list { 244.0 } else { 330.0 }, 0.0, 668.0, 86.0);
    let first = sheet.either(wide, rect(6.0, if has_list { 90.0 } else { 76.0 }, sheet.width - 20.0, 80.0));
    let pitch = first.h + sheet.either(6.0, 3.0);
    let racks = [0.0, 1.0, 2.0].map(|index| Rect { y: first.y + index * pitch, ..first });
    let tab = sheet.either(112.0, 86.0);
    let rows = racks.map(|rack| rect(rack.x + 3.0, rack.y + 3.0, rack.w - tab - 3.0, rack.h - 6.0));

    if cluster.racks == 1 {
        rack(sheet, 0, "One rack", first.union(racks[2]), tab);
    } else {
        for (index, name) in ["Rack A", "Rack B", "Rack C"].into_iter().enumerate() {
            rack(sheet, index, name, racks[index], tab);
        }
    }
    for (index, broker) in cluster.brokers.iter().enumerate() {
        row(sheet, index, broker, rows[index]);
    }

    if has_list && sheet.is_narrow {
        slim_shop(sheet, cluster, &rows);
    } else {
        let wide = rect(if has_list { 0.0 } else { 70.0 }, 57.0, 144.0, 156.0);
        shop_and_wire(sheet, cluster, &rows, sheet.either(wide, NARROW_SHOP));
    }
    if has_list {
        let frame = sheet.either(rect(984.0, 0.0, 216.0, racks[2].bottom()), rect(88.0, 0.0, sheet.width - 88.0, 84.0));
        succession(sheet, &cluster.succession, frame);
    }

    let trunk = first.right() + sheet.either(40.0, 13.0);
    copy_wires(sheet, cluster, &racks, trunk);
    for (index, row) in rows.iter().enumerate().filter(|(index, _)| *index != cluster.hub) {
        let center = sheet.either((trunk, row.mid_y()), (row.right() - 23.0, row.y + 13.0));
        sheet.spot(Spot::Link(index), center, Heading::Left, Shape::Bare);
    }
    racks[2].bottom()
}

/// Draws a rack, with its name and its button in a `tab` at the right.
fn rack(sheet: &mut Sheet<'_>, index: usize, name: &str, frame: Rect, tab: f64) {
    let tab = Rect { x: frame.right() - tab, w: tab, ..frame };
    let title = Text::plain(name, sheet.either(15.0, 14.0)).bold().centered();
    let mut contents = vec![title.at(Rect { y: tab.mid_y() - 36.0, h: 22.0, ..tab })];
    if frame.h > 100.0 {
        let note = sheet.small("Three brokers share one power supply").centered().padded(6.0);
        contents.push(note.at(Rect { y: tab.mid_y() + 38.0, h: 70.0, ..tab }));
    }
    sheet.add(&format!("rack {index}"), Block::new(BlockKind::Area, frame, "lr-area"), contents);
    sheet.spot(Spot::Rack(index), (tab.mid_x(), tab.mid_y() + 12.0), Heading::Left, Shape::Row);
}

fn row(sheet: &mut Sheet<'_>, index: usize, broker: &Broker, frame: Rect) {
    let wide = rect(frame.x + 160.0, frame.y + 7.0, frame.w - 168.0, frame.h - 14.0);
    let line = sheet.either(wide, rect(frame.x + 5.0, frame.y + 26.0, frame.w - 10.0, frame.h - 29.0));
    sheet.buttons(Spot::Broker(index), line, sheet.either(40.0, 38.0));

    let (on_disk, in_memory): (Vec<Tile>, Vec<Tile>) = broker.tiles.iter().cloned().partition(|tile| tile.is_durable);
    let disk = Rect { w: on_disk.len().max(2) as f64 * sheet.either(58.0, 40.0) + sheet.either(4.0, 2.0), ..line };
    let memory = Rect { x: disk.right() + sheet.either(8.0, 4.0), w: sheet.either(150.0, 64.0), ..line };
    let mut contents = vec![broker_name(sheet, index, broker, frame)];
    contents.extend(zone(sheet, "Disk", &on_disk, disk, "lr-disk"));
    contents.extend(zone(sheet, sheet.either("Memory (page cache)", "Memory"), &in_memory, memory, "lr-memory"));

    let [disk, memory] = [on_disk, in_memory].map(|tiles| describe_log(&tiles));
    let description = format!("Broker {}: {}. On disk: {disk}. In memory: {memory}.", index + 1, broker.role);
    sheet.add(&format!("broker {index}"), card(frame, broker.tone, description), contents);
}

fn zone(sheet: &mut Sheet<'_>, name: &str, tiles: &[Tile], frame: Rect, class: &str) -> Vec<Block> {
    let inner = frame.inset(sheet.either(6.0, 3.0), sheet.either(4.0, 2.0));
    let label = Text::plain(name, SMALLEST_PX).wrap(Wrap::Never).at(Rect { h: 15.0, ..inner });
    let top = sheet.either(18.0, 15.0);
    let (records, _) = sheet.log(tiles, 1, Rect { y: inner.y + top, h: inner.h - top, ..inner }, 58.0);
    [Block::backdrop(frame, class), label].into_iter().chain(records).collect()
}

/// Draws the shop on a phone, where the list of candidates takes most of the width.
fn slim_shop(sheet: &mut Sheet<'_>, cluster: &Cluster, rows: &[Rect; 3]) {
    let frame = rect(0.0, 0.0, 84.0, 56.0);
    let title = sheet.title("Shop").centered().at(rect(0.0, 3.0, frame.w, 20.0));
    sheet.add("shop", card(frame, Tone::Plain, "The shop is a producer with `acks=all`.".into()), [title]);
    sheet.shop_status(rect(4.0, 25.0, frame.w - 8.0, 27.0));

    let peer = rows[cluster.peer];
    let start = (frame.mid_x(), frame.bottom());
    let corners = match cluster.peer {
        0 => vec![start, (start.0, peer.y)],
        _ => vec![start, (start.0, 86.0), (1.0, 86.0), (1.0, peer.mid_y()), (peer.x, peer.mid_y())],
    };
    sheet.wire(&corners, Some(Spot::ShopWire), cluster.brokers[cluster.peer].tone == Tone::Down, false);
    sheet.shop_message((start.0, 73.0), Heading::Down, Shape::Low);
}

fn succession(sheet: &mut Sheet<'_>, candidates: &[Candidate], frame: Rect) {
    let inner = frame.inset(sheet.either(6.0, 3.0), sheet.either(6.0, 3.0));
    let top = sheet.either(36.0, 18.0);
    let heading = if candidates.iter().any(|it| it.is_chosen) { "Who was elected" } else { "Who leads next" };
    let title = Text::glyph("crown", sheet.either(20.0, 15.0)).class("dr-leading");
    let title = title.then(Text::plain(heading, sheet.either(17.0, SMALLEST_PX)).bold()).padded(5.0);
    let mut contents = vec![title.at(Rect { h: top, ..inner })];

    let list = Rect { y: inner.y + top, h: inner.h - top, ..inner };
    let mut description = format!("{heading}, in this order.");
    for (index, candidate) in candidates.iter().enumerate() {
        let place = list.row(index, candidates.len(), 0.0);
        let line = sheet.either(rect(place.x + 5.0, place.y + 8.0, place.w - 8.0, 24.0), place.inset(3.0, 1.0));
        let chip = Rect { x: line.right() - 62.0, w: 62.0, ..line };
        let name = Text::plain(format!("{}. {}", index + 1, candidate.title), sheet.either(14.0, SMALLEST_PX)).bold();
        let name = name.then(sheet.small(sheet.either("", candidate.short_condition))).wrap(Wrap::Never);
        let brokers = Text::plain(&candidate.brokers, SMALLEST_PX).bold().centered().wrap(Wrap::Never);

        contents.push(Block::backdrop(place, "lr-rung").class_if(candidate.is_chosen, "is-chosen"));
        contents.push(name.at(Rect { w: line.w - chip.w, ..line }));
        contents.push(Block::mark(chip, "lr-chip").text(brokers));
        if !sheet.is_narrow {
            contents.push(sheet.small(candidate.condition).block(line.w).at(line.x, line.bottom() + 3.0));
        }
        description += &format!(" {}: {}. {}", candidate.title, candidate.brokers, candidate.condition);
    }
    sheet.add("succession", card(frame, Tone::Plain, description), contents);
}
