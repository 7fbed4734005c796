//! A handler that blocks the only thread of its runtime keeps the lease, but not for ever.

use std::time::Duration;

use postrider::prelude::*;
use postrider_testkit::wait_until;

use super::Task;
use crate::fixture::{Fixture, PATIENCE};
use crate::warnings::{Warnings, of_watchdog};

const LEASE: Duration = Duration::from_secs(3);

/// Blocks the thread until the query in the job's argument returns true.
async fn block(job: Job<Task>, database: Database) -> String {
    let watch = async move || {
        let client = database.connect().await.unwrap();
        wait_until("the handler may go on", PATIENCE, async || {
            let row = client.query_one(&job.arguments.0, &[]).await.unwrap();
            row.get::<_, bool>(0).then_some(()).ok_or("it may not".to_owned())
        })
        .await;
    };

    let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    std::thread::spawn(move || runtime().block_on(watch())).join().unwrap();
    "done".into()
}

async fn block_until(condition: &str, timeout: Duration) -> Fixture {
    let mut fixture = Fixture::new().await;
    let builder = fixture.engine().lease(LEASE).state(fixture.database());
    let builder = builder.job_with(|kind| kind.timeout(timeout).max_attempts(1), block);
    let engine = builder.start().await.unwrap();

    Task(condition.to_owned()).enqueue(&mut fixture.client).await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    fixture
}

#[tokio::test]
async fn the_lease_is_renewed_while_a_handler_blocks_and_the_log_names_the_handler() {
    let _warnings = Warnings::collect();
    let renewed = "select bool_or(s.expires_at > s.started_at + interval '8 seconds')
        from postrider.session s";
    let fixture = block_until(renewed, 2 * PATIENCE).await;

    let ends = "select state || ' ' || attempt from postrider.job_history";
    assert_eq!(fixture.texts(ends).await, ["completed 1"]);
    assert_ne!(of_watchdog("`tokio::task::spawn_blocking` kind=task job=1"), [""; 0]);
}

#[tokio::test]
async fn a_handler_that_blocks_beyond_its_timeout_loses_the_lease() {
    let expired = "select bool_or(expires_at < now()) from postrider.session";
    let fixture = block_until(expired, Duration::from_millis(500)).await;

    let panicked = "select count(*) from postrider.job_history where last_error ~ 'panicked'";
    assert_eq!(fixture.count(panicked).await, 0);
}
