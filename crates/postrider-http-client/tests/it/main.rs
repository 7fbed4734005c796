//! Tests the client against receivers on the loopback interface.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]
#![expect(unreachable_pub, reason = "a test binary exports nothing")]

mod dns;
mod kept_connections;
mod proxy;
mod receiver;
mod responses;
mod tls;
mod urls;
