//! The tutorial's Rust shop, compiled into this binary so that no dependency is built twice.

pub(super) fn run() {
    main().unwrap();
}

// From the tutorial:
use postrider::{Database, Delivery, Engine, EngineBuilder, EventType};
use postrider::{HandlerError, NewEvent, Recorder, Subscription};
use serde_json::{Value, json};
use tokio_postgres::{Client, Transaction};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

async fn connect(database: &Database) -> Result<Client> {
    let db = database.connect().await?;
    let create = "create table if not exists public.orders (id serial, amount int)";
    db.batch_execute(create).await?;
    Ok(db)
}

async fn place_order(tx: &mut Transaction<'_>, amount: i32) -> Result<()> {
    let insert = "insert into public.orders (amount) values ($1) returning id";
    let order: i32 = tx.query_one(insert, &[&amount]).await?.get(0);
    let event = NewEvent::new("order.placed", format!("order:{order}"))?
        .data(&json!({ "order": order, "amount": amount }))?;
    Recorder::default().record(tx, &event).await?;
    Ok(())
}

fn shop(database: &Database, mail: fn(String)) -> Result<EngineBuilder> {
    let send_receipt = move |delivery: Delivery| async move {
        let order: Value = delivery.event.data()?;
        mail(format!("receipt for {}: {} EUR", delivery.event.subject, order["amount"]));
        Ok::<_, HandlerError>(())
    };
    Ok(Engine::builder(database.clone())
        .strict(true)
        .declare(EventType::new("order.placed")?.external())
        .subscribe(Subscription::new("receipts", ["order.placed"])?, send_receipt)
        .migrate_on_start())
}

#[tokio::main]
async fn main() -> Result<()> {
    let database = Database::new(&std::env::var("DATABASE_URL")?)?;
    let shop = shop(&database, |text| println!("{text}"))?;
    if std::env::args().any(|argument| argument == "work") {
        let stop = async { drop(tokio::signal::ctrl_c().await) };
        shop.start().await?.run_until(stop).await?;
    } else {
        shop.declare_only().await?; // Stores the type and the subscription.
        let mut db = connect(&database).await?;
        let mut tx = db.transaction().await?;
        place_order(&mut tx, 12).await?;
        tx.commit().await?; // Commits the order and its event together.
    }
    Ok(())
}

#[tokio::test]
async fn only_a_committed_order_gets_a_receipt() -> Result<()> {
    let temporary = postrider_testkit::TestDatabase::create().await;
    let database = Database::new(&temporary.url())?;
    let mail = |text| assert_eq!(text, "receipt for order:1: 12 EUR");
    shop(&database, mail)?.declare_only().await?;

    let mut db = connect(&database).await?;
    let mut tx = db.transaction().await?;
    place_order(&mut tx, 12).await?;
    tx.commit().await?;
    let mut tx = db.transaction().await?;
    place_order(&mut tx, 99).await?;
    tx.rollback().await?;

    let counts = shop(&database, mail)?.run_due().await?;
    assert_eq!((counts.completed, counts.failed), (1, 0));
    Ok(())
}
