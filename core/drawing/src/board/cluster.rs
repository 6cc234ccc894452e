//! The board of the first levels: the shop, a row for each broker, and the wires between them.

use lab_picture::{
    board::{Broker, Cluster, Spot},
    rows::Tone,
};

use super::sheet::{Heading, Shape, Sheet, card, describe_log};
use crate::{
    block::Block,
    geometry::{Rect, rect},
    text::{SMALLEST_PX, Text, Wrap},
};

/// The shop's size on a phone.
pub(super) const NARROW_SHOP: Rect = rect(0.0, 0.0, 194.0, 58.0);

/// Draws the board, and returns its height.
pub(super) fn draw(sheet: &mut Sheet<'_>, cluster: &Cluster) -> f64 {
    if let [broker] = &cluster.brokers[..] {
        return single(sheet, broker);
    }

    let first = sheet.either(rect(364.0, 0.0, 586.0, 80.0), rect(12.0, 78.0, sheet.width - 102.0, 70.0));
    let pitch = first.h + sheet.either(12.0, 5.0);
    let rows = [0.0, 1.0, 2.0].map(|index| Rect { y: first.y + index * pitch, ..first });
    for (index, broker) in cluster.brokers.iter().enumerate() {
        row(sheet, index, broker, rows[index]);
    }
    shop_and_wire(sheet, cluster, &rows, sheet.either(rect(0.0, 54.0, 150.0, 156.0), NARROW_SHOP));

    let trunk = sheet.width - 1.0;
    copy_wires(sheet, cluster, &rows, trunk);
    for index in (0..rows.len()).filter(|index| *index != cluster.hub) {
        let center = ((first.right() + trunk) / 2.0 + 2.0, rows[index].mid_y());
        sheet.spot(Spot::Link(index), center, Heading::Left, sheet.either(Shape::Row, Shape::Stacked));
    }
    let label = sheet.small(sheet.either("Copies for the followers", "Copies")).centered();
    let frame = rect(first.right(), rows[cluster.hub].mid_y() - 22.0, trunk - first.right(), 20.0);
    sheet.add("copies", label.at(frame), []);
    rows[2].bottom()
}

fn single(sheet: &mut Sheet<'_>, broker: &Broker) -> f64 {
    let middle = sheet.width / 2.0;
    let narrow_shop = Rect { x: middle - NARROW_SHOP.w / 2.0, y: 6.0, ..NARROW_SHOP };
    let sender = sheet.either(rect(70.0, 54.0, 150.0, 156.0), narrow_shop);
    let frame = sheet.either(rect(550.0, 92.0, 586.0, 80.0), rect(22.0, 220.0, sheet.width - 44.0, 70.0));
    shop(sheet, sender);
    row(sheet, 0, broker, frame);

    let ends =
        sheet.either([(sender.right(), 132.0), (frame.x, 132.0)], [(middle, sender.bottom()), (middle, frame.y)]);
    sheet.wire(&ends, Some(Spot::ShopWire), broker.is_unreachable, false);
    let center = sheet.either(((sender.right() + frame.x) / 2.0, 132.0), (middle, 122.0));
    sheet.shop_message(center, sheet.either(Heading::Right, Heading::Down), Shape::Row);
    sheet.either(264.0, 298.0)
}

/// Draws the shop in `frame`, and its wire to one of the `rows`.
pub(super) fn shop_and_wire(sheet: &mut Sheet<'_>, cluster: &Cluster, rows: &[Rect; 3], frame: Rect) {
    shop(sheet, frame);
    let peer = rows[cluster.peer];
    let start = (frame.right(), frame.mid_y());
    let end = (peer.x, peer.mid_y());
    let is_broken = cluster.brokers[cluster.peer].tone == Tone::Down;

    if sheet.is_narrow {
        let far = sheet.width - 1.0;
        let lane = frame.bottom() + 10.0;
        let back = match cluster.peer {
            0 => vec![(peer.right() - 40.0, lane), (peer.right() - 40.0, peer.y)],
            _ => vec![(1.0, lane), (1.0, end.1), end],
        };
        sheet.wire(&[vec![start, (far, start.1), (far, lane)], back].concat(), Some(Spot::ShopWire), is_broken, false);
        return sheet.shop_message(((start.0 + far) / 2.0, start.1), Heading::Right, Shape::Row);
    }

    let bend = start.0 + 14.0;
    let is_level = (start.1 - end.1).abs() < 1.0;
    let corners = if is_level { vec![start, end] } else { vec![start, (bend, start.1), (bend, end.1), end] };
    sheet.wire(&corners, Some(Spot::ShopWire), is_broken, false);
    sheet.shop_message(((bend + peer.x) / 2.0 - 2.0, end.1), Heading::Right, Shape::Row);
}

fn shop(sheet: &mut Sheet<'_>, frame: Rect) {
    let shop = &sheet.board.shop;
    let title = Text::glyph("producer", sheet.either(22.0, 18.0)).then(sheet.title("Shop"));
    let setting = Text::code(&shop.setting, sheet.either(14.0, SMALLEST_PX)).bold();
    let note = sheet.small(shop.note);
    let inner = frame.inset(sheet.either(10.0, 8.0), 0.0);

    let (status, contents) = if sheet.is_narrow {
        let terms = setting.then(note).centered().wrap(Wrap::Never).at(Rect { y: frame.y + 36.0, h: 18.0, ..frame });
        let line = Rect { y: frame.y + 6.0, h: 28.0, ..inner };
        (Rect { x: line.x + 72.0, w: line.w - 72.0, ..line }, [title.at(Rect { w: 68.0, ..line }), terms])
    } else {
        let title = title.above(sheet.small("producer")).centered().at(Rect { y: frame.y + 8.0, h: 44.0, ..inner });
        let terms = setting.above(note).centered().at(Rect { y: frame.y + 104.0, h: 44.0, ..frame });
        (Rect { y: frame.y + 58.0, h: 40.0, ..inner }, [title, terms])
    };
    let description = format!("The shop is a producer with `{}`. {}.", shop.setting, shop.note);
    sheet.add("shop", card(frame, Tone::Plain, description), contents);
    sheet.shop_status(status);
}

/// Draws the wires from the hub to the other `rows`, which join at `trunk`.
pub(super) fn copy_wires(sheet: &mut Sheet<'_>, cluster: &Cluster, rows: &[Rect; 3], trunk: f64) {
    let hub = rows[cluster.hub];
    for (index, row) in rows.iter().enumerate().filter(|(index, _)| *index != cluster.hub) {
        let corners =
            [(hub.right(), hub.mid_y()), (trunk, hub.mid_y()), (trunk, row.mid_y()), (row.right(), row.mid_y())];
        sheet.wire(&corners, Some(Spot::Link(index)), cluster.brokers[index].is_unreachable, true);
    }
}

/// Draws the name of the broker with this `index`, within the card at `frame`.
pub(super) fn broker_name(sheet: &Sheet<'_>, index: usize, broker: &Broker, frame: Rect) -> Block {
    let glyph = if matches!(broker.tone, Tone::Leader | Tone::NewLeader) { "crown" } else { "broker" };
    let tone = if broker.tone == Tone::Absent { Tone::Bad } else { broker.tone };
    let wide = rect(frame.x + 14.0, frame.y, 170.0, frame.h);
    let place = sheet.either(wide, rect(frame.x + 8.0, frame.y + 3.0, frame.w - 16.0, 20.0));
    sheet.name(Some(glyph), [&format!("Broker {}", index + 1), broker.role], tone, place)
}

fn row(sheet: &mut Sheet<'_>, index: usize, broker: &Broker, frame: Rect) {
    let wide = rect(frame.x + 196.0, frame.y + 11.0, frame.w - 210.0, 58.0);
    let line = sheet.either(wide, rect(frame.x + 7.0, frame.y + 25.0, frame.w - 14.0, 39.0));
    let area = sheet.buttons(Spot::Broker(index), line, sheet.either(40.0, 39.0));
    let (mut contents, _) = sheet.log(&broker.tiles, 3, area, sheet.either(72.0, 50.0));
    contents.push(broker_name(sheet, index, broker, frame));

    let description = format!("Broker {}: {}. It has {}.", index + 1, broker.role, describe_log(&broker.tiles));
    sheet.add(&format!("broker {index}"), card(frame, broker.tone, description), contents);
}
