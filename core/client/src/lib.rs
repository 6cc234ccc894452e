//! The producer, the consumer and Kafka's command-line tools, which reach a server only through the wire protocol. Also
//! the applications that are built from them, and models of the other systems that those use.
#![forbid(unsafe_code)]

pub mod client;
pub mod external;
pub mod tool;
