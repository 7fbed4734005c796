//! Builds the chain from a server's certificate to a root, for the cases that rustls cannot judge.
//!
//! Invariant: each certificate of a chain is signed by the next, which is a valid authority, and
//! the last is a root. Name constraints are left to the caller.

use rustls::CertificateError;
use rustls::pki_types::UnixTime;
use x509_cert::ext::pkix::KeyUsages;

use super::x509::{Algorithms, Certificate};

/// The longest chain, and the most certificates from the server that are considered.
pub(super) const MAX_LENGTH: usize = 10;

/// Returns the chain, beginning with `leaf`.
pub(super) fn build<'a>(
    leaf: &'a Certificate,
    intermediates: &'a [Certificate],
    roots: &'a [Certificate],
    now: UnixTime,
    algorithms: Algorithms,
) -> Result<Vec<&'a Certificate>, CertificateError> {
    leaf.check(now)?;
    let usages = [KeyUsages::DigitalSignature, KeyUsages::KeyEncipherment, KeyUsages::KeyAgreement];
    if !usages.into_iter().any(|usage| leaf.allows(usage)) {
        return Err(CertificateError::InvalidPurpose);
    }
    let (mut chain, mut last) = (vec![leaf], leaf);
    let mut is_trusted = leaf.is_self_issued() && roots.contains(leaf);
    // A trusted intermediate is followed to its root too, which may have revoked it.
    while chain.len() < MAX_LENGTH && !(is_trusted && last.is_self_issued()) {
        let find_issuer = |candidates: &'a [Certificate], is_root| {
            candidates.iter().find(|issuer| {
                issuer.fields.subject == last.fields.issuer
                    && !chain.contains(issuer)
                    && issuer.may_issue(chain.len() - 1, is_root)
                    && issuer.check(now).is_ok()
                    && last.signed.is_signed_by(issuer, algorithms)
            })
        };
        if let Some(root) = find_issuer(roots, true) {
            (last, is_trusted) = (root, true);
        } else if !is_trusted && let Some(intermediate) = find_issuer(intermediates, false) {
            last = intermediate;
        } else {
            break;
        }
        chain.push(last);
    }
    if is_trusted { Ok(chain) } else { Err(CertificateError::UnknownIssuer) }
}
