//! The settings `ca_file` and `ca_file_only`: the certificates that a sink trusts.
//!
//! The file is checked when a sink is opened, and read again for each connection, so that a
//! renewed certificate needs no restart.

use std::path::PathBuf;

use postrider_core::{Invalid, Setting, SettingKind, Settings};
use postrider_tls::CertificateDer;

pub(crate) const CA_FILE: Setting = Setting::optional(
    "ca_file",
    SettingKind::Text,
    "A file of certificates to trust in addition to the default CAs, on the sending machine.",
);

/// The setting `ca_file_only`.
pub(crate) const CA_FILE_ONLY: Setting = Setting::optional(
    "ca_file_only",
    SettingKind::Flag,
    "Whether to trust only the certificates in `ca_file`, and not the default CAs.",
);

/// The configured CA file, if any.
#[derive(Debug)]
pub(crate) struct CaFile {
    pub(crate) path: Option<PathBuf>,
    pub(crate) is_exclusive: bool,
}

impl CaFile {
    /// Checks the file. Without TLS the file is ignored.
    pub(crate) fn of(settings: &Settings, uses_tls: bool) -> Result<Self, Invalid> {
        let path = settings.text(CA_FILE.name).trim();
        let path = (uses_tls && !path.is_empty()).then(|| path.into());
        let file = Self { path, is_exclusive: settings.flag(CA_FILE_ONLY.name) };

        if file.is_exclusive && file.path.is_none() {
            return Err(Invalid::new(CA_FILE_ONLY.name, "needs `ca_file` and a `url` with TLS"));
        }
        file.read()?;
        Ok(file)
    }

    pub(crate) fn client_config(&self) -> Result<postrider_tls::ClientConfig, Invalid> {
        Ok(if self.is_exclusive {
            postrider_tls::exclusive_client_config(self.read()?)
        } else {
            postrider_tls::client_config(self.read()?)
        })
    }

    pub(crate) fn read(&self) -> Result<Vec<CertificateDer<'static>>, Invalid> {
        let Some(path) = &self.path else { return Ok(Vec::new()) };
        postrider_tls::read_certificates(path)
            .map_err(|error| Invalid::new(CA_FILE.name, error.to_string()))
    }
}

/// Adds the remedy to an error about an untrusted certificate. Some clients keep only the text of
/// the error from rustls or OpenSSL.
pub(crate) fn with_advice(error: impl std::fmt::Display) -> String {
    let text = error.to_string();
    if text.contains("UnknownIssuer") || text.contains("certificate verify failed") {
        return format!("{text}; set `ca_file` to the certificate of the broker or its CA");
    }
    text
}
