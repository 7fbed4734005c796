//! A mutation fuzzer that runs inside ordinary unit tests.
//!
//! Unlike libFuzzer it reaches private parsers, needs no second build of the workspace, and runs
//! the same targets in the test suite and in long runs; see `docs/contributing/finding-faults.md`.

mod coverage;
mod mutate;

use std::hash::{BuildHasher as _, RandomState};
use std::panic::{self, AssertUnwindSafe};
use std::time::Instant;

use mutate::Mutator;

/// The number of inputs that the test suite tries on each target.
const CASES: u64 = 500;
/// The most inputs kept for further mutation.
const CORPUS_MAX: usize = 10_000;

/// Calls `check` with the examples and with mutations of them that are valid UTF-8.
///
/// # Panics
/// If `check` panics. The message has the smallest failing input found.
#[track_caller]
pub fn text(examples: &[&str], check: &dyn Fn(&str)) {
    let examples: Vec<&[u8]> = examples.iter().map(|example| example.as_bytes()).collect();
    bytes(&examples, &|input| check(&String::from_utf8_lossy(input)));
}

/// Calls `check` with the examples and with arbitrary mutations of them.
///
/// # Panics
/// If `check` panics. The message has the smallest failing input found.
#[track_caller]
pub fn bytes(examples: &[&[u8]], check: &dyn Fn(&[u8])) {
    let seconds = variable("POSTRIDER_FUZZ_SECONDS");
    let default_seed = seconds.map_or(1, |_| RandomState::new().hash_one(0));
    let seed = variable("POSTRIDER_FUZZ_SEED").unwrap_or(default_seed);

    let fails = |input: &[u8]| panic::catch_unwind(AssertUnwindSafe(|| check(input))).is_err();
    let mut corpus: Vec<Vec<u8>> = examples.iter().map(|example| example.to_vec()).collect();
    let mut mutator = Mutator::new(seed);
    let began = Instant::now();
    let mut cases = 0;

    while seconds.map_or(cases < CASES, |seconds| began.elapsed().as_secs() < seconds) {
        let example = examples.get(cases as usize);
        let input = example.map_or_else(|| mutator.input(&corpus), |example| example.to_vec());
        if fails(&input) {
            panic!("seed {seed} fails on b\"{}\"", shrink(input, &fails).escape_ascii());
        }
        if coverage::has_grown() && corpus.len() < CORPUS_MAX {
            corpus.push(input);
        }
        cases += 1;
    }

    println!("seed {seed}: {cases} inputs, {} with new coverage", corpus.len() - examples.len());
}

fn variable(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name} must be a whole number, not `{text}`")))
}

/// Removes ever smaller pieces while the input still fails, without printing each failure.
fn shrink(mut input: Vec<u8>, fails: &dyn Fn(&[u8]) -> bool) -> Vec<u8> {
    let hook = panic::take_hook();
    panic::set_hook(Box::new(|_| {}));

    for size in [256, 64, 16, 8, 4, 3, 2, 1] {
        let mut at = 0;
        while at + size <= input.len() {
            let shorter = [&input[..at], &input[at + size..]].concat();
            if fails(&shorter) {
                input = shorter;
            } else {
                at += 1;
            }
        }
    }

    panic::set_hook(hook);
    input
}

#[cfg(test)]
mod tests {
    #[test]
    #[should_panic(expected = r#"fails on b"==""#)]
    fn a_failing_input_is_found_and_shrunk() {
        super::text(&["name=value"], &|text| assert!(text.matches('=').count() < 2));
    }
}
