//! The lowest layer: the operating system's services, configuration files, and the driver that runs a state machine.

pub(crate) mod clock;
pub mod disk;
pub(crate) mod driver;
pub mod failure;
pub(crate) mod http;
pub(crate) mod http_login;
pub(crate) mod java_options;
pub(crate) mod listen;
pub(crate) mod oauth;
pub(crate) mod origin;
pub(crate) mod properties;
pub mod random;
pub(crate) mod remote;
pub(crate) mod text;
pub(crate) mod tls;
