//! The user who runs this process.

use std::path::PathBuf;

/// Returns the user's name.
#[must_use]
pub fn user_name() -> String {
    whoami::username().unwrap_or_else(|_| "unknown".to_owned())
}

/// Returns `false`: an administrator needs no other account to run PostgreSQL.
#[must_use]
pub fn is_root() -> bool {
    false
}

/// Returns the directory in which programs keep the user's data.
#[must_use]
pub fn data_home() -> Option<PathBuf> {
    std::env::var_os("LOCALAPPDATA").filter(|value| !value.is_empty()).map(PathBuf::from)
}

/// Returns what the user types to set environment variables in PowerShell.
#[must_use]
pub fn set_variables_command(variables: &[(&str, &str)]) -> String {
    let assignments = variables
        .iter()
        .map(|(name, value)| format!("$env:{name} = '{}'", value.replace('\'', "''")));
    assignments.collect::<Vec<_>>().join("; ")
}
