//! The sizes of Postrider's own costly tests. Not part of the public API.

use std::time::{Duration, Instant};

/// The variable that `cargo xtask test --long` sets.
const LONG: &str = "POSTRIDER_TEST_LONG";

/// The variable that repeats the generated case of one seed.
const SEED: &str = "POSTRIDER_TEST_SEED";

/// For how long a generator begins new cases in the long tier.
const GENERATING: Duration = Duration::from_secs(60);

/// Returns `long` in the long tier of tests, and otherwise `short`.
pub fn by_tier<T>(short: T, long: T) -> T {
    if std::env::var_os(LONG).is_some() { long } else { short }
}

/// Yields the seeds of a generator's cases, and prints each: `count` of them, and in the long tier
/// more for a fixed time.
///
/// # Panics
///
/// When `POSTRIDER_TEST_SEED` is not a number.
pub fn seeds_by_tier(count: u64) -> impl Iterator<Item = u64> {
    let chosen = std::env::var(SEED).ok().map(|seed| seed.parse().expect("a seed is a number"));
    let end = Instant::now() + by_tier(Duration::ZERO, GENERATING);

    let is_wanted = move |&seed: &u64| chosen.is_none() && (seed < count || Instant::now() < end);
    let seeds = chosen.into_iter().chain((0..).take_while(is_wanted));
    seeds.inspect(|seed| println!("{SEED}={seed}"))
}
