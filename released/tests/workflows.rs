//! What an application began with schema 69 goes on after the upgrade: children, failed steps,
//! conditions, headers, cancelled groups, styles and large body limits.

use std::time::Duration;

use postrider::testing::Testing;
use postrider::{Engine, HandlerError, Job, JobRequest, Kind, Schema, StepOptions, Wait};
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::receiver::Receiver;
use crate::release::{Restored, since};

/// The first release whose dump has all this.
const FIRST: i32 = 69;

/// How long the jobs in the dump wait.
const PATIENCE: Duration = Duration::from_hours(300 * 24);

/// The work of a step that has finished in the dump.
async fn not_again<T>() -> Result<T, HandlerError> {
    Err(HandlerError::permanent("a finished step ran again"))
}

/// The handler that began the jobs of `trip.leg`.
async fn leg(job: Job<i64>) -> Result<(), HandlerError> {
    let visa = Wait::any_of(["visa.*", "parcel.packed"], "leg:3", PATIENCE);
    job.steps().wait("visa", visa.filter("$.data.days > 7")).await?;
    Ok(())
}

/// The handler that began the jobs of `trip.book`. It reports what its stored steps return.
async fn book(job: Job<Value>) -> Result<(), HandlerError> {
    let steps = job.steps();
    let quote: Box<RawValue> = steps.run("quote", not_again()).await?;
    let hotel = steps.run_with::<()>("hotel", StepOptions::new().max_attempts(1), not_again());
    let hotel = hotel.await?.unwrap_err();
    let key: String = steps.run("hostel", not_again()).await?;

    let mut legs = steps.map::<Value>("legs", Vec::<JobRequest>::new()).await?;
    let mut prices = Vec::new();
    while let Some(price) = legs.next().await? {
        prices.push(price.unwrap_or_else(|_| json!("failed")));
    }

    let paid = Wait::new("payment.made", "trip", PATIENCE);
    steps.wait_until("paid", paid, async { Ok(Some(true)) }).await?;

    let found = json!({
        "quote": quote.get(),
        "hotel": hotel.error.lines().next(),
        "has_same_key": key == job.idempotency_key().to_string(),
        "locale": job.headers().get("locale"),
        "prices": prices,
    });
    steps.report_progress(&found).await
}

/// Returns a job's state, and the step in which it waits.
async fn state(restored: &Restored, id: &str) -> String {
    let state = format!("select concat_ws(' ', state, waits_in) from postrider.job_status({id})");
    restored.texts(&state).await.remove(0)
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn parents_go_on_with_their_stored_failures_children_headers_and_keys() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let first = restored.job_id("trip.book", "[1, 0]").await;
        let second = restored.job_id("trip.book", "[2, 3]").await;

        for (event, expected) in [
            (r#"'visa.granted', 'leg:3', '{"days": 3}'"#, ["pending paid", "pending legs"]),
            (r#"'payment.made', 'trip', '{"amount": 1}'"#, ["completed", "pending legs"]),
            (r#"'visa.granted', 'leg:3', '{"days": 30}'"#, ["completed", "completed"]),
        ] {
            restored.texts(&format!("select postrider.record({event})::text")).await;
            let engine = Engine::builder(restored.database())
                .handle(Kind::named("trip.book").unwrap(), book)
                .handle(Kind::named("trip.leg").unwrap(), leg);
            engine.run_due().await.unwrap();
            let states = [state(&restored, &first).await, state(&restored, &second).await];
            assert_eq!(states, expected, "after {event}");
        }

        for (id, locale, prices) in
            [(first, Some("de"), json!([10, "failed"])), (second, None, json!([20, null]))]
        {
            let found = format!("select progress::text from postrider.job_status({id})");
            let found: Value = restored.texts(&found).await[0].parse().unwrap();
            let expected = json!({
                "quote": r#"{"zone": "a\u0000b", "eur": 10000000000000000.0}"#,
                "hotel": "RuntimeError: no room",
                "has_same_key": true,
                "locale": locale,
                "prices": prices,
            });
            assert_eq!(found, expected);
        }
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn cancelling_a_parent_cancels_its_waiting_child() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let parent = restored.job_id("trip.book", "[2, 3]").await;
        let child = restored.job_id("trip.leg", "3").await;
        assert_eq!(state(&restored, &child).await, "pending visa");

        restored.program().ok(&["jobs", "cancel", &parent]).await;
        assert_eq!(state(&restored, &child).await, "cancelled");
    }
}

/// The handler that began the jobs of `trip.insure`. It reports how often its step has failed.
async fn insure(job: Job<bool>) -> Result<(), HandlerError> {
    let _: i64 = job.steps().run("offer", not_again()).await?;
    if !job.arguments {
        return Err(HandlerError::permanent(format!(
            "refused in {:?}",
            job.headers().get("locale")
        )));
    }

    let sign = async { Err::<(), _>(std::io::Error::other("no room").into()) };
    let failure = job.steps().run_with("sign", StepOptions::new().max_attempts(2), sign).await?;
    job.steps().report_progress(&failure.unwrap_err().attempts).await
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_step_keeps_its_used_attempts_and_a_discarded_job_its_headers_and_its_one_event() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let signing = restored.job_id("trip.insure", "true").await;
        let refused = restored.job_id("trip.insure", "false").await;

        restored.program().ok(&["jobs", "retry", &refused]).await;
        let testing = Testing::new(&restored.database(), &Schema::default());
        testing.advance_time(Duration::from_hours(14 * 24)).await.unwrap();
        let kind = Kind::named("trip.insure").unwrap();
        Engine::builder(restored.database()).handle(kind, insure).run_due().await.unwrap();

        let ends = format!(
            "select concat_ws(' ', state, progress, case when state = 'discarded' then error end)
             from unnest(array[{signing}, {refused}]) id, postrider.job_status(id) order by id"
        );
        let expected = ["completed 2", r#"discarded refused in Some("fr")"#];
        assert_eq!(restored.texts(&ends).await, expected);
        let events = "select count(*)::text from postrider.event where type = 'trip.failed'";
        assert_eq!(restored.texts(events).await, ["1"]);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_cancelled_group_still_refuses_jobs() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let enqueue = ["jobs", "enqueue", "report.build", "--group", "dropped"];
        let refused = restored.program().run(&enqueue).await;
        assert!(refused.code != 0 && refused.err.contains("cancelled"), "{refused:?}");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_endpoint_keeps_its_style_and_the_secret_of_its_old_sender() {
    // The HMAC of `[1]`, with the secret `of-the-old-sender`.
    let signature = "sha256=22bddf31bd139ada76859d2b53f76cb3fb8df7b608375a17376578c397eb6e49";
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let receiver = Receiver::start().await;
        program.ok(&["endpoints", "update", "6", "--url", &receiver.url]).await;
        program.ok(&["record", "room.booked", "1", "--tenant", "styled", "--data", "[1]"]).await;

        let serve = program.serve().await;
        let request = receiver.wait_for(1).await.remove(0);
        assert_eq!(request.body, b"[1]");
        assert_eq!(request.headers["x-hub-signature-256"], signature);
        serve.stop().await;
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_source_keeps_its_large_body_limit() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let shown = restored.program().ok(&["sources", "show", "hub", "--json"]).await.json();
        assert_eq!(shown["body_bytes_max"], 25 << 20);
    }
}
