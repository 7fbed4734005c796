//! Ports that tests in parallel do not take from each other.

use postrider_embedded::ReservedPort;

/// Returns a port on 127.0.0.1 at which nothing listens until the caller starts something there.
///
/// # Panics
///
/// When no port is free.
#[must_use]
pub fn free_port() -> u16 {
    ReservedPort::new().expect("127.0.0.1 has a free port").keep()
}
