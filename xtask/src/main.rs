//! Development tasks, run as `cargo xtask TASK`.

// A missing file stops the compiler at once. After `compile_error!`, dozens of errors would follow.
#[cfg(not(unix))]
include!("xtask needs Unix. On Windows, use `cargo run -- demo`, and WSL for the tests.");

mod build;
mod check;
mod clients;
mod compare;
mod demo;
mod deploy;
mod documentation;
mod features;
mod image;
mod markdown;
mod memory;
mod mutants;
mod package;
mod process;
mod processor_time;
mod quick;
mod services;
mod setup;
mod site;
mod sql;
mod summary;
mod systems;
mod test;
mod tidy;
mod workspace;

use std::path::Path;
use std::process::ExitCode;

const HELP: &str = "\
Development tasks.

Usage: cargo xtask TASK

Tasks:
  demo [OPTIONS]       build the program as the tests need it, and run `postrider demo`
  test                 the basic tests: every guarantee and each feature's main path
  test -- ARGUMENTS    any tests that need only Rust and PostgreSQL; takes the arguments of
                       `cargo test`
  test --full          the tests of CI: also brokers, other languages and old dumps. Installs
                       their tools; `--anyway` continues if that fails, and `--without-basic`
                       leaves out the basic tests
  test --long          all tests, those that have two sizes at the larger one. `--without-full`
                       leaves out what CI runs in the same way. `--part=NAME`, which may be
                       repeated, runs only engine, program, panel, clients, brokers or torture
  setup                install the tools that tests and checks need
  tidy                 check links, and the project rules that no other tool covers
  site [--serve]       build the manual and the libraries' references as a site in
                       target/site/html, or serve the manual while you edit; HOST:PORT may follow
  quick                formatting, tidy, lints and unit tests; under a minute after a small change
  check                the linters and type checkers; .ci/run adds the basic and the full tests
  check --long         the other checks: documentation, the site, feature sets, `systems`, and the
                       peers' adapters
  systems              lint the whole program for Windows and macOS
  sql NAME             print a statement or a file of functions as the server gets it; see --help
  mutants [NAMES]      break statements on purpose, and check that tests or torture runs notice
  compare [OPTIONS]    measure Postrider beside other PostgreSQL job queues; see --help
  package [PARTS]      build the portable program and its packages in target/dist; see --help
  test-install [PARTS] install each package into a clean directory and run it; see --help
  image [PROGRAM]      run the runtime stage of deploy/Dockerfile in a chroot, with the packaged
                       program or PROGRAM; needs root and debootstrap
  help                 this text

Examples:
  cargo xtask test
  cargo xtask test -- --test library retry -- --nocapture
  cargo xtask test --full -- --test sinks kafka
  cargo xtask test --long --part=engine";

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (task, rest) = match arguments.split_first() {
        Some((task, rest)) => (task.as_str(), rest),
        None => ("help", &[][..]),
    };
    if task == test::timed::TASK {
        return test::timed::run(rest).await.unwrap_or_else(|error| fail(&error));
    }
    if ["test", "mutants"].contains(&task) {
        memory::use_for_temp_files();
    }
    // All tasks run in the root of the repository.
    let xtask =
        std::env::var_os("CARGO_MANIFEST_DIR").filter(|path| Path::new(path).ends_with("xtask"));
    let xtask = xtask.unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into());
    if let Err(error) = std::env::set_current_dir(Path::new(&xtask).join("..")) {
        return fail(&error.into());
    }
    let result = match (task, rest) {
        ("demo", rest) => demo::run(rest).await,
        ("test", rest) => test::run(rest).await,
        ("setup", []) => setup::everything().await,
        ("tidy", []) => tidy::run().await,
        ("site", rest) => site::run(rest).await,
        ("quick", []) => quick::run().await,
        ("check", rest) => Box::pin(check::run(rest)).await,
        ("systems", []) => systems::lint().await,
        ("sql", rest) => sql::run(rest),
        ("mutants", rest) => mutants::run(rest).await,
        ("compare", rest) => compare::run(rest).await,
        ("package", rest) => package::build(rest).await,
        ("test-install", rest) => package::test(rest).await,
        ("image", [] | [_]) => image::run(rest.first().map(String::as_str)).await,
        ("image", _) => Err(anyhow::anyhow!("`cargo xtask image` takes at most one program")),
        ("help" | "--help" | "-h", _) => {
            println!("{HELP}");
            return ExitCode::SUCCESS;
        }
        ("setup" | "tidy" | "quick" | "systems", [argument, ..]) => {
            Err(anyhow::anyhow!("`cargo xtask {task}` takes no arguments, but got {argument:?}"))
        }
        (other, _) => Err(anyhow::anyhow!("unknown task {other:?}\n\n{HELP}")),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(&error),
    }
}

/// Prints the error unless it was already reported, and passes a failed command's exit code
/// through.
fn fail(error: &anyhow::Error) -> ExitCode {
    let message = format!("{error:#}");
    if !message.is_empty() {
        eprintln!("xtask: {message}");
    }
    match error.downcast_ref::<process::Failed>() {
        Some(failed) => ExitCode::from(failed.code),
        None => ExitCode::FAILURE,
    }
}
