//! The one client for every call to an address that somebody else chose.
//!
//! What it is: a [`Client`] that posts to a [`Target`] under a [`Guard`]. Deliveries of webhooks,
//! test sends, handshakes and alerts all go through it, so that no customer can make this process
//! speak to what only it can reach.
//!
//! How it fails: [`Refused`] for a URL that will never do, [`Failure`] for a call that did not come
//! to an answer. The text of neither tells what a name resolved to.
//!
//! Invariants: every address that a name resolves to is judged, one bad one refuses all, and the
//! connection goes to an address that was judged; nothing is redirected, nothing goes through a
//! proxy of the environment; a call ends at its deadline, body included; at most [`KEPT_BYTES_MAX`]
//! bytes of an answer are read or unpacked.

mod address;
mod answer;
mod client;
mod connect;
mod failure;
mod guard;
mod target;

pub use answer::{Answer, KEPT_BYTES_MAX};
pub use bytes::Bytes;
pub use client::Client;
pub use connect::{Resolve, Resolving, SystemResolver};
pub use failure::{Failure, FailureKind};
pub use guard::Guard;
pub use http::{HeaderMap, HeaderName, HeaderValue, Method};
pub use postrider_tls::CertificateFileError;
pub use target::{Refused, Target, URL_BYTES_MAX};
