//! A record drawn as a chip. Its colour and letter show the key, its outline shows the state, and its size determines
//! how much text it has.

use lab_drawing::geometry::Rect;
use lab_picture::key::KeyStyle;
use lab_runtime::view::{InTransaction, RecordPreview, RecordView};
use yew::prelude::*;

use crate::state::{
    context::use_choose,
    model::RecordId,
    ui::{Selection, UiAction},
};

/// The maximum number of characters of a record's key or value that are kept for drawing. More would never fit on its
/// tile.
const MAX_CHARS: usize = 32;
/// The label for a record that an application failed to process. The diagram shows this label as an exclamation mark.
pub(crate) const FAILED: &str = "failed";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum TileStyle {
    #[default]
    Solid,
    /// The record is drawn as an outline, because it is not yet below the high watermark or not yet acknowledged to its
    /// producer.
    Hollow,
    Truncated,
    /// The style of a tile that shows no key because it is not an ordinary record. Used for transaction markers, and as
    /// a placeholder for a batch whose records are unknown.
    Control,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Chip {
    pub key: Option<String>,
    pub value: String,
    pub look: TileStyle,
    /// Whether the record is drawn dimmed, for example because it was aborted or the lesson step highlights other keys.
    pub is_faded: bool,
    pub is_lit: bool,
    /// A label on the upper edge of the record's tile, such as `aborted` or `duplicate`.
    pub tag: Option<&'static str>,
}

impl Chip {
    pub(crate) fn of(record: &RecordView) -> Self {
        let marker = |value: &str| Self { value: value.into(), look: TileStyle::Control, ..Self::default() };
        let tag = match record.transaction {
            InTransaction::CommitMarker => return marker("commit"),
            InTransaction::AbortMarker => return marker("abort"),
            InTransaction::Open => Some("open"),
            InTransaction::Aborted => Some("aborted"),
            InTransaction::None | InTransaction::Committed => None,
        };
        let value = (!record.tombstone).then_some(record.value.as_str());
        Self { tag, is_faded: record.transaction == InTransaction::Aborted, ..Self::new(record.key.as_deref(), value) }
    }

    pub(crate) fn preview(record: &RecordPreview) -> Self {
        Self::new(record.key.as_deref(), record.value.as_deref())
    }

    /// Creates the tile (the small box in a diagram) for a record with this key and value. A `value` of `None` is a
    /// tombstone, shown as `null`. A value in the schema registry's wire format is shown by its schema id, as in
    /// `schema 1`.
    pub(crate) fn new(key: Option<&str>, value: Option<&str>) -> Self {
        let short = |text: &str| text.chars().take(MAX_CHARS).collect();
        let value = value.unwrap_or("null");
        // A generated load pads each record's number to the record's size.
        let number =
            value.strip_suffix("xxxxxxxx").map(|it| it.trim_end_matches('x')).filter(|it| it.parse::<u64>().is_ok());
        let numbered = number.map(|number| format!("no. {number}"));
        let value = numbered.as_deref().unwrap_or(value);
        let value = schema_id(value).map_or_else(|| short(value), |id| format!("schema {id}"));
        Self { key: key.map(short), value, ..Self::default() }
    }

    pub(crate) fn hollow(self, is_hollow: bool) -> Self {
        if is_hollow { Self { look: TileStyle::Hollow, ..self } } else { self }
    }

    /// Describes the record for screen readers, as in `key ana, value tea, not committed`.
    fn description(&self) -> String {
        let key = self.key.as_ref().map_or_else(|| "no key".to_owned(), |key| format!("key {key}"));
        let state = match self.look {
            TileStyle::Control => return format!("{} marker", self.value),
            TileStyle::Hollow => ", not committed",
            TileStyle::Truncated => ", truncated",
            TileStyle::Solid => "",
        };
        let tag = self.tag.map(|tag| format!(", {tag}")).unwrap_or_default();
        format!("{key}, value {}{state}{tag}", self.value)
    }

    fn classes(&self, shape: Shape, key: &KeyStyle) -> Classes {
        let look = match self.look {
            TileStyle::Solid => None,
            TileStyle::Hollow => Some("is-hollow"),
            TileStyle::Truncated => Some("is-truncated"),
            TileStyle::Control => Some("is-control"),
        };
        classes!(
            "sc-record",
            key.class,
            shape.class(),
            look,
            self.is_faded.then_some("is-faded"),
            self.is_lit.then_some("is-lit")
        )
    }

    /// Renders the key, value and label inside a record's tile, omitting what does not fit in `shape`. `is_named` means
    /// that the enclosing button has its own accessible name, so this content is hidden from screen readers.
    fn content(&self, shape: Shape, key: &KeyStyle, is_named: bool) -> Html {
        let hidden = is_named.then_some("true");
        let has_key =
            self.look != TileStyle::Control && (self.key.is_some() || matches!(shape, Shape::Letter | Shape::Badge));
        let name = if matches!(shape, Shape::Tile | Shape::Row) { self.key.as_ref() } else { None };
        let value = match shape {
            Shape::Letter if has_key => None,
            Shape::Letter => Some(self.value.chars().take(if self.value.starts_with('×') { 3 } else { 1 }).collect()),
            _ => Some(self.value.clone()),
        };
        html! {
            <>
                if has_key { <span class="sc-key" aria-hidden={hidden}><i>{ &key.letter }</i>if let Some(name) = name { <span>{ name }</span> }</span> }
                if let Some(value) = value { <b aria-hidden={hidden}>{ value }</b> }
                if let Some(tag) = self.tag { <em class={tag} aria-hidden={hidden}>{ if tag == FAILED { "!" } else if shape == Shape::Letter { &tag[..1] } else { tag } }</em> }
            </>
        }
    }

    /// Renders the record as a small tile in the normal text flow, for use in a list. `shape` selects how much of the
    /// key and value it shows.
    pub(crate) fn inline(&self, shape: Shape) -> Html {
        let key = KeyStyle::of(self.key.as_deref());
        let part = self.key.as_ref().map(|key| format!("key:{key}"));
        html! { <span class={self.classes(shape, &key)} data-part={part}>{ self.content(shape, &key, false) }</span> }
    }
}

/// Returns the schema id if `value` is in the schema registry's wire format: a zero byte, then the id in four bytes.
/// Otherwise returns `None`. Only ids from 1 to 127 are recognized, because the cluster view holds values as text,
/// which does not preserve larger bytes.
fn schema_id(value: &str) -> Option<u8> {
    if let [0, 0, 0, 0, id @ 1..128, ..] = value.as_bytes() { Some(*id) } else { None }
}

/// The layout of the tile that represents a record, which determines how much of its key and value is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    /// A two-line record tile. The first line shows the key's initial and the full key, and the second shows the value.
    Tile,
    /// A narrow two-line record tile. The first line shows only the key's initial, and the second shows the value.
    Badge,
    /// A one-line record tile that shows the key's initial, the full key and the value.
    Row,
    /// A short one-line record tile that shows only the key's initial and the value.
    ShortRow,
    Letter,
}

impl Shape {
    pub(crate) fn fitting(width: f64, height: f64) -> Self {
        match (width, height) {
            (76.0.., 48.0..) => Self::Tile,
            (52.0.., 48.0..) => Self::Badge,
            (128.0.., _) => Self::Row,
            (72.0.., _) => Self::ShortRow,
            _ => Self::Letter,
        }
    }

    fn class(self) -> &'static str {
        match self {
            Self::Tile | Self::Badge => "is-tile",
            Self::Row | Self::ShortRow => "is-row",
            Self::Letter => "is-letter",
        }
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct PlacedProps {
    pub chip: Chip,
    pub rect: Rect,
    /// The record's partition, offset and leader epoch. If set, the tile is a button that shows the record's details in
    /// the inspector panel.
    #[prop_or_default]
    pub id: Option<RecordId>,
    /// Whether the Tab key stops at this record's tile. The arrow keys reach the other records of the same log.
    #[prop_or_default]
    pub is_tab_stop: bool,
}

/// Renders a record's tile at the position `props.rect` in a drawn log. If `props.id` is set, the tile is a button that
/// opens the record in the inspector.
#[component]
pub(crate) fn Placed(props: &PlacedProps) -> Html {
    let (PlacedProps { chip, rect, id, is_tab_stop }, choose) = (props, use_choose());
    let (shape, key) = (Shape::fitting(rect.w, rect.h), KeyStyle::of(chip.key.as_deref()));
    let (class, style) = (classes!(chip.classes(shape, &key), "sc-placed"), rect.style());
    let part = chip.key.as_ref().map(|key| format!("key:{key}"));
    let Some(id) = id.clone() else {
        return html! { <span {class} {style} data-part={part}>{ chip.content(shape, &key, false) }</span> };
    };
    let label = format!("Offset {}: {}", id.offset, chip.description());
    let onclick = move |_| choose.dispatch(UiAction::Select(Selection::Record(id.clone())));
    html! {
        <button {class} {style} {onclick} data-part={part} title={label.clone()} tabindex={if *is_tab_stop { "0" } else { "-1" }}>
            <span class="hide">{ label }</span>{ chip.content(shape, &key, true) }
        </button>
    }
}
