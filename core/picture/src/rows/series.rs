//! Values over time, and the colour that a state has in every picture.

use lab_common::text::short_duration;

/// The states whose meaning decides their colour, in lower case.
const MEANINGS: [(StateColour, &str); 7] = [
    (
        StateColour::Healthy,
        "ok,up,running,alive,active,in isr,in sync,accepted,acknowledged,committed,received,done,met,fast,succeed,quiet,\
        reading,has partitions,reported,not throttled,listed,new leader,stable,available,connected,paid,shipped",
    ),
    (StateColour::Busy, "busy,working,processing,encodes,long job,video,stored,leader"),
    (
        StateColour::Waiting,
        "waiting,pending,joining,retrying,restoring,loading,rebalancing,catching up,behind,candidate",
    ),
    (StateColour::Idle, "idle,exited,not sent,not started,no replica,unlisted,empty,follower"),
    (
        StateColour::Fault,
        "down,crashed,failed,frozen,fenced,offline,cut,lost,rejected,blocked,stalled,slow,throttled,firing,cancelled",
    ),
    (StateColour::Named(0), "classic"),
    (StateColour::Named(1), "consumer"),
];
/// The number of colours for names, which are those of record keys.
const NAMED_SHADES: u8 = 6;

/// A value over time, such as a partition's owner or the size of its ISR.
#[derive(Clone, Debug, PartialEq)]
pub struct Band {
    pub name: String,
    pub length_ms: u64,
    pub periods: Vec<Period>,
    /// For a quantity, which is drawn as a line, the value that its scale reaches at least.
    pub scale: Option<i64>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Period {
    pub from_ms: u64,
    pub to_ms: u64,
    pub text: String,
    /// Whether the band had no value.
    pub is_gap: bool,
}

/// The colour of a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateColour {
    Healthy,
    Busy,
    Waiting,
    Idle,
    Fault,
    /// A name, such as that of a broker, or a state without a known meaning.
    Named(u8),
}

impl Band {
    pub(super) fn describe(&self) -> String {
        let text = match (self.scale, &self.periods[..]) {
            (Some(_), [first, _, _, _, .., last]) => {
                let highest = self.periods.iter().filter_map(Period::number).max().unwrap_or_default();
                let gap = self.periods.iter().find(|it| it.is_gap).map(|it| format!(", {}", it.describe()));
                format!("From {} to {}, at most {highest}{}", first.text, last.text, gap.unwrap_or_default())
            }
            _ => self.periods.iter().map(Period::describe).collect::<Vec<_>>().join(", "),
        };
        format!("{}: {text}", self.name)
    }
}

impl Period {
    pub fn number(&self) -> Option<i64> {
        self.text.parse().ok().filter(|_| !self.is_gap)
    }

    /// Returns the colour of this state, which depends on nothing else in the picture.
    pub fn shade(&self) -> StateColour {
        let text = self.text.to_ascii_lowercase();
        if let Some((shade, _)) = MEANINGS.iter().find(|(_, states)| states.split(',').any(|state| state == text)) {
            return *shade;
        }
        if self.is_gap {
            return StateColour::Fault;
        }

        // "Broker 3" has the colour of "3", and consecutive IDs or letters never share one.
        let identity = |word: &str| match word.as_bytes() {
            [letter @ b'a'..=b'z'] => Some(u64::from(letter - b'a')),
            _ => word.parse().ok(),
        };
        let index = text.split([' ', ',']).find_map(identity).unwrap_or_else(|| text.bytes().map(u64::from).sum());
        StateColour::Named((index % u64::from(NAMED_SHADES)) as u8)
    }

    fn describe(&self) -> String {
        format!("{} for {}", self.text, short_duration(self.to_ms - self.from_ms))
    }
}
