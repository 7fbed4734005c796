//! The formats in which certificates, keys and revocation lists are saved.
//!
//! PEM and DER are read. A container gives an error with the command that unpacks it, since most
//! need a password. Errors never quote the content.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use postrider_core::input::decode_pem;
use rustls::pki_types::PrivateKeyDer;
use zeroize::Zeroizing;

use crate::libpq::is_revocation_list;
use crate::x509::Certificate;

const SEQUENCE: u8 = 0x30;
const INTEGER: u8 = 0x02;
const OBJECT_ID: u8 = 0x06;
/// The start of the object ids of PKCS, 1.2.840.113549.1. The number of the standard follows.
const PKCS: [u8; 7] = [0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 0x01];

const PKCS12: &str = "is in PKCS #12 form (.p12, .pfx); convert it with `openssl pkcs12 -in FILE \
    -nodes -out NEW.pem`, and add -legacy if its algorithm is unsupported";
const PKCS7_DER: &str = "is in PKCS #7 form (.p7b); convert it with `openssl pkcs7 -inform DER -in \
    FILE -print_certs -out NEW.pem`";
const PKCS7_PEM: &str = "is in PKCS #7 form (.p7b); convert it with `openssl pkcs7 -in FILE \
    -print_certs -out NEW.pem`";
const ENCRYPTED_KEY: &str = "contains an encrypted key; decrypt it with `openssl pkcs8 -inform DER \
    -in FILE -out NEW.pem`";
const JAVA_KEYSTORE: &str = "is a Java keystore; convert it with `keytool -importkeystore \
    -srckeystore FILE -destkeystore NEW.p12`, and then `openssl pkcs12 -in NEW.p12 -nodes -out \
    NEW.pem`";

/// A format that must be converted first. The message follows the name of the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FormatError(&'static str);

impl fmt::Display for FormatError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

impl std::error::Error for FormatError {}

/// Returns the content of a PEM or DER file as PEM text. Unknown content gives a text without any
/// PEM section.
///
/// # Errors
/// [`FormatError`] for PKCS #12, PKCS #7, a Java keystore, or an encrypted key in DER form.
pub fn to_pem(bytes: &[u8]) -> Result<Zeroizing<String>, FormatError> {
    if let Some(problem) = container(bytes) {
        return Err(FormatError(problem));
    }
    if let Some(label) = der_label(bytes) {
        return Ok(encode(label, bytes));
    }

    let pem = Zeroizing::new(decode_pem(bytes));
    if pem.contains("-----BEGIN PKCS7") && !pem.contains("-----BEGIN CERTIFICATE") {
        return Err(FormatError(PKCS7_PEM));
    }
    Ok(pem)
}

/// Recognizes a binary container by its start, and returns what to do with it.
fn container(bytes: &[u8]) -> Option<&'static str> {
    if bytes.starts_with(&[0xFE, 0xED, 0xFE, 0xED]) {
        return Some(JAVA_KEYSTORE);
    }

    let content = inside_sequence(bytes)?;
    if content.starts_with(&[INTEGER, 1, 3, SEQUENCE]) {
        return Some(PKCS12);
    }
    if pkcs_number(content) == Some(7) {
        return Some(PKCS7_DER);
    }
    // An encrypted key begins with its algorithm, which is one of PKCS #5 or PKCS #12.
    matches!(pkcs_number(inside_sequence(content)?), Some(5 | 12)).then_some(ENCRYPTED_KEY)
}

/// Skips the header of an ASN.1 sequence. Its length may be indefinite, which DER parsers refuse.
fn inside_sequence(bytes: &[u8]) -> Option<&[u8]> {
    match bytes {
        [SEQUENCE, 0..=0x80, content @ ..] => Some(content),
        [SEQUENCE, long, rest @ ..] => rest.get(usize::from(long - 0x80)..),
        _ => None,
    }
}

/// Returns the standard of PKCS that a leading object id belongs to.
fn pkcs_number(bytes: &[u8]) -> Option<u8> {
    let [OBJECT_ID, _length, id @ ..] = bytes else { return None };
    id.strip_prefix(&PKCS)?.first().copied()
}

fn der_label(bytes: &[u8]) -> Option<&'static str> {
    if Certificate::parse(bytes).is_ok() {
        return Some("CERTIFICATE");
    }
    if is_revocation_list(bytes) {
        return Some("X509 CRL");
    }
    match PrivateKeyDer::try_from(bytes).ok()? {
        PrivateKeyDer::Pkcs1(_) => Some("RSA PRIVATE KEY"),
        PrivateKeyDer::Sec1(_) => Some("EC PRIVATE KEY"),
        _ => Some("PRIVATE KEY"),
    }
}

fn encode(label: &str, der: &[u8]) -> Zeroizing<String> {
    // Allocated once, so that no copy of a key is left behind.
    let mut pem = Zeroizing::new(String::with_capacity(der.len() * 2 + 100));
    pem.extend(["-----BEGIN ", label, "-----\n"]);
    for line in der.chunks(48) {
        STANDARD.encode_string(line, &mut pem);
        pem.push('\n');
    }
    pem.extend(["-----END ", label, "-----\n"]);
    pem
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn der_becomes_the_same_text_as_pem() {
        let made = rcgen::generate_simple_self_signed(["a".to_owned()]).expect("a certificate");
        for (der, pem) in [
            (made.cert.der().to_vec(), made.cert.pem()),
            (made.signing_key.serialize_der(), made.signing_key.serialize_pem()),
        ] {
            assert_eq!(*to_pem(&der).expect("DER"), pem);
            assert_eq!(*to_pem(pem.as_bytes()).expect("PEM"), pem);
            for length in 0..der.len() {
                assert!(to_pem(&der[..length]).is_ok(), "a cut file is no container");
            }
        }
    }

    #[test]
    fn containers_of_java_and_of_browsers_are_recognized() {
        let indefinite_length = [SEQUENCE, 0x80, INTEGER, 1, 3, SEQUENCE, 0x80];
        assert_eq!(to_pem(&indefinite_length), Err(FormatError(PKCS12)));
        assert_eq!(to_pem(b"\xFE\xED\xFE\xED\0\0\0\x02"), Err(FormatError(JAVA_KEYSTORE)));
    }
}
