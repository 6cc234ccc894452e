//! The UI around the cluster: the top bar, the dialogs and screen reader announcements.

mod announcer;
mod dialogs;
mod health;
mod message;
mod other_tab;
mod progress;
mod reset;
mod topbar;
mod word;

pub use announcer::Announcer;
pub use dialogs::Dialogs;
pub(crate) use health::HealthLine;
pub use message::Message;
pub use other_tab::OneTab;
pub use topbar::TopBar;
pub(crate) use topbar::share;
pub use word::WordCard;
