//! The UI around the cluster: the dialogs and screen reader announcements.

mod announcer;
mod dialogs;
mod message;
mod other_tab;
mod reset;
mod share;
mod word;

pub(crate) use announcer::Announcer;
pub(crate) use dialogs::Dialogs;
pub(crate) use message::Message;
pub(crate) use other_tab::OneTab;
pub(crate) use word::WordCard;
