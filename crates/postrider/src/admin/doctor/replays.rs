//! Checks for replays that have stalled, and so keep expired events or block a subscription.

use std::time::Duration;

use super::Finding;
use crate::Error;
use crate::admin::{Admin, PAGE_MAX, Replay, ReplayFilter};

/// How long a replay may be without progress.
const STALLED_AFTER: Duration = Duration::from_secs(5 * 60);

/// Returns a warning for each stalled replay.
pub(super) async fn stalled(admin: &Admin) -> Result<Vec<Finding>, Error> {
    let filter = ReplayFilter { unfinished: true, limit: PAGE_MAX, ..ReplayFilter::of(None) };
    let replays = admin.replays(&filter).await?.items;
    let now = admin.now().await?;
    Ok(replays.iter().filter(|one| one.advanced_at + STALLED_AFTER < now).map(warning).collect())
}

fn warning(replay: &Replay) -> Finding {
    let id = replay.id;
    let name = &replay.subscription;
    let why = replay.waiting.clone().unwrap_or_else(|| format!("it is {}", replay.state));
    let effect = if replay.is_backfill {
        format!("`{name}` delivers nothing")
    } else {
        "retention keeps its events".to_owned()
    };

    let found = format!("replay {id} to `{name}` is making no progress: {why}");
    let advice =
        format!("{effect} until it ends; let it continue, or run: postrider replays cancel {id}");
    let finding = Finding::warning("replays", found, advice).number("replay_id", id);
    match replay.error() {
        Some(error) => finding.number("error", error),
        None => finding,
    }
}
