//! Events that become deliveries in several processes at once.

use tokio_postgres::Client;

use super::Stage;
use super::receiver::Receiver;
use crate::statement::{Statement, positional};

/// Runs a pass that takes one event and two of its endpoints, on a [`session`].
pub(super) async fn pass(session: &Client) {
    let pass = "execute endpoint_expand(events_max => 1, endpoints_max => 2,
        scan_from => '{-infinity,-infinity,-infinity,-infinity}')";
    session.batch_execute(&positional(pass)).await.unwrap();
}

/// Deliveries that wait. The job that they are made of has no key.
pub(super) const MADE: &str = "select count(*) from postrider.job where key is not null";

/// To how many different endpoints and events they are.
const DIFFERENT: &str = "select count(distinct (event_seq, key)) from postrider.job
    where key is not null";

/// A session that can run passes. One that waits has a fault point between its look at the database
/// and the first job that it takes: it waits there for the advisory lock 42.
pub(super) async fn session(stage: &Stage, waits: bool) -> Client {
    let mut expand = Statement::named("endpoint_expand").clone();
    if waits {
        let moment = "interval '1 microsecond') as at";
        let wait = "where exists (select from (select pg_advisory_xact_lock_shared(42)) waited)";
        expand = expand.patched(moment, &format!("{moment} {wait}"));
    }

    let client = stage.fixture.db.client().await;
    client.batch_execute(&expand.prepare_as(expand.name)).await.unwrap();
    client
}

/// Records an event and fans it out, up to the job that stands for all endpoints.
pub(super) async fn fan_out(stage: &mut Stage) {
    // Without webhooks an engine has nobody who goes on with it.
    let relay = stage.fixture.engine().start().await.unwrap();
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_fanned_out().await;
    relay.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_process_with_a_stale_read_creates_no_duplicate_deliveries() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    for _ in 0..5 {
        stage.endpoint(&receiver).await;
    }
    fan_out(&mut stage).await;
    let first = session(&stage, false).await;
    let late = session(&stage, true).await;
    stage.fixture.sql("select pg_advisory_lock(42)").await;
    let late = tokio::spawn(async move { pass(&late).await });
    let waiting = "select count(*) from pg_locks where locktype = 'advisory' and not granted
        and database = (select oid from pg_database where datname = current_database())";
    stage.fixture.wait_count(waiting, 1).await;
    pass(&first).await;
    stage.fixture.sql("select pg_advisory_unlock(42)").await;
    late.await.unwrap();
    assert_eq!(stage.fixture.count(MADE).await, 2, "those of the first alone");
    for _ in 0..2 {
        pass(&first).await;
    }
    let made = stage.fixture.count(MADE).await;
    let different = stage.fixture.count(DIFFERENT).await;
    assert_eq!((made, different), (5, 5));
    let left = "select (select count(*) from postrider.endpoint_fanout) + count(*)
        from postrider.job where key is null";
    assert_eq!(stage.fixture.count(left).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn with_several_engines_each_of_hundreds_of_endpoints_gets_each_event_once() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    stage.endpoint(&receiver).await;
    // Nobody is called: what is made counts, and stays to be counted.
    stage
        .fixture
        .sql(
            "update postrider.subscription set paused_at = now() where name = 'webhook.delivery';
             insert into postrider.endpoint (tenant, url, description, globs, format, header_names,
                 permanent_statuses, running_max, created_at)
               select '', 'https://example.com/', '', '{**}', 'standard', '{}', '{}', 1, now()
               from generate_series(1, 399);
             insert into postrider.endpoint_glob select '', '**', id from postrider.endpoint
               on conflict do nothing",
        )
        .await;
    let engines = [stage.engine().await, stage.engine().await, stage.engine().await];
    for _ in 0..20 {
        stage.fixture.record("a.b", "x").await;
    }
    let left = "select (select count(*) from postrider.owed) + count(*) from postrider.job
        where key is null";
    stage.fixture.wait_count(left, 0).await;
    for engine in engines {
        engine.shutdown().await;
    }
    let made = stage.fixture.count(MADE).await;
    let different = stage.fixture.count(DIFFERENT).await;
    assert_eq!((made, different), (8_000, 8_000));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_filters_of_endpoints_see_the_members_that_they_name_in_a_large_event() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    for _ in 0..2 {
        stage.endpoint(&receiver).await;
    }
    fan_out(&mut stage).await;
    let enlarge = "
        update postrider.endpoint set filter = format('$.data.n%s == 1', id % 2)::jsonpath;
        update postrider.event set data = jsonb_build_object('n0', 1, 'n1', 2, 'rest',
          array(select md5(n::text) from generate_series(1, 5000) n))";
    stage.fixture.sql(enlarge).await;

    pass(&session(&stage, false).await).await;
    assert_eq!(stage.fixture.count(MADE).await, 1);
    assert_eq!(stage.fixture.count(&format!("{MADE} and key::bigint % 2 = 0")).await, 1);
}
