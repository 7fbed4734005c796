//! The tutorial's Rust shop, compiled into this binary so that no dependency is built twice.

pub(super) fn run() {
    main().unwrap();
}

// From the tutorial:
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use tokio_postgres::{Client, Transaction};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;
type Mail = fn(String);

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    order: i32,
    amount: i32,
}

async fn connect(database: &Database) -> Result<Client> {
    let db = database.connect().await?;
    let create = "create table if not exists public.orders (id serial, amount int)";
    db.batch_execute(create).await?;
    Ok(db)
}

async fn place_order(tx: &mut Transaction<'_>, amount: i32) -> Result<()> {
    let insert = "insert into public.orders (amount) values ($1) returning id";
    let order: i32 = tx.query_one(insert, &[&amount]).await?.get(0);
    OrderPlaced { order, amount }.record(tx, format!("order:{order}")).await?;
    Ok(())
}

async fn send_receipt(placed: Delivery<OrderPlaced>, mail: Mail) {
    mail(format!("receipt for {}: {} EUR", placed.event.subject, placed.data.amount));
}

fn shop(database: &Database, mail: Mail) -> EngineBuilder {
    Engine::builder(database.clone())
        .strict(true)
        .state(mail) // Goes to each handler that has a parameter of this type.
        .event_with::<OrderPlaced>(EventType::external)
        .subscription("receipts", send_receipt)
        .migrate_on_start()
}

#[tokio::main]
async fn main() -> Result<()> {
    let database = Database::new(&std::env::var("DATABASE_URL")?)?;
    let shop = shop(&database, |text| println!("{text}"));
    if std::env::args().any(|argument| argument == "work") {
        shop.start().await?.run_until(stop_signal()).await?;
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
    shop(&database, mail).declare_only().await?;

    let mut db = connect(&database).await?;
    let mut tx = db.transaction().await?;
    place_order(&mut tx, 12).await?;
    tx.commit().await?;
    let mut tx = db.transaction().await?;
    place_order(&mut tx, 99).await?;
    tx.rollback().await?;

    let counts = shop(&database, mail).run_due().await?;
    assert_eq!((counts.completed, counts.failed), (1, 0));
    Ok(())
}
