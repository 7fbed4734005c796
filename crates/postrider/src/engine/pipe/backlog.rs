//! Tells a worker of the backlog, for the metrics of its application.

use std::time::Duration;

use postrider_core::EventType;

use crate::Error;
use crate::admin::Admin;
use crate::engine::consume::pipe::{Link, ToWorker, WaitingJobs};

/// As many subscriptions as `/metrics` has series for.
const SUBSCRIPTIONS_MAX: usize = 200;
const PAUSE_MIN: Duration = Duration::from_secs(1);

/// Sends the backlog at once, and again after each `pause`. Without one, it sends nothing.
pub(super) async fn report(
    admin: Admin,
    link: &Link,
    own_types: &[EventType],
    pause: Option<Duration>,
) -> ! {
    let Some(pause) = pause else { std::future::pending::<!>().await };
    loop {
        // The engine's loops already warn of a database that is away.
        if let Err(error) = send(&admin, link, own_types).await {
            tracing::debug!("cannot measure the backlog: {error}");
        }
        tokio::time::sleep(pause.max(PAUSE_MIN)).await;
    }
}

async fn send(admin: &Admin, link: &Link, own_types: &[EventType]) -> Result<(), Error> {
    let events = admin.store.backlog().await?;
    let subscriptions = admin.subscriptions().await?;

    let is_received =
        |name: &str| subscriptions.iter().flat_map(|info| &info.types).any(|known| known == name);
    let own_names = own_types.iter().map(|declared| declared.name.as_str());
    let waiting = subscriptions.iter().take(SUBSCRIPTIONS_MAX).map(|info| WaitingJobs {
        name: &info.declared.name,
        waiting: info.lag.waiting.at_least,
        is_capped: !info.lag.waiting.exact,
        oldest_age_ms: info.lag.oldest_age_ms.unwrap_or(0),
    });

    link.send(&ToWorker::Backlog {
        owed: events.owed.at_least,
        owed_age_ms: events.oldest_age_ms.unwrap_or(0),
        failing: events.failing.at_least,
        poisoned: events.poisoned.at_least,
        subscriptions: waiting.collect(),
        types_without_subscription: own_names.filter(|name| !is_received(name)).collect(),
    });
    Ok(())
}
