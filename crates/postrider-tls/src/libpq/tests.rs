//! The chains of certificates that rustls refuses. The tests of the program compare with `psql`.

use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, CustomExtension, DnType, IsCa, KeyPair,
    KeyUsagePurpose, SigningKey as _,
};
use x509_cert::der::asn1::{Any, BitString};
use x509_cert::der::{Decode as _, Encode as _, Tagged as _};

use super::*;

type Issuer = CertifiedIssuer<'static, KeyPair>;
type Change = fn(&mut CertificateParams);

const UNCHANGED: Change = |_| {};
const EXPIRED: Change = |params| params.not_after = rcgen::date_time_ymd(2020, 1, 1);
const LAST_AUTHORITY: Change = |params| params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
const NO_AUTHORITY: Change = |params| params.is_ca = IsCa::ExplicitNoCa;
const SIGNS_LISTS_ONLY: Change = |params| params.key_usages = vec![KeyUsagePurpose::CrlSign];
const UNKNOWN_EXTENSION: Change = |params| {
    let mut extension = CustomExtension::from_oid_content(&[1, 3, 6, 1, 3, 1], vec![5, 0]);
    extension.set_criticality(true);
    params.custom_extensions.push(extension);
};

/// Issues a certificate that is marked as an authority and has only a common name.
fn issue(name: &str, issuer: Option<&Issuer>, change: Change) -> Issuer {
    let mut params = CertificateParams::default();
    let key = KeyPair::generate().expect("a key");
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    change(&mut params);
    match issuer {
        Some(issuer) => CertifiedIssuer::signed_by(params, key, issuer),
        None => CertifiedIssuer::self_signed(params, key),
    }
    .expect("signed")
}

/// Rewrites a certificate as version 1. Without a signer, it keeps its signature.
fn version_1(certificate: &Issuer, signer: Option<&Issuer>) -> CertificateDer<'static> {
    let mut envelope = Vec::<Any>::from_der(certificate.der()).expect("parsed");
    let mut fields: Vec<Any> = envelope[0].decode_as().expect("fields");
    // That leaves out the version and the extensions.
    fields.retain(|field| !field.tag().is_context_specific());
    envelope[0] = Any::encode_from(&fields).expect("encoded");

    if let Some(signer) = signer {
        let signature = signer.key().sign(&fields.to_der().expect("encoded"));
        let bits = BitString::from_bytes(&signature.expect("signed")).expect("bits");
        envelope[2] = Any::encode_from(&bits).expect("encoded");
    }
    envelope.to_der().expect("encoded").into()
}

fn verdict(leaf: &CertificateDer<'_>, middle: &Issuer, root: &Issuer) -> String {
    let mut trust = Trust::default();
    trust.add(root.der().clone()).expect("a root");

    let host = "db".try_into().expect("a name");
    let sent = [middle.der().clone()];
    format!(
        "{:?}",
        trust.verify_full().verify_server_cert(leaf, &sent, &host, &[], UnixTime::now())
    )
}

#[test]
fn an_unusual_certificate_needs_the_signature_of_its_issuer_over_its_own_content() {
    let root = issue("root", None, UNCHANGED);
    let middle = issue("middle", Some(&root), UNCHANGED);
    let namesake = issue("middle", None, UNCHANGED);
    let leaf = issue("db", Some(&middle), UNCHANGED);
    for (case, leaf, sent, expected) in [
        ("an authority", leaf.der().clone(), &middle, "Ok"),
        ("version 1", version_1(&leaf, Some(&middle)), &middle, "Ok"),
        ("altered", version_1(&leaf, None), &middle, "UnknownIssuer"),
        ("another key", version_1(&leaf, Some(&namesake)), &middle, "UnknownIssuer"),
        ("another issuer", version_1(&leaf, Some(&namesake)), &namesake, "UnknownIssuer"),
    ] {
        let verdict = verdict(&leaf, sent, &root);
        assert!(verdict.contains(expected), "{case}: {verdict}");
    }
}

#[test]
fn every_member_of_an_unusual_chain_must_be_fit_for_its_role() {
    let unfit_server: Change = |params| {
        NO_AUTHORITY(params);
        SIGNS_LISTS_ONLY(params);
    };
    let cases = [
        ([UNCHANGED, LAST_AUTHORITY, UNCHANGED], "Ok"),
        ([UNCHANGED, UNCHANGED, EXPIRED], "Expired"),
        ([UNCHANGED, UNCHANGED, unfit_server], "InvalidPurpose"),
        ([UNCHANGED, UNCHANGED, UNKNOWN_EXTENSION], "UnhandledCriticalExtension"),
        ([LAST_AUTHORITY, UNCHANGED, UNCHANGED], "UnknownIssuer"),
    ];

    let unfit = [EXPIRED, NO_AUTHORITY, SIGNS_LISTS_ONLY, UNKNOWN_EXTENSION].into_iter();
    let unfit = unfit.flat_map(|flaw| [[flaw, UNCHANGED, UNCHANGED], [UNCHANGED, flaw, UNCHANGED]]);
    let cases = cases.into_iter().chain(unfit.map(|changes| (changes, "UnknownIssuer")));

    for (number, ([of_root, of_middle, of_leaf], expected)) in cases.enumerate() {
        let root = issue("root", None, of_root);
        let middle = issue("middle", Some(&root), of_middle);
        let verdict = verdict(issue("db", Some(&middle), of_leaf).der(), &middle, &root);
        assert!(verdict.contains(expected), "case {number}: {verdict}");
    }
}

#[test]
fn the_rules_for_other_servers_have_none_of_these_exceptions() {
    let root = issue("root", None, UNCHANGED);
    let common_name = issue("db", Some(&root), NO_AUTHORITY);
    let authority = issue("db", Some(&root), UNCHANGED);
    let old = version_1(&common_name, Some(&root));
    let trust = crate::web::Trust::exclusive(vec![root.der().clone(), old.clone()]);
    let web = Verifier::new(trust);
    let host = "db".try_into().expect("a name");
    for leaf in [common_name.der(), authority.der(), &old] {
        assert!(verdict(leaf, &root, &root).starts_with("Ok"));
        assert!(web.verify_server_cert(leaf, &[], &host, &[], UnixTime::now()).is_err());
    }
}

#[test]
fn a_root_that_allows_too_short_a_chain_does_not_hide_one_that_fits() {
    let roots = [issue("short", None, LAST_AUTHORITY), issue("long", None, UNCHANGED)];
    let middle = issue("middle", Some(&roots[1]), UNCHANGED);
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "middle");
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let cross_signed = params.signed_by(middle.key(), &roots[0]).expect("signed");
    let mut trust = Trust::default();
    for root in &roots {
        trust.add(root.der().clone()).expect("a root");
    }

    let leaf = issue("db", Some(&middle), UNCHANGED);
    let verifier = trust.verify_full();
    let host = "db".try_into().expect("a name");
    let sent = [cross_signed.der().clone(), middle.der().clone()];
    let verify = |sent| verifier.verify_server_cert(leaf.der(), sent, &host, &[], UnixTime::now());
    assert!(verify(&sent[..1]).is_err());
    assert!(verify(&sent).is_ok());
}
