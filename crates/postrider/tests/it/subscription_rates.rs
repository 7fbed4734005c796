//! The figures of a subscription over time. `conformance` checks the counts of each consumer.

use std::time::Duration;

use postrider::admin::{Admin, SubscriptionRate};
use postrider::{Job, Kind, Subscription};

use crate::fixture::Fixture;
use crate::maintenance::keeper;

const HOUR: Duration = Duration::from_hours(1);

/// The known values of one figure of the subscription `s`.
async fn known<T>(admin: &Admin, hours: u32, of: fn(SubscriptionRate) -> Option<T>) -> Vec<T> {
    admin.subscription_rates("s", HOUR * hours).await.unwrap().into_iter().filter_map(of).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn engines_add_up_lag_needs_no_worker_and_a_partial_sample_leaves_a_gap() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    for _ in 0..2 {
        let kind = Kind::<serde_json::Value>::named("s").unwrap();
        let engine = fixture.engine().handle(kind, async |_: Job<_>| ());
        let engine = engine.start().await.unwrap();
        fixture.sql("select postrider.enqueue('s', '1') from generate_series(1, 90)").await;
        fixture.wait_finished().await;
        engine.shutdown().await;
    }
    assert_eq!(known(&admin, 1, |rate| rate.completed).await.iter().sum::<i64>(), 180);
    assert!(known(&admin, 1, |rate| rate.lag_ms).await.is_empty(), "nobody has measured it");
    fixture.sql("update postrider.subscription set created_at = '2000-01-01'").await;
    let current = admin.throughput().await.unwrap();
    assert!((1.0..1.6).contains(&current[0].completed_per_s), "{current:?}");

    let late = "set search_path = postrider; truncate subscription_sample;
        select enqueue('s', '1'); update job set due_at = now() - interval '3 hours'";
    fixture.sql(late).await;
    let engine = keeper(&fixture).await;
    engine.maintain().await.unwrap();
    assert_eq!(known(&admin, 1, |rate| rate.lag_ms).await[0] / 3_600_000, 3);
    engine.shutdown().await;

    // Version 0.1.1 stored such samples beside an engine that counted nothing.
    let counted = known(&admin, 1, |rate| rate.completed).await;
    fixture.sql("update postrider.subscription_sample set is_partial = subscription_id > 0").await;
    assert!(!counted.is_empty());
    assert!(known(&admin, 1, |rate| rate.completed).await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn samples_are_merged_without_loss_expire_and_go_with_their_subscription() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    fixture.declare(&["a.b"]).await;
    admin.create_subscription(&Subscription::new("s", ["a.*"]).unwrap()).await.unwrap();
    let two_days_and_an_expired_minute = "set search_path = postrider;
        update subscription set created_at = '2000-01-01';
        insert into subscription_sample
          select date_trunc('minute', now()) - n * interval '1 minute', id, 1, false,
            120, 2, 1, 4, 8000, n * 1000, 0
          from subscription, (select generate_series(1, 2880) union all select 11000) g(n)";
    fixture.sql(two_days_and_an_expired_minute).await;
    let engine = keeper(&fixture).await;
    engine.maintain().await.unwrap();
    let rows = "select count(*) from postrider.subscription_sample where subscription_id > 0";
    let is_thinned = format!(
        "select (({rows}) < 200 and min(at) > now() - interval '3 days')::int::bigint
         from postrider.subscription_sample"
    );
    fixture.wait_count(&is_thinned, 1).await;
    assert_eq!(known(&admin, 168, |rate| rate.discarded).await.iter().sum::<i64>(), 2880);
    assert_eq!(known(&admin, 168, |rate| rate.longest_ms).await.first(), Some(&2880.0));
    for hours in [1, 24, 168] {
        let figures = known(&admin, hours, |rate| rate.completed_per_s.zip(rate.mean_ms)).await;
        assert_eq!(figures[1..30], [(2.0, 2.0); 29], "{hours} hours");
    }
    admin.delete_subscription("s").await.unwrap();
    engine.maintain().await.unwrap();
    fixture.wait_count(rows, 0).await;
    engine.shutdown().await;
}
