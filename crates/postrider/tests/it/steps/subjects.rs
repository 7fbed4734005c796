//! A subject's timeline, its optional index, and waits among an event's recipients.

use postrider::admin::{
    Admin, EventOutcome, EventRef, JobFilter, JobSearch, Timeline, TimelineFilter,
};
use postrider::{ErrorKind, Job, NewJob, Schema, Wait, migrate};
use serde_json::{Value, json};

use super::{HOUR, Output, declared, waits_for_x};
use crate::fixture::{Fixture, PATIENCE};

/// Waits for a payment, and then has two children with its own key.
async fn order(job: Job<Value>) -> Output {
    if job.arguments != "order" {
        return Ok(json!(null));
    }

    let steps = job.steps();
    steps.run("reserve", async { Ok(1) }).await?;
    steps.wait("payment", Wait::new("b", "x", HOUR)).await?;
    let parcels = vec![NewJob::new("k").unwrap().key("x"), NewJob::new("k").unwrap().key("x")];
    Ok(json!(steps.map::<Value>("pack", parcels).await?.outputs().await??))
}

fn lines(timeline: &Timeline) -> Vec<String> {
    let entries = timeline.items.iter();
    entries.map(|entry| format!("{} {} {}", entry.kind, entry.name, entry.state)).collect()
}

async fn job_ids(admin: &Admin, search: JobSearch) -> Vec<i64> {
    let page = admin.search_jobs(&JobFilter::default(), &search).await.unwrap();
    page.items.iter().map(|job| job.id).collect()
}

async fn set_index(fixture: &mut Fixture, is_on: bool) {
    let schema = Schema::default();
    migrate::set_subject_index(&mut fixture.client, &schema, is_on, PATIENCE, |_| {})
        .await
        .unwrap();
}

#[tokio::test]
async fn a_timeline_has_events_steps_and_folded_children_in_order_of_time() {
    let fixture = declared().await;
    let admin = fixture.admin().await;
    fixture.after(r#"select enqueue('k', '"order"', key => 'x')"#, order).await;
    fixture.after("select record('b', 'x'), record('b', 'y')", order).await;

    let mut filter = TimelineFilter::new("x");
    let timeline = admin.timeline(&filter).await.unwrap();
    let expected = [
        "job k completed",
        "step reserve completed",
        "event b fanned_out",
        "wait payment received",
        "children pack completed",
    ];
    assert_eq!(lines(&timeline), expected);
    assert_eq!(timeline.items[4].detail.as_deref(), Some("2 children: 2 completed"));
    assert_eq!((timeline.next, timeline.notes.len()), (None, 0));

    filter.tenant = Some("other".to_owned());
    assert!(admin.timeline(&filter).await.unwrap().items.is_empty());
    filter.before = Some("7".to_owned());
    let error = admin.timeline(&filter).await.unwrap_err();
    assert_eq!((error.kind(), error.field()), (ErrorKind::Invalid, Some("before")));

    assert_eq!(job_ids(&admin, JobSearch::default()).await, [3, 2, 1]);
    assert_eq!(job_ids(&admin, JobSearch::default().no_children(true)).await, [1]);
}

#[tokio::test]
async fn a_waiting_job_is_found_by_the_subject_and_named_in_the_trail_of_its_event() {
    let fixture = declared().await;
    let admin = fixture.admin().await;
    fixture.after("select enqueue('k')", waits_for_x).await;
    assert_eq!(job_ids(&admin, JobSearch::default().subject(Some("x".to_owned()))).await, [1]);
    let timeline = admin.timeline(&TimelineFilter::new("x")).await.unwrap();
    assert_eq!(lines(&timeline), ["job k scheduled", "wait w waiting"]);

    fixture.after("select record('b', 'x', '1'), record('b', 'y')", waits_for_x).await;
    let trail = admin.event_trail(EventRef::Seq(1)).await.unwrap().unwrap();
    assert_eq!((trail.outcome, trail.summary.as_str()), (EventOutcome::Completed, "1 wait ended"));
    assert_eq!((trail.waits[0].job_id, trail.waits[0].step.as_str()), (1, "w"));

    let mistyped = admin.event_trail(EventRef::Seq(2)).await.unwrap().unwrap();
    assert_eq!(mistyped.outcome, EventOutcome::NotSent);
}

#[tokio::test]
async fn a_racing_job_names_all_that_it_waits_for_and_its_timeline_then_has_the_winner() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        steps.run("draw", async { Ok(json!({ "winner": "ada" })) }).await?;
        let paid = async { steps.wait("payment", Wait::new("b", "x", 100 * HOUR)).await.map(drop) };
        let late = steps.sleep("grace", 72 * HOUR);
        steps.race("outcome").branch("paid", paid).branch("late", late).await?;
        Ok(json!(null))
    }

    let fixture = declared().await;
    let admin = fixture.admin().await;
    fixture.after("select enqueue('k', key => 'x')", handler).await;
    let sentence = "step grace sleeps, and ends in 3 days; step payment waits for b";
    assert_eq!(admin.waiting(&[1]).await.unwrap()[&1].sentence, sentence);

    let timeline = admin.timeline(&TimelineFilter::new("x")).await.unwrap();
    let job = &timeline.items[0];
    assert_eq!((job.shown_state(), job.state.as_str()), ("waiting", "scheduled"));

    fixture.after("select record('b', 'x')", handler).await;
    let timeline = admin.timeline(&TimelineFilter::new("x")).await.unwrap();
    let races = timeline.items.iter().filter(|entry| entry.winner.is_some());
    let races = Vec::from_iter(races.map(|race| (race.name.as_str(), race.description())));
    assert_eq!(races, [("outcome", Some("race won by paid".to_owned()))]);
}

#[tokio::test]
async fn a_scan_says_how_far_it_went_and_its_pages_have_what_the_index_finds_at_once() {
    let mut fixture = declared().await;
    let admin = fixture.admin().await;
    let events = "select record('a', case when n < 4 or n = 20 then 'x' else 'y' end)
        from generate_series(1, 20) n";
    fixture.sql(events).await;

    let mut filter = TimelineFilter::new("x");
    filter.look_max = 5;
    filter.limit = 2;
    let first = admin.timeline(&filter).await.unwrap();
    assert!(first.looked_back_to.is_some() && !first.is_indexed);
    assert!(first.notes.concat().contains("--index on"), "{:?}", first.notes);

    let mut seqs = Vec::new();
    loop {
        let page = admin.timeline(&filter).await.unwrap();
        seqs.extend(page.items.iter().rev().filter_map(|entry| entry.event_seq));
        filter.before = page.next;
        if filter.before.is_none() {
            break;
        }
    }
    assert_eq!(seqs, [20, 3, 2, 1]);

    set_index(&mut fixture, true).await;
    filter.limit = 4;
    let whole = admin.timeline(&filter).await.unwrap();
    assert_eq!((whole.items.len(), whole.next, whole.is_indexed), (4, None, true));
}

#[tokio::test]
async fn the_index_reaches_new_days_and_copies_and_goes_without_a_trace() {
    let indexed = "select count(*) from pg_indexes
        where tablename ~ '^event_20[89]00101' and indexdef like '%(subject, seq)'";
    let mut fixture = declared().await;
    let interrupted =
        "select make_day('event', 'occurred_at', 'event_20800101_kept', '2080-01-01');
        create index event_of_subject on only event (subject, seq)";
    fixture.sql(interrupted).await;
    let admin = fixture.admin().await;
    assert!(!admin.timeline(&TimelineFilter::new("x")).await.unwrap().is_indexed);

    set_index(&mut fixture, true).await;
    assert!(admin.timeline(&TimelineFilter::new("x")).await.unwrap().is_indexed);
    let days = "select make_partition('event', 'occurred_at', '2090-01-01'),
        make_day('event', 'occurred_at', 'event_20900101_kept', '2090-01-01')";
    fixture.sql(days).await;
    assert_eq!(fixture.count(indexed).await, 3);

    set_index(&mut fixture, false).await;
    let left = "select count(*) from pg_indexes where indexdef ~ '[(]subject, (seq|job_id)[)]'";
    assert_eq!(fixture.count(left).await, 0);
}

#[tokio::test]
async fn a_child_with_the_key_is_listed_if_its_parent_is_not() {
    let fixture = declared().await;
    fixture.after(r#"select enqueue('k', '"order"', key => 'other')"#, order).await;
    fixture.after("select record('b', 'x')", order).await;

    let timeline = fixture.admin().await.timeline(&TimelineFilter::new("x")).await.unwrap();
    let jobs = lines(&timeline).into_iter().filter(|line| line == "job k completed");
    assert_eq!(jobs.count(), 3, "the parent for its wait, and its children for their key");
}
