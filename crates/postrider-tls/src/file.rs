//! Reads a file of trusted certificates. One damaged certificate invalidates the whole file. Errors
//! never quote the content, which may be a private key.

use std::fmt;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

/// The maximum file size in MiB. A bundle of all public authorities is about 0.25 MiB.
const FILE_MIB_MAX: u64 = 4;

/// Why a certificate file cannot be used. The message names the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CertificateFileError(String);

impl fmt::Display for CertificateFileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for CertificateFileError {}

/// Reads the certificates of a PEM file, or the single certificate of a DER file.
///
/// # Errors
/// [`CertificateFileError`] if the file is unreadable or over 4 MiB, or if it contains no
/// certificate or a damaged one.
pub fn read_certificates(
    path: &Path,
) -> Result<Vec<CertificateDer<'static>>, CertificateFileError> {
    if path.to_string_lossy().contains("-----BEGIN") {
        return Err(CertificateFileError("expected the path of a file, not its content".into()));
    }
    read(path)
        .and_then(|bytes| parse(&bytes))
        .map_err(|problem| CertificateFileError(format!("the file {} {problem}", path.display())))
}

fn read(path: &Path) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    let limit = FILE_MIB_MAX << 20;
    let length = File::open(path)
        .and_then(|file| file.take(limit + 1).read_to_end(&mut bytes))
        .map_err(|error| format!("cannot be read: {error}"))?;
    if length as u64 > limit {
        return Err(format!("is larger than {FILE_MIB_MAX} MiB"));
    }
    Ok(bytes)
}

fn parse(bytes: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let is_usable = |der: &CertificateDer<'_>| RootCertStore::empty().add(der.clone()).is_ok();
    let der = CertificateDer::from(bytes);
    if is_usable(&der) {
        return Ok(vec![der.into_owned()]);
    }

    let pem = crate::to_pem(bytes).map_err(|error| error.to_string())?;
    let mut certificates = Vec::new();
    for (parsed, number) in CertificateDer::pem_slice_iter(pem.as_bytes()).zip(1..) {
        let damaged = || format!("is damaged: certificate {number} is not valid X.509 in PEM form");
        certificates.push(parsed.ok().filter(is_usable).ok_or_else(damaged)?);
    }

    if certificates.is_empty() {
        let found = if pem.contains("PRIVATE KEY") { "a private key but no" } else { "no" };
        return Err(format!("contains {found} certificate; expected -----BEGIN CERTIFICATE-----"));
    }
    Ok(certificates)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificates_are_read_however_they_were_saved() {
        let generated =
            rcgen::generate_simple_self_signed(["a".to_owned()]).expect("a certificate");
        let pem = generated.cert.pem();
        let marked = format!("\u{feff}{pem}");
        for (form, bytes, count) in [
            ("DER", generated.cert.der().to_vec(), 1),
            ("CRLF", pem.replace('\n', "\r\n").into(), 1),
            ("indented", pem.replace('\n', " \n  ").into(), 1),
            ("two with byte-order marks", marked.repeat(2).into(), 2),
            ("UTF-16", marked.encode_utf16().flat_map(u16::to_le_bytes).collect(), 1),
            ("after a key", format!("{}{pem}", generated.signing_key.serialize_pem()).into(), 1),
        ] {
            assert_eq!(parse(&bytes), Ok(vec![generated.cert.der().clone(); count]), "{form}");
        }
    }

    #[test]
    fn an_unusable_file_is_rejected_with_the_cause() {
        let generated =
            rcgen::generate_simple_self_signed(["a".to_owned()]).expect("a certificate");
        let pem = generated.cert.pem();
        let junk = "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n";
        for (text, cause) in [
            ("", "contains no certificate"),
            (&generated.signing_key.serialize_pem(), "a private key but no certificate"),
            (&format!("{pem}{junk}"), "certificate 2 is not valid"),
            (&pem[..100], "certificate 1 is not valid"),
        ] {
            assert!(parse(text.as_bytes()).expect_err(cause).contains(cause), "{cause}");
        }
        for (path, cause) in [("/dev/zero", "larger than 4 MiB"), (junk, "not its content")] {
            let error = read_certificates(Path::new(path)).expect_err(cause);
            assert!(error.to_string().contains(cause), "{error}");
        }
    }
}
