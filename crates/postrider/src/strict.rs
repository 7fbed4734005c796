//! The switch `strict`, which turns on the rules that programs for earlier versions cannot keep.

use crate::{Error, ErrorKind};

/// Reads `POSTRIDER_STRICT`.
pub(crate) fn of_environment() -> Result<bool, Error> {
    match std::env::var_os("POSTRIDER_STRICT").unwrap_or_default().to_str() {
        Some("1" | "true") => Ok(true),
        Some("0" | "false" | "") => Ok(false),
        _ => Err(Error::new(ErrorKind::Invalid, "POSTRIDER_STRICT: must be 1 or 0")),
    }
}
