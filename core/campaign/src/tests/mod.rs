//! The search that proves each level, and tests of a game as the player sees it.

mod claims;
mod layout;
mod playing;
mod search;
