//! The operator's settings for pages and responses.
//!
//! Invalid values are rejected at startup and on reload. Invariant: every value that ends up in a
//! header or stylesheet has a type that validates it.

use crate::Redaction;
use crate::portal_settings::Portal;

/// The settings that can change while the server runs.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// The tenant portal's settings.
    pub portal: Portal,
    /// The parts of payloads that only admins see.
    pub redaction: Redaction,
}
