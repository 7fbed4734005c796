//! What an application began with schema 92 goes on after the upgrade: streams whose owner has
//! died, tombstones, and timers that remember their runs.

use postrider::Engine;

use crate::release::{Restored, since};

/// The first release whose dump has all this.
const FIRST: i32 = 92;

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_stream_whose_owner_has_died_sends_the_rest_in_order() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        program.ok(&["subscriptions", "resume", "meters"]).await;

        let serve = program.serve().await;
        let sent = "select string_agg(number::text, ' ' order by nth) from sent";
        restored.wait_for(sent, &["1 2 3 4 5 6 7 8 9"]).await;
        serve.stop().await;
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_watch_still_marks_deleted_rows_and_its_events_still_wait_for_the_broker() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        restored.client.batch_execute("delete from price where id = 1").await.unwrap();

        let tombstones = "select subject::text from postrider.event
            where headers ? 'postrider-tombstone' order by seq";
        assert_eq!(restored.texts(tombstones).await, ["price:2", "price:1"]);

        // The internal `price.audited` was passed over, and the last deletion is still owed.
        let waiting = "select event.type::text from postrider.job
            join postrider.subscription on subscription.id = job.subscription_id
            join postrider.event on event.seq = job.event_seq
            where subscription.name = 'prices'";
        assert_eq!(restored.texts(waiting).await, ["price.changed"; 4]);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_timer_does_not_run_again_for_the_time_that_it_remembers() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let change = "delete from postrider.job_history where key = 'coupon:1';
            insert into coupon values (2, now() + interval '12 hours')";
        restored.client.batch_execute(change).await.unwrap();

        // A changed timer looks at every row again.
        let timer = ["timers", "set", "coupon.remind", "coupon", "ends_at", "--before", "2d"];
        restored.program().ok(&timer).await;
        Engine::builder(restored.database()).run_due().await.unwrap();

        let jobs = "select key::text from postrider.job where key like 'coupon:%'";
        assert_eq!(restored.texts(jobs).await, ["coupon:2"]);
    }
}
