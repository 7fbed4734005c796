//! Ports for servers that cannot choose their own, or that must come back at the same address.

use std::io;
use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::ops::Range;

use crate::random;

/// Ports to choose from. They lie below the ranges from which operating systems hand out ports
/// (from 32768 on Linux, from 49152 elsewhere). There, any outgoing connection or any listener on
/// port 0 may take a port before its server does. A client which keeps dialling a stopped server
/// may even end up connected to itself.
const PORTS: Range<u16> = 20_000..32_000;

/// How many ports to try before giving up.
const TRIES: usize = 200;

/// A TCP port on 127.0.0.1 that was unused, and that no other `ReservedPort` gets while this one
/// lives, in any process. An unrelated program can still take it.
#[derive(Debug)]
pub struct ReservedPort {
    number: u16,
    /// The UDP port of the same number. It leaves the TCP port to the server, and the system frees
    /// it however this process ends. A sandbox may forbid UDP, and then the port is only unused.
    _claim: Option<UdpSocket>,
}

impl ReservedPort {
    /// Reserves a random port.
    ///
    /// # Errors
    /// If none is free.
    pub fn new() -> io::Result<Self> {
        (0..TRIES).find_map(|_| Self::reserve(random::within(PORTS))).ok_or_else(|| {
            let problem = format!("127.0.0.1 has no free port in {PORTS:?}");
            io::Error::new(io::ErrorKind::AddrInUse, problem)
        })
    }

    fn reserve(number: u16) -> Option<Self> {
        let claim = match UdpSocket::bind((Ipv4Addr::LOCALHOST, number)) {
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => return None,
            bound => bound.ok(),
        };

        TcpListener::bind((Ipv4Addr::LOCALHOST, number)).ok()?;
        Some(Self { number, _claim: claim })
    }

    /// Returns the port's number.
    #[must_use]
    pub fn number(&self) -> u16 {
        self.number
    }

    /// Keeps the reservation until this process ends, and returns the port's number.
    #[must_use]
    pub fn keep(self) -> u16 {
        std::mem::ManuallyDrop::new(self).number
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reserved_port_can_be_bound_but_not_reserved_again() {
        let number = ReservedPort::new().unwrap().keep();
        assert!(ReservedPort::reserve(number).is_none());
        assert!(TcpListener::bind((Ipv4Addr::LOCALHOST, number)).is_ok());
    }

    #[test]
    fn a_port_with_a_listener_is_not_reserved() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        assert!(ReservedPort::reserve(listener.local_addr().unwrap().port()).is_none());
    }
}
