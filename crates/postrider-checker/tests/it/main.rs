//! The checker against written histories. The tests of `postrider check` cover the database.
#![allow(clippy::unwrap_used, reason = "tests")]

mod files;
mod legal;
mod pipelined;
mod script;
mod spoilt;
