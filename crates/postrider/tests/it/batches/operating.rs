//! What operators see and do is the same for the batched subscription `s` and the unbatched `u`.

use postrider::admin::{
    Admin, BacklogScope, BulkAction, Cancelled, Erasure, EventRef, JobFilter, JobSearch,
    JobSelection, JobView, NewReplay, Retried, Since,
};
use postrider::{Awaited, Delivery, Outcome, Subscription};

use super::{batched, declared, fan_out, job_of, sizes, with_backlog};
use crate::fixture::{Fixture, PATIENCE};
use crate::maintenance::{DAY, keeper, until_dropped};
use crate::support::{Seen, eager};

fn both() -> [Subscription; 2] {
    [batched(10, 1), eager("u", &["a.b"], 1)]
}

/// The events `x1` to `x40` of two tenants: the first half handled, of which `x3` to `x8` failed.
async fn half_done() -> (Fixture, Admin) {
    let fixture = declared(&both()).await;
    let record = |from: i32| {
        format!(
            "select postrider.record('a.b', 'x' || n, to_jsonb(n), tenant => 't' || n % 2)
         from generate_series({from}, {from} + 19) n"
        )
    };
    fixture.sql(&record(1)).await;
    let handler = async |delivery: Delivery| match delivery.event.seq {
        3..=8 => Outcome::Discard("no".into()),
        _ => Outcome::Done(None),
    };
    let engine =
        both().into_iter().fold(fixture.engine(), |engine, own| engine.subscribe(own, handler));
    let engine = engine.start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    fixture.sql(&record(21)).await;
    fan_out(&fixture).await;
    assert_eq!(sizes(&fixture, "job").await, "10 10");
    let admin = fixture.admin().await;
    (fixture, admin)
}

/// Lists jobs in pages of three.
async fn listed(admin: &Admin, name: &str, filter: JobFilter, search: &JobSearch) -> Vec<String> {
    let mut filter = JobFilter { subscription: Some(name.into()), limit: 3, ..filter };
    let mut jobs = Vec::new();
    loop {
        let page = admin.search_jobs(&filter, search).await.unwrap();
        jobs.extend(
            page.items.iter().map(|job| {
                format!("{:?} {} {} {}", job.subject, job.tenant, job.state, job.attempt)
            }),
        );
        filter.before = page.next;
        if page.next.is_none() {
            return jobs;
        }
    }
}

/// Asserts that both subscriptions have the same jobs, and returns their number in each state.
async fn same_jobs(admin: &Admin) -> String {
    let all = async |name| listed(admin, name, JobFilter::default(), &JobSearch::default()).await;
    assert_eq!(all("s").await, all("u").await);
    let counts = admin.job_counts(Some("s"), None).await.unwrap();
    assert_eq!(counts, admin.job_counts(Some("u"), None).await.unwrap());
    let some = counts.iter().filter(|of| of.jobs.at_least > 0);
    let mut some = Vec::from_iter(some.map(|of| format!("{} {}", of.state, of.jobs.at_least)));
    some.sort();
    some.join(", ")
}

#[tokio::test(flavor = "multi_thread")]
async fn lists_and_counts_show_each_job() {
    let (_fixture, admin) = half_done().await;
    assert_eq!(same_jobs(&admin).await, "completed 14, discarded 6, pending 20");
    let any = JobFilter::default;
    let by_subject = JobSearch::default().subject(Some("x15".into()));
    for (filter, search, count) in [
        (JobFilter { state: Some(JobView::Completed), ..any() }, JobSearch::default(), 14),
        (JobFilter { state: Some(JobView::Pending), ..any() }, JobSearch::default(), 20),
        (JobFilter { state: Some(JobView::Scheduled), ..any() }, JobSearch::default(), 0),
        (
            JobFilter { tenant: Some("t0".into()), look_max: Some(7), ..any() },
            JobSearch::default(),
            20,
        ),
        (any(), by_subject, 1),
    ] {
        let jobs = listed(&admin, "s", filter.clone(), &search).await;
        assert_eq!((jobs.len(), jobs), (count, listed(&admin, "u", filter, &search).await));
    }
    assert_eq!(admin.subscription("s").await.unwrap().unwrap().lag.waiting.at_least, 20);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_is_followed_to_its_own_job() {
    let (fixture, admin) = half_done().await;
    let engine = keeper(&fixture).await;
    for (seq, state) in [(4, JobView::Discarded), (10, JobView::Completed), (26, JobView::Pending)]
    {
        let trail = admin.event_trail(EventRef::Seq(seq)).await.unwrap().unwrap();
        assert_eq!(trail.subscriptions.len(), 2);
        for recipient in trail.subscriptions {
            let job = recipient.job.unwrap();
            assert_eq!((job.state, job.waiting.is_some()), (state, state == JobView::Pending));
            let detail = admin.job(job.id).await.unwrap().unwrap();
            let event = detail.event.unwrap();
            assert_eq!(
                (detail.summary.state, &*detail.summary.tenant, event.seq),
                (state, "t0", seq)
            );
            assert_eq!(
                admin.job_payloads(&[job.id]).await.unwrap()[&job.id][0].get(),
                seq.to_string()
            );
            let wait = if state == JobView::Pending { Default::default() } else { PATIENCE };
            let handled = engine.await_handled(event.id, &recipient.name, wait).await.unwrap();
            let single = engine.await_handled(event.id, "u", wait).await.unwrap();
            assert_eq!(handled, single);
            let ended = admin.await_job(job.id, wait).await.unwrap();
            assert_eq!(matches!(ended, Awaited::Done(_)), state != JobView::Pending);
        }
    }
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn actions_change_exactly_the_selected_jobs() {
    let (fixture, admin) = half_done().await;
    for name in ["s", "u"] {
        let [first, other, last] = [
            job_of(&fixture, name, "x21").await,
            job_of(&fixture, name, "x25").await,
            job_of(&fixture, name, "x39").await,
        ];
        assert_eq!(admin.retry_job(other).await.unwrap(), Retried::WasDue);
        assert_eq!(admin.cancel_job(other).await.unwrap(), Cancelled::Cancelled);
        assert_eq!(
            admin.change_jobs_by_id(BulkAction::Cancel, &[first, last]).await.unwrap().jobs,
            2
        );
    }
    assert_eq!(sizes(&fixture, "job").await, "8 9");
    let selection = JobSelection { tenant: Some("t0".into()), ..JobSelection::default() };
    let run_at = time::OffsetDateTime::now_utc() + DAY;
    for action in [BulkAction::Move { run_at }, BulkAction::Purge] {
        assert_eq!(admin.preview_jobs(action, &selection, |_| {}).await.unwrap(), 20);
        assert_eq!(admin.act_on_jobs(action, &selection, |_| {}).await.unwrap(), 20);
    }
    let expected = "cancelled 3, completed 7, discarded 3, pending 7, scheduled 10";
    assert_eq!(same_jobs(&admin).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn bulk_actions_and_deletion_reach_every_job_of_a_long_backlog() {
    let fixture = with_backlog(&[batched(300, 1), eager("t", &["a.b"], 1).batch(1000)], 2300).await;
    let admin = fixture.admin().await;
    let selection = JobSelection { subscription: Some("s".into()), ..JobSelection::default() };
    assert_eq!(admin.act_on_jobs(BulkAction::Cancel, &selection, |_| {}).await.unwrap(), 2300);
    admin.delete_subscription("t").await.unwrap();
    let engine = keeper(&fixture).await;
    engine.maintain().await.unwrap();
    fixture.wait_count("select count(*) from postrider.job_discarded", 4600).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_takes_its_jobs_out_of_their_batches() {
    let (fixture, admin) = half_done().await;
    let mut one = Erasure::of_subject("x24");
    one.tenant = Some("t0".into());
    let mut tenant = Erasure::of_tenant("t1");
    tenant.delete = true;
    for (erasure, jobs, cancelled) in [(one, 2, 2), (tenant, 40, 20)] {
        let preview = admin.preview_erasure(&erasure, PATIENCE).await.unwrap().counts;
        let erased = admin.erase(&erasure, PATIENCE).await.unwrap().counts;
        assert_eq!((preview.jobs, erased.jobs, erased.cancelled_jobs), (jobs, jobs, cancelled));
    }
    assert_eq!(same_jobs(&admin).await, "cancelled 1, completed 7, discarded 3, pending 9");
    let named = "select count(*) from postrider.job_history where tenant <> 't0'";
    assert_eq!(fixture.count(named).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backlog_limit_counts_each_event() {
    let fixture = with_backlog(&[batched(10, 1)], 25).await;
    fixture.admin().await.limit_backlog(BacklogScope::Type, "a.b", 20).await.unwrap();
    fixture.sql("select postrider.measure_backlogs('infinity')").await;
    assert_eq!(
        fixture.count("select backlog from postrider.backlog_limit where is_refusing").await,
        25
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn retention_keeps_every_event_of_a_waiting_batch() {
    let fixture = with_backlog(&[batched(10, 1)], 10).await;
    fixture.record_many("a.b", "owed", 3).await;
    let engine = keeper(&fixture).await;
    engine.advance_clock(9 * DAY);
    until_dropped(&fixture, &engine, "event").await;
    fan_out(&fixture).await;
    engine.maintain().await.unwrap();
    engine.shutdown().await;
    assert_eq!(fixture.count("select count(subject) from each_job").await, 13);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replay_knows_which_events_a_batch_had() {
    let fixture = declared(&[]).await;
    let admin = fixture.admin().await;
    let seen = Seen::default();
    fixture.record_many("a.b", "missed", 2).await;
    fan_out(&fixture).await;
    fixture.record_many("a.b", "x", 3).await;
    let handler = seen.then(async |delivery: Delivery| {
        assert_eq!(delivery.replay_id().is_some(), delivery.event.seq <= 2);
    });
    let engine = fixture.engine().subscribe(batched(10, 1), handler).start().await.unwrap();
    fixture.wait_finished().await;
    let mut replay = NewReplay::new("s", Since::Beginning);
    replay.missed_only = true;
    admin.start_replay(&replay).await.unwrap();
    fixture.wait_count("select count(*) from each_job where state = 'completed'", 5).await;
    engine.shutdown().await;
    assert_eq!(seen.subjects("s"), ["missed1", "missed2", "x1", "x2", "x3"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_says_that_it_waits_for_a_locked_batch() {
    let fixture = with_backlog(&[batched(10, 1)], 3).await;
    let admin = fixture.admin().await;
    fixture.sql("begin; select from postrider.job for update").await;
    let mut erasure = Erasure::of_subject("x2");
    let mut waits_for = None;
    for _ in 0..10 {
        let erased = admin.erase(&erasure, Default::default()).await.unwrap();
        erasure.after = erased.next;
        waits_for = erased.waits_for;
    }
    assert_eq!(waits_for.unwrap(), "job 1, which an open transaction holds");
}
