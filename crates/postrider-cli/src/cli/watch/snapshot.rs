//! `postrider watch --snapshot`. Progress goes to standard error.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use postrider::admin::{Admin, SnapshotWait, WatchSnapshot};
use serde_json::json;

use crate::cli::failure::Failure;
use crate::cli::output::{Output, counted, time};

const PROGRESS_EVERY: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Mode {
    /// Start or continue the snapshot, unless it is finished; the default.
    Once,
    /// Start over at the first row.
    Again,
    /// Give up a snapshot whose command has been stopped.
    Forget,
}

pub(super) async fn run(
    mode: Mode,
    table: &str,
    event_type: &str,
    admin: &Admin,
    output: Output,
) -> Result<ExitCode, Failure> {
    if mode != Mode::Once {
        admin.forget_snapshot(table, event_type).await?;
    }

    let started_at = admin.now().await?;
    let snapshot = match mode {
        Mode::Forget => None,
        _ => Some(admin.snapshot(table, event_type, progress("snapshot")).await?),
    };

    let text = match &snapshot {
        Some(WatchSnapshot { finished_at: Some(at), .. }) if *at < started_at => {
            format!("already finished at {}; to repeat it: --snapshot=again", time(*at))
        }
        Some(snapshot) => describe(snapshot),
        None => "forgotten".to_owned(),
    };

    let result = json!({ "table": table, "result": "watched", "snapshot": snapshot });
    output.print(&result, |_| format!("watched {table}; snapshot: {text}"))?;
    Ok(ExitCode::SUCCESS)
}

/// Returns a callback that prints a snapshot's progress now and then.
pub(in crate::cli) fn progress(label: &'static str) -> impl FnMut(&WatchSnapshot) + Send {
    let mut due = Instant::now();
    move |snapshot| {
        if Instant::now() >= due {
            eprintln!("{label}: {}", describe(snapshot));
            due = Instant::now() + PROGRESS_EVERY;
        }
    }
}

pub(in crate::cli) fn describe(snapshot: &WatchSnapshot) -> String {
    let rows = counted(snapshot.rows, "row");
    if snapshot.finished_at.is_some() {
        return format!("finished with {rows}");
    }

    let all = snapshot.estimated_rows.filter(|all| *all > snapshot.rows);
    let part = all.map(|all| format!(" of about {all} ({} %)", snapshot.rows * 100 / all));
    let state = match snapshot.waits_for {
        Some(SnapshotWait::Backlog) => ", waiting for a backlog to fall to half its limit",
        Some(_) => ", waiting for a transaction that has locked the next row",
        None if snapshot.is_stalled => ", stalled",
        None => "",
    };
    format!("{rows}{}{state}", part.unwrap_or_default())
}
