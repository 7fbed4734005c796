//! The write-ahead log as a witness: what PostgreSQL committed, in commit order.

mod batches;
mod decode;
mod row;
mod witness;

pub use witness::{Slot, Witness};
