//! The user who runs this process.

use std::path::PathBuf;

use nix::unistd::{User, geteuid, getuid};

/// Returns the user's name, or the id of a user without one.
#[must_use]
pub fn user_name() -> String {
    let known = User::from_uid(getuid()).ok().flatten();
    known.map_or_else(|| getuid().to_string(), |user| user.name)
}

/// Whether the user is root.
#[must_use]
pub fn is_root() -> bool {
    geteuid().is_root()
}

/// Returns the directory in which programs keep the user's data.
#[must_use]
pub fn data_home() -> Option<PathBuf> {
    let path = |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    path("XDG_DATA_HOME").or_else(|| Some(path("HOME")?.join(".local/share")))
}

/// Returns what the user types to set environment variables.
#[must_use]
pub fn set_variables_command(variables: &[(&str, &str)]) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "/.,:_-".contains(c);

    let mut command = "export".to_owned();
    for (name, value) in variables {
        if value.chars().all(is_plain) {
            command += &format!(" {name}={value}");
        } else {
            command += &format!(" {name}='{}'", value.replace('\'', r"'\''"));
        }
    }
    command
}
