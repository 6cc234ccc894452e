//! A board of the campaign "Lose a record": what the player sees at one stop, without positions.

use crate::rows::Tone;

#[derive(Clone, Debug, PartialEq)]
pub struct Board {
    pub shop: Shop,
    pub body: Body,
    /// At most one for each wire.
    pub messages: Vec<Message>,
    /// The moves on offer.
    pub buttons: Vec<Button>,
    /// The label of a fault on a wire or a rack, such as "Dropped".
    pub marks: Vec<(Spot, &'static str)>,
    /// The line below the board, as Markdown. It has a setting, or Kafka's terms for the board's words.
    pub legend: String,
    /// The words that point at the first button of the campaign.
    pub coach: Option<&'static str>,
}

/// A place for a button, a message or a mark. Brokers, racks and workers are counted from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spot {
    Shop,
    ShopWire,
    Broker(usize),
    /// The wire between the leader and this follower.
    Link(usize),
    Rack(usize),
    Worker(usize),
    /// The wires between billing and each of its two topics.
    OrdersWire,
    ChargesWire,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Button {
    pub spot: Spot,
    pub label: &'static str,
    /// The label on a phone.
    pub short_label: &'static str,
    /// The accessible name, which includes the target.
    pub name: String,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Message {
    pub spot: Spot,
    pub tile: Tile,
    /// Whether it travels towards the shop.
    pub is_reply: bool,
    pub description: String,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Tile {
    /// The name that a message keeps when it is stored, so that it moves from its wire to its place.
    pub id: String,
    pub text: String,
    /// A word below the text, if there is space.
    pub note: &'static str,
    pub look: Look,
    /// Whether it is on a disk, and not only in the page cache.
    pub is_durable: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Look {
    /// An order from before the level began.
    Earlier,
    Order,
    Duplicate,
    /// The place of a record that was lost, aborted or rejected.
    Gone,
    /// A record of an open transaction.
    Pending,
    Ok,
    Error,
    Commit,
}

/// The ID of the reply that becomes the shop's OK.
pub const REPLY: &str = "reply";

#[derive(Clone, Debug, PartialEq)]
pub struct Shop {
    pub is_confirmed: bool,
    pub is_down: bool,
    /// Its `acks`, unless the level is about something else.
    pub setting: String,
    pub note: &'static str,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Body {
    Cluster(Cluster),
    Billing(Billing),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Cluster {
    pub brokers: Vec<Broker>,
    /// The leader, or else the last one. The followers' wires start there.
    pub hub: usize,
    /// The broker at the end of the shop's wire.
    pub peer: usize,
    /// The number of racks: none, one for all brokers, or one for each. In a rack, a broker shows its disk and memory.
    pub racks: usize,
    /// The candidates for leader, in the controller's order of preference.
    pub succession: Vec<Candidate>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Broker {
    pub role: &'static str,
    pub tone: Tone,
    pub tiles: Vec<Tile>,
    /// Whether it cannot exchange frames with the hub.
    pub is_unreachable: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Candidate {
    pub title: &'static str,
    pub condition: &'static str,
    pub short_condition: &'static str,
    pub brokers: String,
    /// Whether the current leader was elected as this candidate.
    pub is_chosen: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Billing {
    pub orders: Vec<Tile>,
    /// The group's committed offset.
    pub bookmark: usize,
    pub charges: Vec<Tile>,
    pub workers: Vec<Worker>,
    /// Whether a worker's last two steps are one transaction.
    pub is_transactional: bool,
    pub bank: (&'static str, Tone),
    pub bank_note: &'static str,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Worker {
    pub role: &'static str,
    pub tone: Tone,
    pub steps: Vec<(&'static str, Progress)>,
    /// The text of a worker without steps.
    pub note: &'static str,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Progress {
    #[default]
    Open,
    /// Its request is on the wire.
    Underway,
    Done,
    Failed,
}
