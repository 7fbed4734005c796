//! What a handler takes and returns, and the hooks around it.

use postrider::job::{JobState, OutputError};
use postrider::prelude::*;
use postrider::schedule::NewSchedule;
use postrider::{ErrorKind, Schema};
use serde::{Deserialize, Serialize};

use super::{Effects, HOUR, Paid, Quote, Task, slow};
use crate::fixture::{Fixture, PATIENCE};
use crate::warnings::Warnings;

#[derive(Clone)]
struct Tariff(u32);

async fn quote(job: Job<Quote>, tariff: Tariff) -> anyhow::Result<u32> {
    anyhow::ensure!(job.arguments.weight > 0, JobError::permanent("it weighs nothing"));
    Ok(job.arguments.weight * tariff.0)
}

#[tokio::test]
async fn a_job_gets_its_state_and_whoever_enqueued_it_gets_its_output() {
    let mut fixture = Fixture::new().await;
    let engine = fixture.engine().job(quote).state(Tariff(3)).start().await.unwrap();
    let follower = Follower::new(&fixture.database(), &Schema::default());
    let client = &mut fixture.client;

    let priced = Quote { weight: 7 }.request().tenant("acme").enqueue(client).await.unwrap();
    assert_eq!(follower.output(&priced, PATIENCE).await.unwrap(), 21);

    let refused = Quote { weight: 0 }.enqueue(client).await.unwrap();
    let Err(OutputError::Failed { state, error }) = follower.output(&refused, PATIENCE).await
    else {
        panic!("the job must fail");
    };
    assert_eq!((state, error.as_deref()), (JobState::Discarded, Some("it weighs nothing")));

    let later = Quote { weight: 1 }.request().delay(HOUR).enqueue(client).await.unwrap();
    let waited = follower.output(&later, std::time::Duration::ZERO).await;
    assert!(matches!(waited, Err(OutputError::TimedOut)), "{waited:?}");

    // A kept id cannot be read as the output of another kind.
    let mistaken = JobHandle::<Task>::new(priced.id()).tenant("acme");
    let Err(OutputError::Call(error)) = follower.output(&mistaken, PATIENCE).await else {
        panic!("the job must not be found");
    };
    assert_eq!(error.kind(), ErrorKind::NotFound);
    engine.shutdown().await;
}

#[tokio::test]
async fn a_subscription_gets_the_payload_as_its_type_and_retries_one_that_does_not_fit() {
    let mut fixture = Fixture::new().await;
    let effects = Effects::default();
    let book = async |paid: Delivery<Paid>, effects: Effects| {
        effects.note(format!("{} {}", paid.event.subject, paid.data.amount));
    };
    let engine = |fixture: &Fixture| {
        let builder = fixture.engine().event::<Paid>().state(effects.clone());
        builder.subscription_with("ledger", |it| it.backoff(Backoff::list([HOUR]).unwrap()), book)
    };

    engine(&fixture).declare_only().await.unwrap();
    Paid { amount: 12 }.record(&mut fixture.client, "order:1").await.unwrap();
    fixture.record("order.paid", "order:2").await;

    let ends = fixture.run_jobs(engine(&fixture)).await;
    assert_eq!(effects.all(), ["order:1 12"]);
    let unfit = "pending 1 invalid payload of `order.paid`: missing field `amount`";
    assert!(ends.iter().any(|end| end.starts_with(unfit)), "{ends:?}");
}

#[tokio::test]
async fn a_job_without_fields_takes_the_default_arguments() {
    #[derive(Serialize, Deserialize, TypedJob)]
    #[job(kind = "purge")]
    struct Purge;

    let fixture = Fixture::new().await;
    let engine = || {
        let older = fixture.engine().handle(Kind::<()>::named("sweep").unwrap(), async |_| {});
        older.job(async |_: Job<Purge>| {})
    };
    engine().declare_only().await.unwrap();

    fixture.sql("select postrider.enqueue('purge'), postrider.enqueue('sweep')").await;
    assert_eq!(fixture.run_jobs(engine()).await, ["completed 1"; 2]);
}

#[tokio::test]
async fn the_start_refuses_missing_or_doubled_state_and_options_that_rename() {
    let fixture = Fixture::new().await;
    let engine = || fixture.engine().state(Tariff(3));
    let renamed = |_| Kind::named("other").unwrap();

    for (builder, words) in [
        (fixture.engine().job(quote), "Tariff`, but the engine has no such state"),
        (engine().state(Tariff(4)).job(quote), "two states of the type"),
        (engine().job_with(renamed, quote), "have changed its name"),
        (engine().event_with::<Paid>(|_| EventType::new("a").unwrap()), "have changed its name"),
        (engine().job(quote).job(quote), "quote"),
    ] {
        let error = builder.start().await.unwrap_err();
        assert!(error.to_string().contains(words), "{error}");
    }
    assert_eq!(
        fixture.count("select count(*) from postrider.subscription where name = 'quote'").await,
        0
    );
}

#[tokio::test]
async fn a_value_that_would_come_back_changed_is_not_stored() {
    type Unclear = Option<Option<u32>>;

    #[derive(Serialize, Deserialize, TypedJob, TypedEvent)]
    #[job(kind = "patch", output = Unclear)]
    #[event(type = "patched")]
    struct Patch(Unclear);

    let mut fixture = Fixture::new().await;
    let engine = |it: &Fixture| it.engine().event::<Patch>().job(async |_: Job<Patch>| Some(None));
    engine(&fixture).declare_only().await.unwrap();

    let client = &mut fixture.client;
    let as_job = Patch(Some(None)).enqueue(client).await.unwrap_err();
    let as_event = Patch(Some(None)).record(client, "s").await.unwrap_err();
    let as_periodic = Periodic::of(&Patch(Some(None)), "p", "@daily").unwrap_err();
    let as_schedule = NewSchedule::of(&Patch(Some(None)), "k", "@daily").unwrap_err();
    for error in [as_job, as_event, as_periodic.into(), as_schedule.into()] {
        assert_eq!(error.kind(), ErrorKind::Invalid);
        assert!(error.to_string().contains("as another value"), "{error}");
    }

    Patch(None).enqueue(client).await.unwrap();
    let ends = fixture.run_jobs(engine(&fixture)).await;
    let refused = "discarded 1 the handler's output would come back from JSON as another value";
    assert!(ends.len() == 1 && ends[0].starts_with(refused), "{ends:?}");
}

#[tokio::test]
async fn hooks_wrap_every_handler_in_order_and_can_keep_it_from_running() {
    async fn task(job: Job<Task>, effects: Effects) -> Result<String, JobError> {
        effects.note("handler");
        match job.arguments.0.as_str() {
            "fails" => return Err(JobError::permanent("no")),
            "sleeps" => job.workflow().sleep("nap", HOUR).await?,
            _ => {}
        }
        Ok(String::new())
    }

    let mut fixture = Fixture::new().await;
    let engine = |fixture: &Fixture, effects: &Effects| {
        let outer = effects.clone();
        let measure = async move |call: HandlerCall| {
            outer.note(format!("{} {}", call.kind(), call.attempt()));
            let end = call.run().await;
            outer.note(format!("{} {:?}", end.is_completed(), end.error()));
            end
        };
        let guard = async |call: HandlerCall| match call.tenant() {
            Some("barred") => JobError::permanent("barred").into(),
            _ => call.run().await,
        };
        let older = fixture.engine().handle(Kind::<()>::named("older").unwrap(), async |_| {});
        older.around(measure).state(effects.clone()).job(task).around(guard)
    };
    engine(&fixture, &Effects::default()).declare_only().await.unwrap();

    for (argument, tenant, expected) in [
        ("works", "a", &["task 1", "handler", "true None"][..]),
        ("fails", "a", &["task 1", "handler", "false Some(\"no\")"]),
        ("sleeps", "a", &["task 1", "handler", "false None"]),
        ("works", "barred", &["task 1", "false Some(\"barred\")"]),
    ] {
        let request = Task(argument.into()).request().tenant(tenant);
        request.enqueue(&mut fixture.client).await.unwrap();
        let effects = Effects::default();
        fixture.run_jobs(engine(&fixture, &effects)).await;
        assert_eq!(effects.all(), expected);
    }

    fixture.sql("select postrider.enqueue('older')").await;
    let effects = Effects::default();
    fixture.run_jobs(engine(&fixture, &effects)).await;
    assert_eq!(effects.all(), ["older 1", "true None"]);
}

#[tokio::test]
async fn each_failed_attempt_logs_one_line_and_nothing_else_does() {
    async fn task(job: Job<Task>) -> anyhow::Result<String> {
        match job.arguments.0.as_str() {
            "fails" => anyhow::bail!("the carrier is down"),
            "panics" => panic!("on purpose"),
            "snoozes" => return Err(JobError::snooze(HOUR).into()),
            "sleeps" => job.workflow().sleep("nap", HOUR).await?,
            _ => {}
        }
        Ok(String::new())
    }

    let mut fixture = Fixture::new().await;
    let engine = |fixture: &Fixture| fixture.engine().job_with(slow, task);
    let arguments = ["fails", "panics", "snoozes", "sleeps", "works"];
    fixture.enqueue_tasks(engine(&fixture), &arguments).await;

    let warnings = Warnings::collect();
    fixture.run_jobs(engine(&fixture)).await;
    let mut lines = warnings.with("kind=task");
    lines.sort();

    let line = |job, error| {
        format!("WARN an attempt has failed job={job} kind=task attempt=1 error=\"{error}\"")
    };
    assert_eq!(
        lines,
        [line(1, "the carrier is down"), line(2, "the handler panicked: on purpose")]
    );
}
