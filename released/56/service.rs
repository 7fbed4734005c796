//! The warehouse of a shop, as its developers wrote it against Postrider at commit d614fb3.
//!
//! Nobody changes this file. Where it no longer compiles, or tells another story, a change of the
//! library has broken the services of users.
#![allow(
    warnings,
    reason = "later lints, and names that are deprecated by then, are not its fault"
)]

use std::time::Duration;

use postrider::admin::{Admin, JobView};
use postrider::testing::Testing;
use postrider::webhook::{Client, EndpointSettings, Guard, MasterKeys, Signing, Webhooks};
use postrider::{
    Batch, Database, Engine, EngineBuilder, EventType, HandlerError, Job, JobArguments, JobRef,
    JobRequest, Kind, NewEvent, Recorder, Schema, Subscription, Wait,
};
use serde::{Deserialize, Serialize};

type AnyError = Box<dyn std::error::Error + Send + Sync>;

const HOUR: Duration = Duration::from_secs(3600);

#[derive(Serialize, Deserialize)]
struct Fulfil {
    order: i64,
}

impl JobArguments for Fulfil {
    const KIND: &'static str = "order.fulfil";
}

/// Charges an order once, pauses, and ships it when it is packed.
async fn fulfil(database: Database, job: Job<Fulfil>) -> Result<(), HandlerError> {
    let order = job.arguments.order;
    let charge = async {
        println!("charging order {order}");
        Ok(order * 100)
    };
    let cents: i64 = job.steps().run("charge", charge).await?;
    job.steps().report_progress(&cents).await?;
    job.steps().sleep("pause", HOUR).await?;
    let packed = Wait::new("parcel.packed", format!("order:{order}"), 24 * HOUR);
    let Some(packed) = job.steps().wait("packed", packed).await? else {
        return Err(HandlerError::permanent("never packed"));
    };

    let mut client = database.connect().await?;
    let mut transaction = client.transaction().await?;
    let ship = job.steps().run_in("ship", &mut transaction, |transaction| {
        Box::pin(async move { Ok(transaction.execute("select 1", &[]).await?) })
    });
    println!("{} parcel for {}, paid with {cents}", ship.await?, packed.subject);
    Ok(transaction.commit().await?)
}

/// Indexes all pages of a batch but the first.
async fn index(database: Database, batch: Batch) -> Result<(), HandlerError> {
    println!("{} pages in one call", batch.deliveries().len());
    batch.fail(0, HandlerError::permanent("no such page"));
    let mut client = database.connect().await?;
    let mut transaction = client.transaction().await?;
    batch.complete(&mut transaction).await?;
    Ok(transaction.commit().await?)
}

fn shop(database: &Database) -> Result<EngineBuilder, AnyError> {
    let for_orders = database.clone();
    let for_pages = database.clone();
    let search = Subscription::new("search", ["page.*"])?.batch(10);
    Ok(Engine::builder(database.clone())
        .declare(EventType::new("parcel.packed")?.external())
        .declare(EventType::new("page.viewed")?)
        .declare(EventType::new("orders.ended")?)
        .handle(Kind::named(Fulfil::KIND)?, move |job| fulfil(for_orders.clone(), job))
        .subscribe_batch(search, move |batch| index(for_pages.clone(), batch)))
}

/// Tries the handlers as the shop's tests do.
async fn try_out(database: &Database) -> Result<(), AnyError> {
    let testing = Testing::new(database, &Schema::default());
    let recorder = Recorder::default();
    let mut client = database.connect().await?;

    for job in [Fulfil { order: 1 }.job()?, Fulfil { order: 2 }.job()?.delay(HOUR)] {
        recorder.enqueue_request(&mut client, &JobRequest::from(job).group("today")).await?;
    }
    recorder.close_group(&mut client, "today", "orders.ended", "").await?;
    let jobs = testing.enqueued(&mut client).await?;
    println!("{:?}", recorder.cancel_job(&mut client, JobRef::new(jobs[1].id)).await?);
    shop(database)?.run_due().await?;
    let first = JobRef::new(jobs[0].id).kind(Fulfil::KIND);
    let status = recorder.job_status(&mut client, first).await?.ok_or("no job")?;
    println!(
        "{:?} in {:?}, after {:?}",
        status.state,
        status.waits_in,
        status.progress.as_ref().map(|progress| progress.get())
    );

    recorder.record(&mut client, &NewEvent::new("parcel.packed", "order:1")?).await?;
    testing.advance_time(2 * HOUR).await?;
    println!("{} completed", shop(database)?.run_due().await?.completed);
    let group = recorder.group_status(&mut client, "today", "").await?.ok_or("no group")?;
    println!("{:?}: {} completed, {} cancelled", group.state, group.completed, group.cancelled);
    for event in testing.recorded(&mut client).await? {
        println!("{} {}", event.event_type, event.subject);
    }

    testing.clear().await?;
    let mut transaction = client.transaction().await?;
    for page in ["page:1", "page:2", "page:3"] {
        recorder.record(&mut transaction, &NewEvent::new("page.viewed", page)?).await?;
    }
    transaction.commit().await?;
    println!("{} completed", shop(database)?.run_due().await?.completed);
    Ok(())
}

/// Tells a partner of a parcel.
async fn tell_partner(database: &Database) -> Result<(), AnyError> {
    let keys = MasterKeys::parse(&std::env::var("POSTRIDER_MASTER_KEY")?)?;
    let webhooks = Webhooks::new(Some(keys), Client::new(Guard::default().allow("127.0.0.0/8")?));
    let endpoints = Admin::connect(database, &Schema::default()).await?.endpoints(&webhooks);
    let mut partner = EndpointSettings::new(std::env::var("PARTNER")?, ["parcel.*"])?;
    partner.headers.insert("authorization".into(), "Bearer of-the-partner".into());
    let secret = std::env::var("PARTNER_SECRET")?;
    let partner = endpoints.create("", &partner, Signing::Hmac, Some(&secret)).await?.endpoint.id;

    let engine = shop(database)?.webhooks(webhooks).without_maintenance().start().await?;
    let packed = NewEvent::new("parcel.packed", "order:3")?;
    Recorder::default().record(&mut database.connect().await?, &packed).await?;
    while !endpoints.delivery_counts(partner).await?.iter().any(is_delivered) {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    Ok(engine.run_until(async {}).await?)
}

fn is_delivered(count: &postrider::admin::StateCount) -> bool {
    count.state == JobView::Completed && count.jobs.at_least > 0
}

async fn work(database: Database) -> Result<(), AnyError> {
    shop(&database)?.migrate_on_start().declare_only().await?;
    try_out(&database).await?;
    tell_partner(&database).await
}

#[tokio::main]
async fn main() -> Result<(), AnyError> {
    let database = Database::new(&std::env::var("DATABASE_URL")?)?;
    // Like a request's task, so that every future above must be `Send`.
    tokio::time::timeout(Duration::from_secs(240), tokio::spawn(work(database))).await??
}
