//! The subscription and job kind names that are reserved for Postrider.
//!
//! Declaring, handling, scheduling or deleting one fails with [`Invalid`], and the SQL function
//! `enqueue` rejects the same names. Only Postrider creates these jobs, so its handlers can trust
//! them.

use crate::Invalid;

/// The reserved names.
const NAMES: [&str; 3] = ["webhook.alert", "webhook.delivery", "webhook.fanout"];

/// Returns whether a name is reserved.
pub(crate) fn is_reserved(name: &str) -> bool {
    NAMES.contains(&name)
}

/// Rejects a reserved name in `field`.
///
/// # Errors
/// When the name is reserved.
pub fn reject(field: &'static str, name: &str) -> Result<(), Invalid> {
    if is_reserved(name) {
        return Err(Invalid::new(
            field,
            format!("`{name}` is reserved for Postrider's own use; choose another name"),
        ));
    }
    Ok(())
}

#[cfg(all(test, feature = "webhook"))]
mod tests {
    use super::*;
    use crate::webhook::{DELIVERY, FANOUT, alerts::ALERT};

    #[test]
    fn webhook_names_are_reserved_and_similar_names_are_not() {
        assert_eq!(NAMES, [ALERT, DELIVERY, FANOUT]);
        assert!(NAMES.iter().all(|name| reject("name", name).is_err()));
        assert!(["webhook", "webhook.mine"].iter().all(|name| reject("name", name).is_ok()));
    }
}
