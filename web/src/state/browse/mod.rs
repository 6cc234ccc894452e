//! The state of the browser for a live cluster: its HTTP client, and the models that its pages draw.

pub(crate) mod api;
pub(crate) mod columns;
pub(crate) mod content;
pub(crate) mod draft;
pub(crate) mod format;
pub(crate) mod hooks;
pub(crate) mod kept;
pub(crate) mod place;
pub(crate) mod resend;
pub(crate) mod ruler;
pub(crate) mod scan;
