//! SASL: settings, a server's authentication phase, and `NetworkClient`'s login. The server is a controller that forms a
//! quorum alone, except in `brokers`.

mod brokers;
mod client;
mod logins;
mod server;
mod settings;
mod tokens;
