//! The limits that the library enforces and the API declares.

pub use postrider_core::{
    DATA_BYTES_MAX, GLOBS_MAX, HEADERS_BYTES_MAX, KEY_BYTES_MAX, NAME_BYTES_MAX, SUBJECT_BYTES_MAX,
    TENANT_BYTES_MAX, TYPE_BYTES_MAX,
};

use crate::Invalid;

/// The longest secret.
pub const SECRET_BYTES_MAX: usize = 4096;
/// The longest certificate chain or private key.
pub const PEM_BYTES_MAX: usize = 32 * 1024;
/// The maximum number of an endpoint's subjects.
pub const SUBJECTS_MAX: usize = 100;
/// The maximum number of an endpoint's permanent statuses.
pub const STATUSES_MAX: usize = 50;
/// The longest description of an event type.
pub const DESCRIPTION_BYTES_MAX: usize = 16 * 1024;
/// The maximum number of event types in one declaration.
pub const TYPES_MAX: usize = 100_000;
/// The longest reason that is accepted, which is any that fits into a request. Only its first
/// 4 KiB are stored.
pub const REASON_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Rejects a text that is longer than `bytes_max`.
pub(crate) fn check_length(
    field: &'static str,
    text: &str,
    bytes_max: usize,
) -> Result<(), Invalid> {
    if text.len() <= bytes_max {
        return Ok(());
    }
    Err(Invalid::new(field, format!("is {} bytes long; the limit is {bytes_max}", text.len())))
}
