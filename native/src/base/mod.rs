//! The lowest layer: the operating system's services, configuration files, and the driver that runs a state machine.

pub mod clock;
pub mod disk;
pub mod driver;
pub mod failure;
pub mod properties;
pub(crate) mod random;
pub(crate) mod tls;
