//! Decides which addresses the client may connect to.
//!
//! By default only public addresses are allowed. Cloud metadata addresses are always blocked.

use std::net::IpAddr;

use ipnet::IpNet;

use crate::address;

/// The message for every blocked address.
pub(crate) const BLOCKED: &str = "the URL points to an address that is not allowed";

/// Checks addresses before the client connects to them.
///
/// ```
/// # use postrider_http_client::Guard;
/// let guard = Guard::default().allow("10.20.0.0/16")?;
/// assert!(guard.admits("10.20.1.1".parse()?));
/// assert!(!guard.admits("10.21.1.1".parse()?));
/// assert!(!guard.allow("169.254.0.0/16")?.admits("169.254.169.254".parse()?));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, Default)]
pub struct Guard {
    allowed: Vec<IpNet>,
    https_only: bool,
}

impl Guard {
    /// Allows a non-public range, such as `10.20.0.0/16`, or a single address. Cloud metadata
    /// addresses stay blocked.
    ///
    /// # Errors
    /// A human-readable message if `range` is neither a CIDR range nor an address.
    pub fn allow(mut self, range: &str) -> Result<Self, String> {
        let range = range.trim();
        let single = || range.parse::<IpAddr>().map(IpNet::from);
        let net = range.parse::<IpNet>().or_else(|_| single()).map_err(|_| {
            format!("`{range}` is not an address range such as 10.20.0.0/16 or fd12::/48")
        })?;
        self.allowed.push(net);
        Ok(self)
    }

    /// Rejects `http://`.
    #[must_use]
    pub fn https_only(mut self) -> Self {
        self.https_only = true;
        self
    }

    /// Whether `http://` is rejected.
    pub(crate) fn is_https_only(&self) -> bool {
        self.https_only
    }

    /// Whether connecting to this address is allowed.
    #[must_use]
    pub fn admits(&self, address: IpAddr) -> bool {
        let effective = address::translated(address);
        let is_allowed = || self.allowed.iter().any(|net| net.contains(&effective));
        !address::is_metadata(address) && (address::is_public(address) || is_allowed())
    }
}
