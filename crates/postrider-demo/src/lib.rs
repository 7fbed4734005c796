//! The `demo` and `bench` commands of the `postrider` program.
//!
//! Both use only public interfaces, and the program builds without them. In a user's database or
//! broker they remove what they created, and nothing else.

#[macro_use]
mod printing;

pub mod bench;
mod broker;
pub mod demo;
