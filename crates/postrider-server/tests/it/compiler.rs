//! Runs rustc with the arguments that `cargo xtask` recorded when it built this test.
//!
//! It then reuses the built dependencies, which Cargo would compile again.

use std::process::Stdio;

use tokio::process::Command;

/// Builds a compiler command that can use those of this test's dependencies which are `wanted`.
pub(crate) fn rustc(wanted: impl Fn(&str) -> bool) -> Command {
    let file = std::env::current_exe().unwrap().with_extension("args");
    let recorded = std::fs::read_to_string(file).expect("`cargo xtask test --full` records these");
    let arguments = Vec::from_iter(recorded.lines());

    let mut rustc = Command::new("rustc");
    rustc.arg("--edition=2024").stdin(Stdio::null());

    for pair in arguments.windows(2) {
        let is_wanted = pair[0] == "--extern" && wanted(pair[1].split('=').next().unwrap());
        if is_wanted || pair[0] == "-L" {
            rustc.args(pair);
        }
    }
    rustc
}
