//! The sizes of Postrider's own costly tests. Not part of the public API.

/// The variable that `cargo xtask test --long` sets.
const LONG: &str = "POSTRIDER_TEST_LONG";

/// Returns `long` in the long tier of tests, and otherwise `short`.
pub fn by_tier<T>(short: T, long: T) -> T {
    if std::env::var_os(LONG).is_some() { long } else { short }
}
