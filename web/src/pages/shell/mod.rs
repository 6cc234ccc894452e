//! The UI around the cluster: the dialogs and screen reader announcements.

mod announcer;
mod dialogs;
mod message;
mod other_tab;
mod progress;
mod reset;
mod share;
mod word;

pub use announcer::Announcer;
pub use dialogs::Dialogs;
pub use message::Message;
pub use other_tab::OneTab;
pub use word::WordCard;
