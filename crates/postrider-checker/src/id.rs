//! The short form in which the checker remembers a name.

use std::hash::{DefaultHasher, Hash, Hasher as _};

/// The hash of a name. Two of a million names collide in one history of 30 million.
pub(crate) type Id = u64;

pub(crate) fn id(name: &(impl Hash + ?Sized)) -> Id {
    let mut hasher = DefaultHasher::new();
    name.hash(&mut hasher);
    hasher.finish()
}
