//! Finds the PostgreSQL server on this machine, or runs a private one.
//!
//! Demos and tests need PostgreSQL without any setup. [`PrivateServer::start`] creates a database
//! cluster and starts a server whose password only this process knows. Both are cleaned up
//! afterwards.
//!
//! # Failure handling
//!
//! - PostgreSQL is not installed: [`FindError`] says what to install and lists the alternatives.
//! - The server does not come up: [`StartError`] carries the last lines of its log.
//! - Our process dies, even by SIGKILL: a watchdog stops the server and removes temporary data.
//!   Windows kills the server itself, and the next temporary server removes the data.
//!
//! # Invariants
//!
//! - A server never outlives its [`PrivateServer`] or the owning process.
//! - A server listens on 127.0.0.1 only, and every connection needs a random password.
//! - An existing cluster is always complete: it is created under a temporary name and renamed.
//! - At most one [`PrivateServer`] owns a directory at any time.
//!
//! # Example
//!
//! ```no_run
//! use postrider_embedded::{PrivateServer, ServerOptions};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let server = PrivateServer::start(ServerOptions::new()).await?;
//! println!("PostgreSQL {} listens at {}", server.version(), server.url());
//! server.stop().await?;
//! # Ok(())
//! # }
//! ```

mod binaries;
mod broker;
mod bundled;
mod cache;
mod directory;
#[cfg(feature = "download")]
mod download;
mod error;
mod find;
mod initdb;
mod options;
mod port;
mod postmaster;
mod random;
mod search;
mod server;
mod system;
mod version;
mod versioned;

pub use binaries::Binaries;
pub use broker::{BrokerKind, PrivateBroker, broker_places};
pub use error::{BrokerError, FindError, StartError, StopError};
pub use find::{find_binaries, find_or_download};
pub use options::ServerOptions;
#[doc(hidden)]
pub use port::ReservedPort;
pub use server::PrivateServer;
pub use version::Version;
