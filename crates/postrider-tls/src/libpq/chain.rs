//! Has webpki build the chain of a server's certificate that it may not accept as it is.
//!
//! webpki gets a [plain copy](Certificate::plain_copy), and verifies the issuer's signature over
//! the original. The extensions that the copy lacks are checked here, and so are those of roots,
//! which webpki never reads.
//!
//! Invariant: each certificate of a chain is signed by the next, which is a valid authority, and
//! the last is a root. Name constraints are left to the caller.

use rustls::CertificateError;
use rustls::pki_types::{
    AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm, UnixTime,
};
use webpki::{EndEntityCert, KeyUsage, VerifiedPath};
use x509_cert::ext::pkix::KeyUsages;

use crate::x509::{Algorithms, Certificate};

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

    if leaf.is_self_issued() && roots.contains(leaf) {
        return Ok(vec![leaf]);
    }

    let authorities = |all: &'a [Certificate], is_root| -> Vec<&'a Certificate> {
        all.iter().filter(|it| it.may_issue(0, is_root) && it.check(now).is_ok()).collect()
    };
    let intermediates = authorities(intermediates, false);
    let roots = authorities(roots, true);
    let chain = by_webpki(leaf, &intermediates, &roots, now, algorithms);
    let mut chain = chain.ok_or(CertificateError::UnknownIssuer)?;

    // A trusted intermediate is followed to its root, which may have revoked it.
    while let Some(last) = chain.last().filter(|last| !last.is_self_issued())
        && chain.len() < MAX_LENGTH
        && let Some(root) = roots.iter().find(|root| {
            root.fields.subject() == last.fields.issuer()
                && !chain.contains(root)
                && root.may_issue(chain.len() - 1, true)
                && last.signed.is_signed_by(root, algorithms)
        })
    {
        chain.push(root);
    }

    Ok(chain)
}

/// Returns the chain from `leaf` to the first of `roots` that it reaches.
fn by_webpki<'a>(
    leaf: &'a Certificate,
    intermediates: &[&'a Certificate],
    roots: &[&'a Certificate],
    now: UnixTime,
    algorithms: Algorithms,
) -> Option<Vec<&'a Certificate>> {
    let copy = leaf.plain_copy().ok()?;
    let over_original = |&algorithm| OverOriginal { algorithm, copy: &copy, original: leaf };
    let algorithms: Vec<_> = algorithms.iter().map(over_original).collect();
    let algorithms: Vec<_> = algorithms.iter().map(|algorithm| algorithm as _).collect();

    let with_anchor =
        |root: &&'a Certificate| Some((*root, webpki::anchor_from_trusted_cert(&root.der).ok()?));
    let (roots, anchors): (Vec<_>, Vec<_>) = roots.iter().filter_map(with_anchor).unzip();
    let sent: Vec<_> = intermediates.iter().map(|sent| sent.der.clone()).collect();
    let start = EndEntityCert::try_from(&copy.der).ok()?;
    let usage = KeyUsage::server_auth();

    let root_of = |path: &VerifiedPath<'_>| {
        let depth = path.intermediate_certificates().count();
        let mut all = roots.iter().zip(&anchors);
        let found =
            all.find(|(root, anchor)| *anchor == path.anchor() && root.may_issue(depth, true));
        found.map(|(root, _)| *root)
    };
    // If a root permits no chain of this length, webpki goes on to look for another.
    let fits = |path: &VerifiedPath<'_>| {
        root_of(path).map(|_| ()).ok_or(webpki::Error::PathLenConstraintViolated)
    };
    let path = start.verify_for_usage(&algorithms, &anchors, &sent, now, usage, None, Some(&fits));
    let path = path.ok()?;

    let mut chain = vec![leaf];
    for used in path.intermediate_certificates() {
        chain.push(intermediates.iter().find(|sent| sent.der == used.der())?);
    }
    chain.push(root_of(&path)?);
    Some(chain)
}

/// A signature algorithm that verifies the original's content when it is given the copy's.
#[derive(Debug)]
struct OverOriginal<'a> {
    algorithm: &'static dyn SignatureVerificationAlgorithm,
    copy: &'a Certificate,
    original: &'a Certificate,
}

impl SignatureVerificationAlgorithm for OverOriginal<'_> {
    fn verify_signature(
        &self,
        public_key: &[u8],
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), InvalidSignature> {
        // Without extensions the copy is no authority, so this never applies to an issuer.
        let is_copy = message == self.copy.signed.content;
        let message = if is_copy { &self.original.signed.content } else { message };
        self.algorithm.verify_signature(public_key, message, signature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.signature_alg_id()
    }
}
