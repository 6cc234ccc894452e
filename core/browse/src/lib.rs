//! Types and rules that the live cluster browser's server and page share.

#![forbid(unsafe_code)]

mod api;
pub mod cluster;
pub mod command;
pub mod dead_letter;
pub mod filter;
pub mod formats;
pub mod groups;
pub mod produce;
pub mod read_only;
pub mod records;
pub mod resend;
pub mod schemas;
pub mod time;
pub mod topics;

pub use lab_schema::json;

pub use self::{
    api::{ApiError, Call, Done},
    command::{Command, Connection},
    filter::{Filter, FilterError},
};
