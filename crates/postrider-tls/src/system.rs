//! The system's certificate store, read once, when it is first needed.

use std::sync::LazyLock;

use rustls::pki_types::CertificateDer;
use rustls_native_certs::{load_certs_from_paths, load_native_certs};

/// The certificates in `SSL_CERT_FILE` and `SSL_CERT_DIR`, or else those of the operating system.
#[derive(Debug)]
#[non_exhaustive]
pub struct SystemStore {
    /// The certificates that could be read.
    pub certificates: Vec<CertificateDer<'static>>,
    /// Whether a part of the store could not be read.
    pub has_errors: bool,
}

impl SystemStore {
    /// The store of this process. Unreadable parts are logged and skipped.
    #[must_use]
    pub fn get() -> &'static Self {
        static STORE: LazyLock<SystemStore> = LazyLock::new(SystemStore::load);
        &STORE
    }

    fn load() -> Self {
        let mut loaded = load_native_certs();
        let has_errors = !loaded.errors.is_empty();

        // The loader treats an empty variable as a file name; we treat it as unset.
        if std::env::var_os("SSL_CERT_FILE").is_some_and(|path| path.is_empty()) {
            let default = load_certs_from_paths(openssl_probe::probe().cert_file.as_deref(), None);
            loaded.certs.extend(default.certs);
            loaded.errors = default.errors;
        }

        for error in &loaded.errors {
            tracing::warn!(
                target: "postrider::tls",
                %error,
                "some system certificates cannot be read; check SSL_CERT_FILE and SSL_CERT_DIR"
            );
        }

        // Drops damaged certificates, because the loader does not parse them, and Kafka's client
        // gives up at the first.
        loaded.certs.retain(|der| webpki::anchor_from_trusted_cert(der).is_ok());
        Self { certificates: loaded.certs, has_errors }
    }
}
