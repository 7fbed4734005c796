//! Jobs that a fan-out starts in the worker of its own process.

use postrider::Delivery;

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::gate::Gate;
use crate::support::{Seen, eager};

/// Whether job and lease were written by one transaction: the fan-out started the job.
const STARTED: &str = "select count(*) from postrider.job j
    join postrider.lease l on l.token = j.lease_token where j.xmin = l.xmin and j.attempt = 1
      and l.job_ids @> array[j.id] and j.created_at = j.started_at";

/// Makes the fan-out of a single event hang. A lock would not: it gives up on those within 25 ms.
const HANG: &str = "
    create function public.hang() returns trigger language plpgsql as $$
    begin
      perform pg_sleep(600) where current_query() like '%share_routing(%';
      return new;
    end $$;
    create trigger hang before insert on postrider.fanout
    for each row execute function public.hang()";

/// What a fan-out does that starts its one job, without anybody hearing of it.
const SILENT_START: &str = "
    with leased as (
      insert into postrider.lease (session_id, job_ids, claimed_at)
      select (select id from postrider.session where ended_at is null),
        array[nextval('postrider.job_id_seq')], now()
      returning token, job_ids
    ), taken as (
      delete from postrider.owed returning seq, occurred_at
    ), recorded as (
      insert into postrider.fanout
        (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
      select t.seq, t.occurred_at, now(), 1, array[s.id], l.job_ids
      from taken t, leased l, postrider.subscription s
    )
    insert into postrider.job (id, event_seq, event_occurred_at, due_at, created_at, started_at,
      subscription_id, attempt, state, lease_token, origin, priority, tenant)
    select l.job_ids[1], t.seq, t.occurred_at, now(), now(), now(), s.id, 1, 'running', l.token,
      'fanout', 2, ''
    from taken t, leased l, postrider.subscription s";

#[tokio::test(flavor = "multi_thread")]
async fn a_fan_out_starts_jobs_in_a_worker_that_waits_and_they_settle_like_others() {
    let mut fixture = Fixture::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let passes = gate.clone();
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .queue("default", 3)
        .subscribe(
            eager("s", &["a.b"], 3),
            seen.then(move |_: Delivery| {
                let passes = passes.clone();
                async move { passes.pass().await }
            }),
        )
        .start()
        .await
        .unwrap();
    // A worker that has just looked may claim a job as well: the first ones may be claimed.
    let mut rounds = 1;
    loop {
        fixture.record("a.b", &format!("x{rounds}")).await;
        seen.wait_for(rounds).await;
        if fixture.count(STARTED).await == 1 {
            break;
        }
        assert!(rounds < 100, "no fan-out started its job");
        gate.let_pass(1);
        fixture.wait_count("select count(*) from postrider.job", 0).await;
        rounds += 1;
    }
    // One of three places is taken: of three more, two run and one waits until there is room.
    for subject in ["y1", "y2", "y3"] {
        fixture.record("a.b", subject).await;
    }
    seen.wait_for(rounds + 2).await;
    fixture.wait_count("select count(*) from postrider.job where state = 'pending'", 1).await;
    assert_eq!(gate.most(), 3, "never more than the limit of the queue");
    gate.open();
    fixture.wait_finished().await;
    engine.shutdown().await;
    let mut subjects = seen.subjects("s");
    subjects.dedup();
    assert_eq!(subjects.len(), rounds + 3, "{subjects:?}");
    assert!(seen.runs().iter().all(|run| run.attempt == 1));
    fixture.wait_count("select count(*) from postrider.lease", 0).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_paused_subscription_and_one_of_another_process_get_jobs_that_wait() {
    let mut fixture = Fixture::new().await;
    let seen = Seen::default();
    let elsewhere = fixture
        .engine()
        .without_relay()
        .subscribe(eager("elsewhere", &["a.b"], 3), seen.handler())
        .declare(event_type("a.b"))
        .start()
        .await
        .unwrap();
    elsewhere.shutdown().await;
    let engine = fixture
        .engine()
        .subscribe(eager("paused", &["a.b"], 3), seen.handler())
        .start()
        .await
        .unwrap();
    fixture.sql("update postrider.subscription set paused_at = now() where name = 'paused'").await;
    fixture.record("a.b", "x").await;
    fixture.wait_fanned_out().await;
    fixture.wait_count("select count(*) from postrider.job where state = 'pending'", 2).await;
    engine.shutdown().await;
    assert_eq!(seen.runs(), []);
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_of_a_fan_out_whose_answer_was_lost_run_with_no_attempt_used() {
    let mut fixture = Fixture::new().await;
    let seen = Seen::default();
    let engine = fixture
        .engine()
        .poll_interval(std::time::Duration::from_secs(5))
        .declare(event_type("a.b"))
        .subscribe(eager("s", &["a.b"], 3), seen.handler())
        .start()
        .await
        .unwrap();
    fixture.record("a.b", "first").await;
    fixture.wait_finished().await;
    fixture.sql(HANG).await;
    let hanging = "select pid from pg_stat_activity
        where datname = current_database() and wait_event = 'PgSleep'";
    let mut events = 1;
    // Only the fan-out of a single event starts jobs, and it runs only while the relay sleeps.
    let pid: i32 = loop {
        fixture.wait_count(crate::listener::ASLEEP, 1).await;
        fixture.record("a.b", "later").await;
        events += 1;
        let hung =
            postrider_testkit::wait_until("the fan-out ends or hangs", PATIENCE, async || {
                let hung = fixture.client.query_opt(hanging, &[]).await.unwrap();
                (hung.is_some() || seen.runs().len() == events)
                    .then_some(hung)
                    .ok_or("no".to_owned())
            });
        if let Some(row) = hung.await {
            break row.get(0);
        }
        assert!(events < 20, "no fan-out tried to start its job");
    };
    // What the fan-out would have committed is there, and the relay never hears of it. The lock
    // delays the next fan-out and the worker's recovery until then.
    let other = fixture.db.client().await;
    let silently = format!("lock table postrider.job in exclusive mode; {SILENT_START}");
    let (started, ()) = tokio::join!(other.batch_execute(&silently), async {
        let queued = "select count(*) from pg_stat_activity
            where datname = current_database() and wait_event_type = 'Lock' and query like 'lock%'";
        fixture.wait_count(queued, 1).await;
        fixture.sql(&format!("select pg_terminate_backend({pid})")).await;
    });
    started.unwrap();
    seen.wait_for(events).await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert!(seen.runs().iter().all(|run| run.attempt == 1), "{:?}", seen.runs());
    assert_eq!(fixture.count("select count(*) from postrider.lease").await, 0);
}
