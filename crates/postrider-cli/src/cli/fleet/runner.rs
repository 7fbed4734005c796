//! Runs a command in every database of a fleet.
//!
//! Each server has its own slots, so one that is down delays no other. Nothing is stored about a
//! run: the commands are idempotent, so repeating one resumes it.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use indicatif::ProgressBar;
use postrider::{Fleet, FleetList};
use serde::Serialize;

use super::report::{Entry, Outcome, Report};
use crate::cli::context::Context;
use crate::cli::failure::{Failure, UNREACHABLE};
use crate::cli::output::{counted, name_list, safe};
use crate::cli::signals::Signals;

const SERVERS_AT_ONCE: usize = 16;
/// A command opens up to three connections to a database, beside those of the engines.
const DATABASES_AT_ONCE_PER_SERVER: usize = 4;
/// How often a log gets a line of progress. A terminal has a bar instead.
const PROGRESS_EVERY: Duration = Duration::from_secs(5);
const BRIEF_TIME_MAX: Duration = Duration::from_secs(120);

tokio::task_local! {
    static NOTES: RefCell<Vec<String>>;
}

/// Prints a remark to standard error, or adds it to the fleet's report, which has it only once.
pub(in crate::cli) fn note(line: &str) {
    if NOTES.try_with(|notes| notes.borrow_mut().push(line.to_owned())).is_err() {
        eprintln!("{line}");
    }
}

/// The kind of work that a command does in a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::cli) enum Work {
    /// The work takes moments, so a database that does not answer in time is unreachable.
    Brief,
    /// The work takes as long as the data needs, and limits its own waits.
    Long,
    /// The work is long, and must succeed in the main database before the others copy from it.
    MainFirst,
}

/// Runs `command` in the context's database, or in each of its fleet, and prints the result.
pub(in crate::cli) async fn each<T: Serialize>(
    context: &Context,
    work: Work,
    command: impl AsyncFn(&Context) -> Result<Outcome<T>, Failure>,
) -> Result<ExitCode, Failure> {
    match list(context).await? {
        Some(list) => across(list, context, work, command).await?.print(context.output),
        None => Box::pin(command(context)).await?.print(context.output),
    }
}

/// Reads the list, if the command concerns a whole fleet.
pub(in crate::cli) async fn list(context: &Context) -> Result<Option<FleetList>, Failure> {
    let Some(fleet) = context.fleet() else { return Ok(None) };
    let list = fleet.list(&context.database()?).await?;
    if list.databases.is_empty() && list.problems.is_empty() {
        eprintln!("warning: the fleet's list is empty");
    }
    Ok(Some(list))
}

/// Runs `command` in the main database and the listed ones, until all are done or a signal comes.
pub(in crate::cli) async fn across<T>(
    list: FleetList,
    context: &Context,
    work: Work,
    command: impl AsyncFn(&Context) -> Result<Outcome<T>, Failure>,
) -> Result<Report<T>, Failure> {
    let mut signals = Signals::new();
    let mut entries = vec![Entry::unfinished(Fleet::MAIN, context.database()?.place())];
    for listed in &list.databases {
        entries.push(Entry::unfinished(listed.name(), listed.database().place()));
    }

    let progress = Progress::new(entries.len());
    let entries = RefCell::new(entries);

    let visit = async |index: usize, context: Context| {
        let name = entries.borrow()[index].name.clone();
        progress.running.borrow_mut().insert(name.clone());
        let (result, notes) = attempt(work, Box::pin(command(&context))).await;
        progress.running.borrow_mut().remove(&name);
        progress.bar.inc(1);
        let result = result.map_err(|failure| failure.in_schema(&context.schema));
        entries.borrow_mut()[index].finish(result, notes);
    };
    let visit = |index, context| visit(index, context).boxed_local();
    let main = visit(0, context.in_main());
    let others = visit_listed(&list, context, &visit);

    let all = async {
        if work != Work::MainFirst {
            tokio::join!(main, others);
            return;
        }

        main.await;
        let code = entries.borrow()[0].code();
        if code == 0 {
            return others.await;
        }
        for entry in &mut entries.borrow_mut()[1..] {
            let skipped = Failure::operation("not tried, because the main database must go first");
            entry.finish(Err(skipped.code(code)), Vec::new());
        }
    };

    tokio::select! {
        () = Box::pin(all) => {}
        () = progress.log() => {}
        () = signals.next() => {}
    }

    progress.bar.finish_and_clear();
    let list_problems = list.problems.into_iter().map(Failure::from).collect();
    Ok(Report { entries: entries.into_inner(), list_problems })
}

/// Calls `visit` for each listed database, with its position in the list, counted from 1.
///
/// `visit` is `dyn` so that the streams are compiled once, and not for each command.
async fn visit_listed<'a>(
    list: &FleetList,
    context: &Context,
    visit: &dyn Fn(usize, Context) -> LocalBoxFuture<'a, ()>,
) {
    let mut by_server = BTreeMap::<_, Vec<_>>::new();
    for (position, listed) in (1..).zip(&list.databases) {
        by_server.entry(listed.server_key()).or_default().push((position, listed));
    }

    let servers = stream::iter(by_server.values());
    let visits = servers.for_each_concurrent(SERVERS_AT_ONCE, |databases| {
        stream::iter(databases)
            .for_each_concurrent(DATABASES_AT_ONCE_PER_SERVER, |(position, listed)| {
                visit(*position, context.in_database(listed))
            })
    });
    visits.await;
}

/// Returns the result of a command in one database, and its notes.
async fn attempt<T>(
    work: Work,
    command: impl Future<Output = Result<T, Failure>>,
) -> (Result<T, Failure>, Vec<String>) {
    let limited = async {
        let result = tokio::select! {
            result = command => result,
            () = tokio::time::sleep(BRIEF_TIME_MAX), if work == Work::Brief => {
                let message = format!("no result within {BRIEF_TIME_MAX:?}");
                Err(Failure::operation(message).hint("look for locks there").code(UNREACHABLE))
            }
        };
        (result, NOTES.with(RefCell::take))
    };
    NOTES.scope(RefCell::default(), limited).await
}

struct Progress {
    bar: ProgressBar,
    total: String,
    running: RefCell<BTreeSet<String>>,
}

impl Progress {
    fn new(databases: usize) -> Self {
        let total = counted(databases, "database");
        eprintln!("working on {total}");
        Self { bar: ProgressBar::new(databases as u64), total, running: RefCell::default() }
    }

    /// Periodically names the databases in progress, unless a visible progress bar is advancing.
    async fn log(&self) {
        loop {
            let before = self.bar.position();
            tokio::time::sleep(PROGRESS_EVERY).await;
            let done = self.bar.position();
            let total = &self.total;
            if self.bar.is_hidden() || done == before {
                let names = safe(&name_list(&Vec::from_iter(self.running.borrow().clone())));
                self.bar.suspend(|| eprintln!("{done} of {total} done; waiting for {names}"));
            }
        }
    }
}
