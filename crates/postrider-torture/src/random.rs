//! Seeded random numbers (SplitMix64), which no dependency update can change.

use std::hash::{BuildHasher as _, RandomState};

/// A sequence of random numbers.
pub(crate) struct Random(u64);

impl Random {
    /// Starts the sequence for one purpose, so that removing a load does not change the others.
    pub(crate) fn new(seed: u64, purpose: &str) -> Self {
        Self(purpose.bytes().fold(seed, |state, byte| Self(state ^ u64::from(byte)).next()))
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number from `low` to `high`, both included.
    pub(crate) fn between(&mut self, low: u32, high: u32) -> u32 {
        low + (self.next() % (u64::from(high - low) + 1)) as u32
    }

    /// Returns a number from 1 to 32, which is 1 in a third of all calls and 2 in a sixth.
    pub(crate) fn skewed(&mut self) -> u32 {
        let high = 1 << self.between(0, 5);
        self.between(1, high)
    }

    pub(crate) fn one_in(&mut self, chances: u32) -> bool {
        self.between(1, chances) == 1
    }

    /// Returns an index into a list of this length, which must not be zero.
    pub(crate) fn index(&mut self, length: usize) -> usize {
        (self.next() % length as u64) as usize
    }

    pub(crate) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.index(choices.len())]
    }
}

/// Returns a number that differs from call to call.
pub(crate) fn unseeded() -> u64 {
    RandomState::new().hash_one(0)
}
