//! The engine's transaction around a handler or a SQL function sends its commit without waiting for
//! the completion, and still commits nothing without it.

use std::sync::Arc;

use postrider::{
    Delivery, Engine, EngineBuilder, HandlerError, Settings, SinkKind, SinkType, Subscription,
};
use postrider_core::cloudevents::{Envelope, Format};
use postrider_core::{Answers, BoxFuture, Outgoing, Sink, SqlFunction};
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::leases::{STATES, steal};
use crate::statement_log::StatementLog;

const LEDGER: &str = "
    create table public.ledger (event jsonb);
    create function public.book(event jsonb) returns void
      language plpgsql as 'begin insert into public.ledger values (event); end'";

/// A sink that the engine serves by calling `book`.
struct Booking(SqlFunction);

impl Sink for Booking {
    fn deliver<'a>(&'a self, _: &'a [Outgoing], _: &'a Answers) -> BoxFuture<'a, ()> {
        unreachable!("the engine calls the function itself")
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async { Ok("is there".to_owned()) })
    }

    fn function(&self) -> Option<&SqlFunction> {
        Some(&self.0)
    }
}

fn subscription() -> Subscription {
    Subscription::new("s", ["a.b"]).unwrap()
}

/// Takes the job away while its completion waits, and the commit is sent already.
async fn assert_rolls_back(mut fixture: Fixture, log: &StatementLog, engine: EngineBuilder) {
    let blocker = fixture.db.client().await;
    blocker.batch_execute("begin; lock table public.ledger").await.unwrap();
    let engine = engine.declare(event_type("a.b").external()).start().await.unwrap();
    fixture.record("a.b", "x").await;
    let booking =
        "select count(*) from pg_locks where relation = 'ledger'::regclass and not granted
        and database = (select oid from pg_database where datname = current_database())";
    fixture.wait_count(booking, 1).await;

    fixture.sql("begin").await;
    steal(&fixture).await;
    blocker.batch_execute("commit").await.unwrap();

    let mut sent = Vec::new();
    wait_until("the commit follows the completion", PATIENCE, async || {
        sent.extend(log.take());
        let is_sent =
            sent.windows(2).any(|two| two[0].contains(".complete(") && two[1] == "commit");
        is_sent.then_some(()).ok_or(format!("{sent:?}"))
    })
    .await;
    fixture.sql("commit").await;
    engine.shutdown().await;

    assert_eq!(fixture.count("select count(*) from ledger").await, 0);
    assert_eq!(fixture.texts(STATES).await, ["running 2"]);
    let counted = "select coalesce(sum(completed), 0)::bigint from postrider.subscription_sample";
    assert_eq!(fixture.count(counted).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_that_has_lost_its_job_commits_nothing() {
    let fixture = Fixture::new().await;
    fixture.sql(LEDGER).await;
    let log = StatementLog::new(&fixture);

    let engine = Engine::builder(log.database.clone()).queue("default", 1);
    let engine = engine.subscribe_in_transaction(subscription(), |_: Delivery, transaction| {
        Box::pin(async move {
            transaction.batch_execute("select public.book('{}')").await?;
            Ok(None)
        })
    });
    assert_rolls_back(fixture, &log, engine).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_function_that_has_lost_its_job_commits_nothing() {
    let fixture = Fixture::new().await;
    fixture.sql(LEDGER).await;
    let log = StatementLog::new(&fixture);

    let sink = SinkType::new(SinkKind::Sql, "Books events.", Vec::new(), 1, |_| {
        let envelope = Envelope::new(Format::Structured, "/test")?;
        Ok(Arc::new(Booking(SqlFunction { name: "public.book".into(), envelope })))
    });
    let admin = fixture.admin().await.with_sinks([sink.clone()]);
    let subscription = subscription().sink(SinkKind::Sql, Settings::default());
    admin.declare_subscriptions(&[subscription]).await.unwrap();

    assert_rolls_back(fixture, &log, Engine::builder(log.database.clone()).sink(sink)).await;
}
