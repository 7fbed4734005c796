//! The HTTP client for all requests to user-supplied URLs.
//!
//! A [`Client`] sends requests to a [`Target`] that a [`Guard`] allows. Webhook deliveries, test
//! events, handshakes and alerts all use it, so customers cannot reach internal services through
//! this process (server-side request forgery).
//!
//! An unacceptable URL is [`Refused`], and a request without a response is a [`Failure`]. Neither
//! error reveals what a host name resolved to.
//!
//! Every address of a host is checked, one blocked address blocks the host, and connections go only
//! to checked addresses. Redirects and proxy environment variables are ignored. The deadline
//! includes the response body, of which by default at most [`KEPT_BYTES_MAX`] bytes are read or
//! decompressed.
//!
//! With a [`Proxy`] the same holds, unless the check of host names is left to that proxy.

mod address;
mod client;
mod connect;
mod connection;
mod failure;
mod guard;
mod oauth;
mod proxy;
mod response;
mod target;

pub use bytes::Bytes;
pub use client::Client;
pub use connect::{Resolve, Resolving, SystemResolver};
pub use failure::{Failure, FailureKind};
pub use guard::Guard;
pub use http::{HeaderMap, HeaderName, HeaderValue, Method};
pub use oauth::{AccessToken, AccessTokens, ClientCredentials};
pub use postrider_tls::{CertificateFileError, Identity, IdentityError};
pub use proxy::Proxy;
pub use response::{Answer, KEPT_BYTES_MAX};
pub use target::{Refused, Target, URL_BYTES_MAX};
