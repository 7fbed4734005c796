//! The project's own chores, run as `cargo xtask CHORE`.

mod build;
mod ci;
mod documentation;
mod features;
mod image;
mod memory;
mod packaging;
mod process;
mod quick;
mod services;
mod setup;
mod test;
mod tidy;

use setup::Purpose;
use std::process::ExitCode;

/// The root of the repository, where all chores run.
const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

const HELP: &str = "\
The project's own chores.

Usage: cargo xtask CHORE

Chores:
  test [-- ARGUMENTS]  run the tests against private services; arguments as `cargo test` takes them.
                       Installs what is missing first; `test --anyway` goes on without
  setup                install what tests and checks need, and no more
  tidy                 check the rules of the project which no other tool knows
  quick                format, tidiness, lints and fast tests, within a minute after a small change
  ci                   everything that must pass before a change is merged
  image [PROGRAM]      run the runtime stage of deploy/Dockerfile in a chroot, with a release build
                       or PROGRAM; needs root and debootstrap
  help                 this text

Examples:
  cargo xtask test
  cargo xtask test -- -p postrider retry
  cargo xtask test -- -p postrider retry -- --nocapture";

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (chore, rest) = match arguments.split_first() {
        Some((chore, rest)) => (chore.as_str(), rest),
        None => ("help", &[][..]),
    };
    if ["test", "ci"].contains(&chore) {
        memory::use_it();
    }
    let result = match (chore, rest) {
        _ if let Err(error) = std::env::set_current_dir(ROOT) => Err(error.into()),
        ("test", rest) => test::run(rest, Vec::new()).await,
        ("setup", []) => setup::run(Purpose::Everything, false).await,
        ("tidy", []) => tidy::run().await,
        ("quick", []) => quick::run().await,
        ("ci", []) => ci::run().await,
        ("image", [] | [_]) => image::run(rest.first().map(String::as_str)).await,
        ("image", _) => Err(anyhow::anyhow!("`cargo xtask image` takes at most one program")),
        ("help" | "--help" | "-h", _) => {
            println!("{HELP}");
            return ExitCode::SUCCESS;
        }
        ("setup" | "tidy" | "quick" | "ci", [argument, ..]) => {
            Err(anyhow::anyhow!("`cargo xtask {chore}` takes no arguments, but got {argument:?}"))
        }
        (other, _) => Err(anyhow::anyhow!("there is no chore {other:?}\n\n{HELP}")),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(&error),
    }
}

/// Tells the error, unless it is that of a command which has told it already, and passes that
/// command's exit code through.
fn fail(error: &anyhow::Error) -> ExitCode {
    let told = format!("{error:#}");
    if !told.is_empty() {
        eprintln!("xtask: {told}");
    }
    match error.downcast_ref::<process::Failed>() {
        Some(failed) => ExitCode::from(failed.code),
        None => ExitCode::FAILURE,
    }
}
