//! Runs one test for cargo-nextest, and notes what it has cost.
//!
//! Each of nextest's slots has a PostgreSQL server of its own. So all that the server does
//! meanwhile is that test's work, and no other test's transaction or checkpoint disturbs it.

use crate::processor_time;
use crate::services::postgresql::{self, URL_VARIABLE};
use crate::summary::Row;
use anyhow::Context as _;
use nix::sys::wait::{WaitStatus, wait};
use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

/// The hidden task that nextest puts before each test's command.
pub(crate) const TASK: &str = "timed-test";

/// Has a line for each test of the last run: its processor time and its elapsed time in
/// milliseconds, its program and its name.
pub(super) const FILE: &str = "target/test-times.txt";

/// Has the absolute path of [`FILE`].
const FILE_VARIABLE: &str = "POSTRIDER_TEST_TIMES";
/// Has a line for each slot, with its server's process id and URL.
const SERVERS_VARIABLE: &str = "POSTRIDER_TEST_SERVERS";

/// Makes a run of nextest start each test through this program, and forgets the last run's times.
pub(super) fn configure(
    nextest: &mut tokio::process::Command,
    servers: impl Iterator<Item = (u32, String)>,
) -> anyhow::Result<()> {
    std::fs::write(FILE, "")?;
    nextest.env(FILE_VARIABLE, std::path::absolute(FILE)?);

    let servers = servers.map(|(pid, url)| format!("{pid} {url}\n"));
    nextest.env(SERVERS_VARIABLE, String::from_iter(servers));
    Ok(())
}

/// Returns the option of nextest that names this program as the runner of tests.
pub(super) fn runner_option() -> anyhow::Result<String> {
    let runner = serde_json::to_string(&(std::env::current_exe()?, TASK))?;
    Ok(format!("--config=target.'cfg(unix)'.runner={runner}"))
}

/// Runs a test's command, and returns its exit code.
///
/// # Errors
///
/// If it cannot be started, or its times cannot be written.
pub(crate) async fn run(command: &[String]) -> anyhow::Result<ExitCode> {
    let (program, arguments) = command.split_first().context("no test is named")?;
    let mut test = Command::new(program);
    test.args(arguments).env_remove(SERVERS_VARIABLE);

    // Without a slot, nextest only asks for the list of tests.
    let Ok(slot) = std::env::var("NEXTEST_TEST_GLOBAL_SLOT") else {
        return Err(test.exec().into());
    };
    let servers = std::env::var(SERVERS_VARIABLE)?;
    let server = servers.lines().nth(slot.parse()?).and_then(|line| line.split_once(' '));

    let pid = server.map(|(pid, _)| pid.parse()).transpose()?;
    let server_time = || pid.map(processor_time::of_tree).unwrap_or_default();
    let before = server_time();
    let begin = Instant::now();

    test.envs(server.map(|(_, url)| (URL_VARIABLE, url)));
    let code = run_with_orphans(test)?;
    if let Some((_, url)) = server {
        postgresql::drop_test_databases(url).await?;
    }

    note(processor_time::so_far() + server_time().saturating_sub(before), begin.elapsed())?;
    Ok(code)
}

/// Runs a command, and also waits for the processes that it kills without waiting for them.
fn run_with_orphans(mut command: Command) -> anyhow::Result<ExitCode> {
    #[cfg(target_os = "linux")]
    nix::sys::prctl::set_child_subreaper(true)?;
    let id = command.spawn()?.id().cast_signed();

    let code = loop {
        match wait()? {
            WaitStatus::Exited(pid, code) if pid.as_raw() == id => break code,
            WaitStatus::Signaled(pid, signal, _) if pid.as_raw() == id => {
                eprintln!("the test was ended by {signal}");
                break 128 + signal as i32;
            }
            _ => {}
        }
    };

    // A process that does not end is left behind.
    let (all_ended, end) = std::sync::mpsc::channel::<()>();
    std::thread::spawn(move || {
        while wait().is_ok() {}
        drop(all_ended);
    });
    let _ = end.recv_timeout(Duration::from_millis(500));

    Ok(ExitCode::from(u8::try_from(code)?))
}

fn note(processor: Duration, elapsed: Duration) -> anyhow::Result<()> {
    let binary = std::env::var("NEXTEST_BINARY_ID")?;
    let program = binary.rsplit("::").next().unwrap_or_default();
    let name = std::env::var("NEXTEST_TEST_NAME")?;
    let line = format!("{} {} {program} {name}\n", processor.as_millis(), elapsed.as_millis());

    let mut file = OpenOptions::new().append(true).open(std::env::var(FILE_VARIABLE)?)?;
    Ok(file.write_all(line.as_bytes())?)
}

/// Adds up the lines of [`FILE`] by module, down to the second level. A crate's unit tests count
/// as one.
pub(super) fn by_module(lines: &str) -> Vec<Row> {
    let mut modules = BTreeMap::<String, Row>::new();
    for line in lines.lines() {
        let [processor, elapsed, program, test] = line.split(' ').collect::<Vec<_>>()[..] else {
            continue;
        };
        let module = test.rsplit_once("::").filter(|_| !is_unit_test(program));
        let name = module.map_or(program.to_owned(), |(module, _)| {
            format!("{program} {}", Vec::from_iter(module.split("::").take(2)).join("::"))
        });

        let time = |text: &str| Duration::from_millis(text.parse().unwrap_or(0));
        let row = modules.entry(name.clone()).or_insert(Row { name, ..Row::default() });
        row.processor += time(processor);
        row.elapsed += time(elapsed);
    }
    modules.into_values().collect()
}

/// Nextest names the unit tests of a library after its package, and those of a program `bin/NAME`.
fn is_unit_test(program: &str) -> bool {
    program.starts_with("postrider") || program.starts_with("bin/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_added_up_by_module_and_those_of_unit_tests_by_crate() {
        let lines = "100 1 library steps::waits::a\n20 2 library steps::waits::late::b\n\
                     3 4 library steps::c\n5 6 postrider-core glob::tests::d\n\
                     7 8 postrider-core kind::tests::e\n";
        let rows = by_module(lines);
        let rows =
            rows.iter().map(|it| (&*it.name, it.processor.as_millis(), it.elapsed.as_millis()));

        let expected =
            [("library steps", 3, 4), ("library steps::waits", 120, 3), ("postrider-core", 12, 14)];
        assert_eq!(Vec::from_iter(rows), expected);
    }
}
