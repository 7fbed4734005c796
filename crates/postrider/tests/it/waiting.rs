//! A pending job says what it is waiting for, and until when.

use postrider::admin::WaitReason;

use crate::fixture::Fixture;

/// Job 1 runs in a live session that handles `mail`; job 2 is due in the same lane.
const START: &str = "
    set search_path = postrider;
    update subscription set lane_by = 'key', lane_running_max = 3;
    insert into session (id, name, version, runs_relay, started_at, expires_at)
      values (gen_random_uuid(), 'worker', '1', true, now(), now() + interval '1 day');
    insert into registration select id, 1, '{}' from session;
    insert into lease (session_id, job_ids, claimed_at) select id, '{1}', now() from session;
    insert into lane (id, subscription_id, tenant, key) values (7, 1, '', 'k');
    insert into job (id, due_at, created_at, subscription_id, origin, priority, tenant, lane_id)
      select n, now(), now(), 1, 'enqueue', 2, '', 7 from generate_series(1, 2) n;
    update job set state = 'running', attempt = 1, started_at = now(),
      lease_token = (select token from lease) where id = 1";

/// Each change adds a reason that outranks the earlier ones.
const STEPS: &[(&str, WaitReason, &str)] = &[
    ("insert into queue values ('default', 2)", WaitReason::Worker, "a free worker"),
    ("update subscription set sink = 'pull'", WaitReason::Pull, "a client to pull"),
    ("update queue set running_max = 1", WaitReason::QueueLimit, "default is at its limit of 1"),
    ("update lane set is_full = true", WaitReason::LaneLimit, "its key is at its limit of 3"),
    ("update lane set token_at = now() + '150 min'", WaitReason::RateLimit, "start in 2 h"),
    ("update job set place = id", WaitReason::Order, "waiting for job 1"),
    (
        "update subscription set sink = 'handler'; update session set expires_at = 'epoch'",
        WaitReason::NoHandler,
        "no running process handles mail",
    ),
    ("update job set due_at = now() + '210 min'", WaitReason::Scheduled, "to run in 3 h"),
    ("update job set attempt = 1", WaitReason::Backoff, "next retry in 3 h"),
    ("update job set unreached_since = now()", WaitReason::Unreachable, "retry in 3 h"),
    (
        "update lane set held = 'failing', held_at = now(), held_until = now() + '1 h'",
        WaitReason::Unreachable,
        "retry in 3 h",
    ),
    ("update lane set held_until = now() + '270 min'", WaitReason::FailingEndpoint, "in 4 h"),
    (
        "update lane set held = 'parked', held_until = 'infinity', held_job_id = 9",
        WaitReason::HeldKey,
        "discarded job 9",
    ),
    ("update lane set held = 'paused'", WaitReason::HeldKey, "its key is released"),
    ("update queue set paused_at = now()", WaitReason::QueuePaused, "queue default is resumed"),
    ("update subscription set paused_at = now()", WaitReason::Paused, "mail is resumed"),
    ("update subscription set deleted_at = now()", WaitReason::Deleted, "will be cancelled"),
];

#[tokio::test]
async fn the_reason_that_matters_most_is_reported_with_its_end() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["mail"]).await;
    fixture.sql(START).await;
    let admin = fixture.admin().await;
    for (change, reason, words) in STEPS {
        fixture.sql(change).await;
        let all = admin.waiting(&[1, 2, 3]).await.unwrap();
        assert_eq!(all.len(), 1, "running and unknown jobs do not wait");
        let waiting = &all[&2];
        assert_eq!(waiting.reason, *reason, "{change}");
        assert!(waiting.sentence.contains(words), "{change}: {waiting}");
        assert_eq!(waiting.until.is_some(), words.ends_with(" h"), "{change}");
        assert_eq!(waiting.behind_job_id.is_some(), words.contains("job "), "{change}");
    }
}
