//! Tells a worker whether its engine is ready, for the worker's own health probe.

use std::time::Duration;

use crate::admin::Admin;
use crate::engine::consume::pipe::{Link, ToWorker};
use crate::engine::{Observer, Part};

/// The parts that `/health/ready` of `serve` needs.
const NEEDED: [Part; 4] = [Part::Relay, Part::Claims, Part::Settles, Part::Lease];
const CHECK_TIMEOUT: Duration = Duration::from_secs(3);
const PAUSE_MIN: Duration = Duration::from_secs(1);

/// Sends the troubles at once, and again after each `pause`. Without one, it sends nothing.
pub(super) async fn report(observer: Observer, link: &Link, pause: Option<Duration>) -> ! {
    let Some(pause) = pause else { std::future::pending::<!>().await };
    let admin = Admin::of_engine(observer.store.clone());
    loop {
        let answer = tokio::time::timeout(CHECK_TIMEOUT, admin.now()).await;
        let mut troubles = if matches!(answer, Ok(Ok(_))) { Vec::new() } else { vec!["database"] };

        let health = observer.health();
        let failing = NEEDED.into_iter().filter(|part| health.is_in_trouble(*part));
        troubles.extend(failing.map(Part::as_str));

        link.send(&ToWorker::Health { troubles });
        tokio::time::sleep(pause.max(PAUSE_MIN)).await;
    }
}
