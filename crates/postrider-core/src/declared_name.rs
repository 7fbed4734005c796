//! The rule for the names of subscriptions, job kinds, queues and consumers.

use crate::Invalid;
use crate::invalid::check_text;

/// The maximum length of a subscription or queue name in bytes.
pub const NAME_BYTES_MAX: usize = 128;

/// Validates the length and characters of a subscription, queue or consumer name.
///
/// # Errors
/// [`Invalid`] that names `field` and what is wrong.
///
/// ```
/// assert!(postrider_core::check_name("consumer", "billing.ledger").is_ok());
/// assert!(postrider_core::check_name("consumer", "billing ledger").is_err());
/// ```
pub fn check_name(field: &'static str, name: &str) -> Result<(), Invalid> {
    check_text(field, name, NAME_BYTES_MAX)?;
    if name.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c)) {
        return Ok(());
    }
    let problem = format!("`{name}` may only contain letters, digits, `.`, `_`, `-`");
    Err(Invalid::new(field, problem))
}
