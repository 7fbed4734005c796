//! Connects tokio-postgres to PostgreSQL by the rules of libpq.
//!
//! A [`Server`] reads a URL or a `keyword=value` string, and completes it from the service file,
//! the `PG*` variables, `~/.pgpass` and `~/.postgresql`. Every connection attempt has a timeout.
//! Given several hosts, the writable one is used. An [`Error`] says whether the address, the
//! credentials or the network is at fault, and never contains the password.

mod dial;
mod dialects;
mod environment;
mod error;
mod hosts;
mod keywords;
mod pair;
mod parameters;
mod passfile;
mod password;
mod refusal;
mod service;
mod sqlx;
mod syntax;
mod target;
#[cfg(test)]
mod tests;
#[cfg_attr(not(feature = "tls"), path = "no_tls.rs")]
mod tls;

pub use dial::{Connection, Server};
pub use error::{Details, Error, ErrorKind, TOO_MANY_CONNECTIONS};
use error::{misconfigured, warn_once};
pub use password::{DatabaseLogin, PasswordSource};
