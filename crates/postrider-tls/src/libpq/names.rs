//! Matches a host against a certificate by libpq's rules. webpki never reads the common name.
//!
//! The common name counts unless the certificate has an alternative name of the host's kind: a DNS
//! name for a host name, an IP address for an address.

use std::net::IpAddr;

use rustls::CertificateError;
use rustls::pki_types::ServerName;
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::ext::pkix::name::GeneralName;

use crate::x509::Certificate;

pub(super) fn check(leaf: &Certificate, host: &ServerName<'_>) -> Result<(), CertificateError> {
    let is_address = matches!(host, ServerName::IpAddress(_));
    let extension =
        leaf.fields.get_extension::<SubjectAltName>().or(Err(CertificateError::BadEncoding))?;

    let mut names = Vec::new();
    let mut uses_common_name = true;
    for name in extension.into_iter().flat_map(|(_, names)| names.0) {
        match name {
            GeneralName::DnsName(name) => {
                uses_common_name &= is_address;
                names.push(name.to_string());
            }
            GeneralName::IpAddress(octets) => {
                uses_common_name &= !is_address;
                names.extend(address(octets.as_bytes()).map(|address| address.to_string()));
            }
            _ => {}
        }
    }

    if uses_common_name && let Some(name) = leaf.common_names().next() {
        names.push(String::from_utf8_lossy(name).into_owned());
    }

    if names.iter().any(|name| matches(name, &host.to_str())) {
        return Ok(());
    }
    Err(CertificateError::NotValidForNameContext { expected: host.to_owned(), presented: names })
}

fn address(octets: &[u8]) -> Option<IpAddr> {
    let v4 = <[u8; 4]>::try_from(octets).map(IpAddr::from);
    v4.or_else(|_| <[u8; 16]>::try_from(octets).map(IpAddr::from)).ok()
}

/// A leading `*` stands for exactly one label.
fn matches(pattern: &str, host: &str) -> bool {
    match (pattern.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((_, rest))) => !domain.is_empty() && domain.eq_ignore_ascii_case(rest),
        _ => pattern.eq_ignore_ascii_case(host),
    }
}

#[cfg(test)]
mod tests {
    use super::matches;

    #[test]
    fn a_wildcard_stands_for_one_whole_label() {
        assert!(matches("*.Shop.test", "db.shop.test") && matches("DB", "db"));
        for pattern in ["*.test", "*.db.shop.test", "d*.shop.test", "*", "db.shop.test\0.x"] {
            assert!(!matches(pattern, "db.shop.test"), "{pattern}");
        }
    }
}
