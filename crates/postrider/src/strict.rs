//! The switch `strict`, which turns on the rules that programs for earlier releases cannot keep.

use crate::{Error, ErrorKind};

/// Reads `POSTRIDER_STRICT`.
pub(crate) fn of_environment() -> Result<bool, Error> {
    switch_of_environment("POSTRIDER_STRICT")
}

/// Reads a variable that turns something on, as `POSTRIDER_STRICT` does.
pub(crate) fn switch_of_environment(name: &str) -> Result<bool, Error> {
    match std::env::var_os(name).unwrap_or_default().to_str() {
        Some("1" | "true") => Ok(true),
        Some("0" | "false" | "") => Ok(false),
        _ => Err(Error::new(ErrorKind::Invalid, format!("{name}: must be 1 or 0"))),
    }
}
