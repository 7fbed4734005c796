//! What differs between Unix and Windows: signals, processes and private files.
//!
//! The modules `unix` and `windows` define the same items, so that their users need no conditions.
//! This crate is not a stable interface.

#[cfg(test)]
mod tests;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(unix)]
use unix as system;
#[cfg(windows)]
use windows as system;

pub use system::files::{
    TEMPORARY_VARIABLE, check_private, check_working_directory, create_private_directory,
    create_private_file, lock_readable,
};
pub use system::process::{Parent, exit_signal, is_running, kill, run_main, shield_from_ctrl_c};
pub use system::shell::{ProcessTree, check_script, shell};
pub use system::signals::{ReloadSignal, StopSignals};
pub use system::user::{data_home, is_root, set_variables_command, user_name};

// A private PostgreSQL needs these on Windows, where Unix would run it under another account.
#[cfg(windows)]
pub use windows::{
    files::short_path,
    process::suppress_error_dialogs,
    restricted::RestrictedChild,
    security::{is_readable_when_restricted, is_trusted, make_private},
};
