//! Windows. Callers rely on the documentation of the same items in `unix`; the comments here say
//! what differs.

#![expect(unsafe_code, reason = "the standard library lacks job objects and access control lists")]

mod calls;
pub(crate) mod files;
mod job;
pub(crate) mod process;
pub(crate) mod restricted;
pub(crate) mod security;
pub(crate) mod shell;
pub(crate) mod signals;
pub(crate) mod user;
