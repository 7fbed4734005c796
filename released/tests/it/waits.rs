//! What a compatible release fans out or discards still reaches waits, groups and discard events.

use postrider_testkit::{TestDatabase, wait_until};

use crate::programs::{Program, TIMEOUT};
use crate::release::compatible;

/// Job 1 waits for an event that is still owed, and job 2 is the only member of a closed group.
const WORK: &str = r#"set search_path = postrider;
    select enqueue('waits', delay => '1 day');
    update job set state = 'running', lease_token = 1, started_at = now(), attempt = 1;
    select open_wait(1, 1, 'w', '1 day', 'a', 'x', null, '0', null, false);
    update job set state = 'pending', lease_token = null, started_at = null;
    select wake_waits('0'), record('a', 'x');
    select enqueue_many('[{"kind": "waits", "group": "g"}]'); select close_group('g', 'ended')"#;

#[tokio::test]
async fn waits_groups_and_discard_events_follow_the_work_of_a_compatible_release() {
    for release in compatible() {
        let db = TestDatabase::create().await;
        let Some(released) = Program::released(release, &db.url()) else { return };
        let current = Program::current(&db.url());
        let client = db.client().await;
        let wait_for = async |condition: &str| {
            wait_until(condition, TIMEOUT, async || {
                let rows = client.query(&format!("select from {condition}"), &[]).await.unwrap();
                (rows.len() == 1).then_some(()).ok_or(format!("{} rows", rows.len()))
            })
            .await;
        };
        for line in [
            "migrate",
            "types declare a",
            "types declare ended",
            "jobs declare waits",
            "subscriptions create s --type a --max-attempts 1 --discard-event ended",
        ] {
            current.ok(&line.split(' ').collect::<Vec<_>>()).await;
        }
        client.batch_execute(WORK).await.unwrap();
        released.ok(&["jobs", "cancel", "2"]).await;
        let tail = released.start(&["tail", "--subscription", "s", "--exec", "false"]);
        wait_for("event where type = 'ended' and subject = 'x'").await;
        tail.stop().await;
        let serve = current.serve().await;
        wait_for("job j, job_step s where j.due_at < now() and s.event_seq = 1").await;
        wait_for("event where subject = 'g' and data -> 'cancelled' = '1'").await;
        serve.stop().await;
    }
}
