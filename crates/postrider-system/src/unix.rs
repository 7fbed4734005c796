//! Linux and macOS.

pub(crate) mod files;
mod guard;
pub(crate) mod process;
pub(crate) mod shell;
pub(crate) mod signals;
pub(crate) mod user;
