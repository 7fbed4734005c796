//! The setting `ca_file`: certificates that a sink trusts besides the usual authorities.
//!
//! The file is checked when a sink is opened, and read again for each connection, so that a
//! renewed certificate needs no restart.

use std::path::PathBuf;

use postrider_core::{Invalid, Setting, SettingKind, Settings};
use postrider_tls::CertificateDer;

pub(crate) const CA_FILE: Setting = Setting::optional(
    "ca_file",
    SettingKind::Text,
    "A file with certificates to trust besides the usual authorities, on the machine that sends.",
);

/// The file that the setting names, if any.
#[derive(Debug)]
pub(crate) struct CaFile(pub(crate) Option<PathBuf>);

impl CaFile {
    /// Checks the file. Without TLS the setting is ignored.
    pub(crate) fn of(settings: &Settings, uses_tls: bool) -> Result<Self, Invalid> {
        let path = settings.text(CA_FILE.name).trim();
        let file = Self((uses_tls && !path.is_empty()).then(|| path.into()));
        file.read()?;
        Ok(file)
    }

    pub(crate) fn read(&self) -> Result<Vec<CertificateDer<'static>>, Invalid> {
        let Some(path) = &self.0 else { return Ok(Vec::new()) };
        postrider_tls::read_certificates(path)
            .map_err(|error| Invalid::new(CA_FILE.name, error.to_string()))
    }
}

/// Adds the remedy to an error about an untrusted certificate. Some clients keep only the text of
/// the error from rustls or OpenSSL.
pub(crate) fn with_advice(error: impl std::fmt::Display) -> String {
    let text = error.to_string();
    if text.contains("UnknownIssuer") || text.contains("certificate verify failed") {
        return format!("{text}; set `ca_file` to the broker's certificate or to its authority's");
    }
    text
}
