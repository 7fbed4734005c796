//! The back office of a shop, as its developers wrote it against Postrider at commit e340c21.
//!
//! Nobody changes this file. Where it no longer compiles, or tells another story, a change of the
//! library has broken the services of users.
#![allow(
    warnings,
    reason = "later lints, and names that are deprecated by then, are not its fault"
)]

use std::time::Duration;

use postrider::admin::{
    Admin, AdoptionOutcome, BacklogScope, BacklogState, Erasure, EventRef, NewReplay, Outbox,
    PullRequest, ReplayAction, ReplayChanged, Since,
};
use postrider::webhook::{Client, EndpointSettings, Guard, MasterKeys, Signing, Webhooks};
use postrider::{
    Database, Delivery, Engine, ErrorKind, EventType, Glob, Handle, HandlerError, Inbox,
    JobArguments, Kind, NewEvent, Received, Recorder, Schema, SinkKind, Subscription, TypedEvent,
    Uuid, migrate,
};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

type AnyError = Box<dyn std::error::Error + Send + Sync>;

const PATIENCE: Duration = Duration::from_secs(60);

#[derive(Serialize, Deserialize)]
struct OrderPlaced {
    customer: i64,
}

impl TypedEvent for OrderPlaced {
    const TYPE: &'static str = "order.placed";
}

#[derive(Serialize, Deserialize)]
struct SendReceipt {
    order: i64,
}

impl JobArguments for SendReceipt {
    const KIND: &'static str = "mail.receipt";
}

/// Books an order once, and once more for each replay.
async fn book(
    database: Database,
    delivery: Delivery,
    booked: UnboundedSender<String>,
) -> Result<(), HandlerError> {
    let mut client = database.connect().await?;
    let received = Received::from(&delivery.event).replay_id(delivery.replay_id());
    let mut transaction = client.transaction().await?;
    let is_new = Inbox::new("ledger")?.first_time(&mut transaction, received).await?;
    transaction.commit().await?;
    booked.send(format!("{} is booked: {is_new}", delivery.event.subject))?;
    Ok(())
}

struct Shop {
    database: Database,
    admin: Admin,
    engine: Handle,
    booked: UnboundedReceiver<String>,
}

impl Shop {
    /// Starts a ledger that also gets the orders from before its time.
    async fn open(database: Database, admin: Admin, webhooks: Webhooks) -> Result<Self, AnyError> {
        let (sender, booked) = unbounded_channel();
        let for_ledger = database.clone();
        let ledger = Subscription::new("ledger", ["order.*"])?;
        let engine = Engine::builder(database.clone())
            .subscribe(ledger, move |delivery| book(for_ledger.clone(), delivery, sender.clone()))
            .backfill(Since::Beginning)
            .webhooks(webhooks)
            .start()
            .await?;
        Ok(Self { database, admin, engine, booked })
    }

    async fn await_booking(&mut self) -> Result<(), AnyError> {
        let booking = tokio::time::timeout(PATIENCE, self.booked.recv()).await?;
        println!("{}", booking.ok_or("the ledger has ended")?);
        Ok(())
    }

    async fn replay(&mut self, order: Uuid) -> Result<(), AnyError> {
        self.engine.await_handled(order, "ledger", PATIENCE).await?;
        let mut replay = NewReplay::new("ledger", Since::Event(EventRef::Id(order)));
        replay.rate = Some(100);
        println!("{} to replay", self.admin.preview_replay(&replay, PATIENCE).await?.events);
        let id = self.admin.start_replay(&replay).await?.id;
        self.await_booking().await?;
        while !self.admin.replay(id).await?.state.is_final() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        match self.admin.change_replay(id, ReplayAction::Cancel).await? {
            ReplayChanged::Done(_) => println!("the replay is cancelled"),
            ReplayChanged::AlreadyFinished(replay) => println!("it has sent {}", replay.done),
        }
        Ok(())
    }

    async fn adopt_outbox(&mut self) -> Result<(), AnyError> {
        let table = "create table public.outbox (id int primary key, payload jsonb);
            insert into public.outbox values (2, '{\"customer\": 8}')";
        self.database.connect().await?.batch_execute(table).await?;
        let mut outbox = Outbox::new("outbox");
        outbox.event_type = Some("order.placed".into());
        outbox.subject = Some("order:{id}".into());
        outbox.unsent = Some("true".into());
        println!("{} unsent", self.admin.adoption_plan(&outbox).await?.unsent);
        let adoption = self.admin.adopt(&outbox).await?;
        println!("{}, after {} taken over", adoption.state.as_str(), adoption.taken_over);
        self.await_booking().await?;
        let undone = self.admin.undo_adoption("outbox", false).await?;
        println!("the adoption is undone: {}", matches!(undone, AdoptionOutcome::Done));
        Ok(())
    }

    /// Takes a job as a worker in another language would.
    async fn pull_a_job(&self) -> Result<(), AnyError> {
        let kind = Kind::<SendReceipt>::named(SendReceipt::KIND)?.for_pull();
        self.admin.declare_subscriptions(&[kind.into_subscription()]).await?;
        let mut client = self.database.connect().await?;
        Recorder::default().enqueue(&mut client, &SendReceipt { order: 1 }.job()?).await?;
        let request = PullRequest { wait: Duration::from_secs(50), ..PullRequest::default() };
        let job = self.admin.pull_jobs(SendReceipt::KIND, &request).await?.remove(0);
        println!("{:?}", self.admin.snooze(&[job.receipt], Duration::from_millis(1)).await?);
        let job = self.admin.pull_jobs(SendReceipt::KIND, &request).await?.remove(0);
        let receipt: SendReceipt = serde_json::from_str(job.arguments.get())?;
        println!("{} for order {}, attempt {}", job.kind, receipt.order, job.attempt);
        println!("{:?}", self.admin.acknowledge(&[job.receipt]).await?);
        Ok(())
    }

    async fn forget_customer(&self) -> Result<(), AnyError> {
        let mut erasure = Erasure::of_subject("customer:8");
        erasure.payload = Some(Erasure::parse_payload(r#"{"customer": 8}"#)?);
        erasure.reference = Some("T-42".into());
        let erased = self.admin.erase(&erasure, PATIENCE).await?;
        println!("{} erased, with a receipt: {}", erased.counts.events, erased.receipt.is_some());
        let left = self.admin.preview_erasure(&erasure, PATIENCE).await?;
        println!("nothing is left: {}", left.counts.is_nothing());
        Ok(())
    }
}

/// Records an order before any engine runs, so that it fills the backlog.
async fn sell(database: Database, admin: Admin) -> Result<Uuid, AnyError> {
    let mut client = database.connect().await?;
    let (recorder, order) = (Recorder::default(), OrderPlaced { customer: 7 });
    let id = recorder.record_typed(&mut client, "order:1", &order).await?;
    let limit = admin.limit_backlog(BacklogScope::Type, OrderPlaced::TYPE, 1).await?;
    println!("the limit refuses: {}", limit.state == BacklogState::Refusing);
    let refused = recorder.record(&mut client, &NewEvent::new(OrderPlaced::TYPE, "order:9")?).await;
    println!("it is backpressure: {}", refused.unwrap_err().kind() == ErrorKind::Backpressure);
    admin.remove_backlog_limit(BacklogScope::Type, OrderPlaced::TYPE).await?;
    Ok(id)
}

async fn work(database: Database) -> Result<(), AnyError> {
    let schema = Schema::default();
    let mut client = database.connect().await?;
    println!("it starts at schema {}", migrate::plan(&client, &schema).await?.from_version);
    migrate::apply(&mut client, &schema).await?;
    let admin = Admin::connect(&database, &schema).await?;
    admin.declare_types(&[EventType::new(OrderPlaced::TYPE)?.external()]).await?;
    let days = Duration::from_secs(20 * 24 * 3600);
    println!("{:?}", admin.set_retention(&Glob::parse("order.*")?, days).await?);
    println!("{} rules of retention", admin.retention().await?.rules.len());

    let keys = MasterKeys::parse(&std::env::var("POSTRIDER_MASTER_KEY")?)?;
    let webhooks = Webhooks::new(Some(keys), Client::new(Guard::default().allow("127.0.0.0/8")?));
    let mut partner = EndpointSettings::new(std::env::var("PARTNER")?, ["order.**"])?;
    partner.headers.insert("authorization".into(), "Bearer of-the-partner".into());
    let (endpoints, secret) = (admin.endpoints(&webhooks), std::env::var("PARTNER_SECRET")?);
    let partner = endpoints.create("", &partner, Signing::Hmac, Some(&secret)).await?.endpoint.id;

    let order = sell(database.clone(), admin.clone()).await?;
    let mut shop = Shop::open(database, admin, webhooks).await?;
    shop.await_booking().await?;
    shop.replay(order).await?;
    shop.adopt_outbox().await?;
    shop.pull_a_job().await?;
    shop.forget_customer().await?;
    while !endpoints.delivery_counts(partner).await?.iter().any(is_delivered) {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    println!("a sink of its own: {}", matches!(SinkKind::custom("file")?, SinkKind::Custom(_)));
    shop.engine.run_until(async {}).await?;
    Ok(())
}

fn is_delivered(count: &postrider::admin::StateCount) -> bool {
    count.state == postrider::admin::JobView::Completed && count.jobs.at_least > 0
}

#[tokio::main]
async fn main() -> Result<(), AnyError> {
    let database = Database::new(&std::env::var("DATABASE_URL")?)?.with_application_name("shop");
    // Like a request's task, so that every future above must be `Send`.
    tokio::time::timeout(4 * PATIENCE, tokio::spawn(work(database))).await??
}
