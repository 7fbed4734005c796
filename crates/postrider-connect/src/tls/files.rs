//! Loads root certificates, revocation lists and the client's certificate and key.
//!
//! Invariant: a file that is named for verifying the server must be usable. libpq skips some.

use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};

use postrider_tls::libpq::Trust;
use postrider_tls::{Identity, IdentityError, to_pem};
use rustls::pki_types::CertificateRevocationListDer;
use rustls::pki_types::pem::PemObject;
use zeroize::Zeroizing;

use crate::Error;
use crate::environment::{read_file, read_private_file};
use crate::parameters::Parameters;
use crate::{misconfigured, sqlx, warn_once};

/// A file and the parameter that it belongs to. As in sqlx, PEM text may stand for the path.
struct File<'a>(&'static str, &'a Path);

impl File<'_> {
    /// Returns the PEM text that was given instead of a path.
    fn inline(&self) -> Option<&str> {
        self.1.to_str().filter(|text| sqlx::is_pem(text))
    }

    fn exists(&self) -> bool {
        self.inline().is_some() || self.1.exists()
    }

    /// Never quotes PEM text, which may contain a private key.
    fn error(&self, problem: impl Display) -> Error {
        let message = match self.inline() {
            Some(_) => format!("{}: the PEM text cannot be read: {problem}", self.0),
            None => format!("{}: `{}` cannot be read: {problem}", self.0, self.1.display()),
        };
        misconfigured(message, "name a readable file in PEM or DER format").with_field(self.0)
    }

    /// Reads the file with `read`, and returns it as PEM text.
    fn text(&self, read: fn(&Path) -> io::Result<Vec<u8>>) -> Result<Zeroizing<String>, Error> {
        let bytes = self.inline().map_or_else(|| read(self.1), |text| Ok(text.into()));
        let bytes = Zeroizing::new(bytes.map_err(|error| self.error(error))?);
        to_pem(&bytes).map_err(|error| self.error(format!("it {error}")))
    }

    /// Returns at least one item.
    fn read_pem<T: PemObject>(&self, item: &str) -> Result<Vec<T>, Error> {
        let text = self.text(read_file)?;
        let items = T::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<T>, _>>().ok();
        let items = items.filter(|items| !items.is_empty());
        items.ok_or_else(|| self.error(format!("it contains no {item}, or a malformed one")))
    }
}

/// What the server is verified against, or `None` if the mode verifies nothing.
pub(super) fn trust(parameters: &Parameters) -> Result<Option<Trust>, Error> {
    let root = parameters.file("sslrootcert", ".postgresql/root.crt");
    let mut trust = match (parameters.ssl_mode(), root) {
        _ if parameters.text("sslrootcert") == Some("system") => {
            Trust::system().ok_or_else(|| {
                let problem = "names the system's authorities, but none were found";
                let hint = "install ca-certificates, or check SSL_CERT_FILE and SSL_CERT_DIR";
                parameters.invalid("sslrootcert", problem, hint)
            })?
        }
        (_, Some(path)) if parameters.requires_tls() => {
            let file = File("sslrootcert", &path);
            let mut trust = Trust::default();
            for certificate in file.read_pem("certificate")? {
                trust.add(certificate).map_err(|error| file.error(error))?;
            }
            trust
        }
        ("verify-full", _) => Trust::bundled(),
        ("verify-ca", _) => {
            let risk = "accepts the certificate of any public site; use verify-full";
            warn_once(format!("sslmode=verify-ca without sslrootcert {risk}"));
            Trust::bundled()
        }
        (mode, _) => {
            let names = ["sslrootcert", "sslcrl", "sslcrldir"];
            if let Some(name) = names.iter().find(|name| parameters.text(name).is_some()) {
                warn_once(format!("`{name}` has no effect with sslmode={mode}; use verify-full"));
            }
            return Ok(None);
        }
    };

    add_revocation_lists(parameters, &mut trust)?;
    Ok(Some(trust))
}

fn add_revocation_lists(parameters: &Parameters, trust: &mut Trust) -> Result<(), Error> {
    let paths: Vec<PathBuf> = match parameters.text("sslcrldir") {
        None => parameters.file("sslcrl", ".postgresql/root.crl").into_iter().collect(),
        Some(directory) => {
            let named = parameters.text("sslcrl").map(PathBuf::from);
            hashed_lists(Path::new(directory))?.into_iter().chain(named).collect()
        }
    };

    for path in &paths {
        let file = File("sslcrl", path);
        for der in file.read_pem::<CertificateRevocationListDer<'_>>("revocation list")? {
            trust.add_revocation_list(&der).map_err(|error| file.error(error))?;
        }
    }
    Ok(())
}

/// The files that `openssl rehash` names `HASH.r0`, `HASH.r1` and so on.
fn hashed_lists(directory: &Path) -> Result<Vec<PathBuf>, Error> {
    let unusable = |problem: &dyn Display| {
        let hint = "name a directory of revocation lists, prepared with `openssl rehash`";
        File("sslcrldir", directory).error(problem).with_hint(hint)
    };

    let mut paths = Vec::new();
    for entry in directory.read_dir().map_err(|error| unusable(&error))? {
        let path = entry.map_err(|error| unusable(&error))?.path();
        let number = path.extension().and_then(|extension| extension.to_str()?.strip_prefix('r'));
        if number.is_some_and(|number| number.parse::<u32>().is_ok()) {
            paths.push(path);
        }
    }
    if paths.is_empty() { Err(unusable(&"it contains no revocation list")) } else { Ok(paths) }
}

/// The client certificate with its key, if there is one.
pub(super) fn identity(parameters: &Parameters) -> Result<Option<Identity>, Error> {
    let Some(path) = parameters.client_certificate() else {
        return Ok(None);
    };
    match read_identity(parameters, &path) {
        // libpq continues if the file is missing. An unusable default certificate is skipped too,
        // because it may be meant for another server.
        Err(error) if !File("sslcert", &path).exists() || parameters.text("sslcert").is_none() => {
            warn_once(format!("connecting without a client certificate: {error}"));
            Ok(None)
        }
        result => result.map(Some),
    }
}

fn read_identity(parameters: &Parameters, path: &Path) -> Result<Identity, Error> {
    let certificate = File("sslcert", path);
    let chain = certificate.text(read_file)?;

    let path = parameters.file("sslkey", ".postgresql/postgresql.key").ok_or_else(|| {
        let hint = "set sslkey; if the file is the server's authority, as in Prisma's URLs, name \
                    it in sslrootcert instead";
        parameters.invalid("sslcert", "has no private key", hint)
    })?;
    let file = File("sslkey", &path);
    let key = file.text(read_private_file)?;

    Identity::parse(chain.as_bytes(), key.as_bytes()).map_err(|error| match error {
        IdentityError::NoCertificate => certificate.error(format!("it {error}")),
        IdentityError::NoKey | IdentityError::EncryptedKey => file.error(format!("it {error}")),
        IdentityError::Mismatch => {
            let hint = "name the key that the certificate was issued for";
            parameters.invalid("sslkey", "does not match the client certificate", hint)
        }
    })
}
