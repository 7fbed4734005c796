//! A travel agency, as its developers wrote it against Postrider at commit 1f56055.
//!
//! Nobody changes this file. Where it no longer compiles, or tells another story, a change of the
//! library has broken the services of users.
#![allow(
    warnings,
    reason = "later lints, and names that are deprecated by then, are not its fault"
)]

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use postrider::admin::Admin;
use postrider::testing::Testing;
use postrider::webhook::{Client, EndpointSettings, Guard, MasterKeys, Signing, Webhooks};
use postrider::{
    Database, DatabaseLogin, Delivery, Engine, EngineBuilder, EventType, FailedAttempt,
    HandlerError, Job, JobArguments, JobRef, JobRequest, Kind, NewEvent, PasswordSource, Recorder,
    Schema, StepOptions, Subscription, Wait,
};
use serde::{Deserialize, Serialize};

type AnyError = Box<dyn std::error::Error + Send + Sync>;

const WEEK: Duration = Duration::from_secs(7 * 86_400);

static PAID: AtomicI64 = AtomicI64::new(0);
static KEYS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
static FAILED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

#[derive(Serialize, Deserialize)]
struct Trip {
    legs: Vec<i64>,
}

impl JobArguments for Trip {
    const KIND: &'static str = "trip.book";
}

#[derive(Serialize, Deserialize)]
struct Leg {
    number: i64,
}

impl JobArguments for Leg {
    const KIND: &'static str = "trip.leg";
}

async fn reserve(job: Job<Leg>) -> Result<(), HandlerError> {
    match job.arguments.number {
        0 => Err(HandlerError::permanent("no such leg")),
        _ => Ok(()),
    }
}

/// Does without a hotel, reserves the legs, and waits for a visa and for the money.
async fn book(job: Job<Trip>) -> Result<(), HandlerError> {
    let steps = job.steps();
    let keys = [job.idempotency_key(), steps.idempotency_key("hotel")];
    KEYS.lock().unwrap().extend(keys.map(|key| key.to_string()));

    let options = StepOptions::new().max_attempts(1).timeout(Duration::from_secs(300));
    let hotel = async { Err::<String, _>(HandlerError::permanent("no room")) };
    let room = match steps.run_with("hotel", options, hotel).await? {
        Ok(room) => room,
        Err(failed) => format!("a hostel after {} attempt of {}", failed.attempts, failed.step),
    };

    let legs = job.arguments.legs.iter().map(|&number| Leg { number }.job());
    let legs = legs.collect::<Result<Vec<_>, _>>()?;
    let mut legs = steps.map::<()>("legs", legs).await?;
    let mut reserved = Vec::new();
    while let Some(leg) = legs.next().await? {
        reserved.push(leg.is_ok());
    }
    let back = steps.call_detached::<()>("back", Leg { number: 4 }.job()?).await?.is_ok();

    let visa = Wait::any_of(["visa.*", "payment.made"], "trip", WEEK);
    let visa = steps.wait("visa", visa.filter("$.type like_regex \"granted\"").or_without_tenant());
    let visa = visa.await?.map(|event| event.subject);
    let check = async { Ok(Some(PAID.load(Ordering::SeqCst)).filter(|amount| *amount > 0)) };
    let amount = steps.wait_until("paid", Wait::new("payment.made", "trip", WEEK), check).await?;

    println!("{:?}: {room}", job.headers().get("locale"));
    println!("{reserved:?}, {} failed, {back}, {visa:?}, {amount:?}", legs.failed());
    Ok(())
}

async fn enter(database: Database, delivery: Delivery) -> Result<(), HandlerError> {
    let mut client = database.connect().await?;
    let mut transaction = client.transaction().await?;
    delivery.complete(&mut transaction).await?;
    Ok(transaction.commit().await?)
}

fn note_failure(failed: &FailedAttempt) {
    if &*failed.subscription == Leg::KIND {
        FAILED.lock().unwrap().insert(format!("{} in attempt {}", failed.error, failed.attempt));
    }
}

fn agency(database: &Database) -> Result<EngineBuilder, AnyError> {
    let for_ledger = database.clone();
    let ledger = Subscription::new("ledger", ["payment.*"])?;
    Ok(Engine::builder(database.clone())
        .declare(EventType::new("room.booked")?.external())
        .declare(EventType::new("visa.granted")?)
        .declare(EventType::new("payment.made")?)
        .handle(Kind::named(Trip::KIND)?, book)
        .handle(Kind::named(Leg::KIND)?, reserve)
        .subscribe(ledger, move |delivery| enter(for_ledger.clone(), delivery))
        .completes_in_transaction()
        .on_failure(note_failure))
}

async fn travel(database: &Database) -> Result<(), AnyError> {
    let recorder = Recorder::default();
    let mut client = database.connect().await?;
    let trip = JobRequest::from(Trip { legs: vec![1, 0, 2] }.job()?).header("locale", "de")?;
    recorder.enqueue_request(&mut client, &trip).await?;
    let trip = Testing::new(database, &Schema::default()).enqueued(&mut client).await?[0].id;

    for event in [None, Some("visa.granted"), Some("payment.made")] {
        if event == Some("payment.made") {
            PAID.store(430, Ordering::SeqCst);
        }
        if let Some(event) = event {
            recorder.record(&mut client, &NewEvent::new(event, "trip")?).await?;
        }
        agency(database)?.run_due().await?;
        let status = recorder.job_status(&mut client, JobRef::new(trip)).await?.ok_or("no job")?;
        println!("{:?} in {:?}", status.state, status.waits_in);
    }
    println!("{} keys, {:?}", KEYS.lock().unwrap().len(), FAILED.lock().unwrap());

    let dropped = JobRequest::from(Leg { number: 5 }.job()?).group("dropped");
    recorder.enqueue_request(&mut client, &dropped).await?;
    println!("{:?}", recorder.cancel_group(&mut client, "dropped", "").await?);
    Ok(())
}

/// Tells a partner of a room, in a single run.
async fn tell_partner(database: &Database) -> Result<(), AnyError> {
    let keys = MasterKeys::parse(&std::env::var("POSTRIDER_MASTER_KEY")?)?;
    let webhooks = Webhooks::new(Some(keys), Client::new(Guard::default().allow("127.0.0.0/8")?));
    let endpoints = Admin::connect(database, &Schema::default()).await?.endpoints(&webhooks);
    let mut partner = EndpointSettings::new(std::env::var("PARTNER")?, ["room.*"])?;
    partner.headers.insert("authorization".into(), "Bearer of-the-partner".into());
    let secret = std::env::var("PARTNER_SECRET")?;
    endpoints.create("", &partner, Signing::Hmac, Some(&secret)).await?;

    let booked = NewEvent::new("room.booked", "room:1")?;
    Recorder::default().record(&mut database.connect().await?, &booked).await?;
    let engine = agency(database)?.webhooks(webhooks);
    let report = engine.run_once(Duration::from_secs(200), std::future::pending()).await?;
    println!("{}: {} fanned out, {} failed", report.is_finished, report.fanned_out, report.failed);
    Ok(())
}

async fn work(database: Database) -> Result<(), AnyError> {
    agency(&database)?.migrate_on_start().declare_only().await?;
    travel(&database).await?;
    tell_partner(&database).await
}

#[tokio::main]
async fn main() -> Result<(), AnyError> {
    let token =
        |login: DatabaseLogin| async move { Ok::<_, String>(format!("for {}", login.user)) };
    let database = Database::new(&std::env::var("DATABASE_URL")?)?;
    let database = database.password_source(PasswordSource::callback(token));
    // Like a request's task, so that every future above must be `Send`.
    tokio::time::timeout(Duration::from_secs(240), tokio::spawn(work(database))).await??
}
