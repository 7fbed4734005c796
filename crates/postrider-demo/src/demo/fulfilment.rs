//! A process with steps: reserve an order's goods, wait for its payment, and pack or release them.
//!
//! Each step commits with its row in `stock_move`, so a kill neither loses nor repeats one.

use std::sync::Arc;
use std::time::Duration;

use postrider::{Database, Delivery, EngineBuilder, HandlerError, Policy, Subscription, Wait};
use serde_json::Value;
use tokio::sync::Mutex;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Transaction};
use uuid::Uuid;

/// Selects the orders that have a process. `verdict.sql` selects the same.
const EVERY_TENTH: &str = "$.data.order_id % 10 == 1";
/// How long goods stay reserved. The demo cannot end before the last wait does.
const PAYMENT_TIMEOUT: Duration = Duration::from_secs(1);
/// The number of processes that run at once, each with a connection. Waiting ones do not count.
const LIMIT: usize = 3;

/// The connections on which steps run.
struct Warehouse {
    database: Database,
    idle: Mutex<Vec<Client>>,
}

/// Adds the subscriber with its queue.
pub(super) fn subscribe(
    builder: EngineBuilder,
    database: Database,
    policy: Policy,
) -> Result<EngineBuilder, postrider::Error> {
    let warehouse = Arc::new(Warehouse { database, idle: Mutex::default() });
    let subscription = Subscription::new("fulfilment", ["order.placed"])?.filter(EVERY_TENTH);
    let handler = move |delivery| Box::pin(fulfil(Arc::clone(&warehouse), delivery));
    Ok(builder.queue(policy.queue.clone(), LIMIT).subscribe(subscription.policy(policy), handler))
}

async fn fulfil(warehouse: Arc<Warehouse>, placed: Delivery) -> Result<(), HandlerError> {
    warehouse.step(&placed, "reserve", None).await?;
    let payment = Wait::new("order.paid", placed.event.subject.clone(), PAYMENT_TIMEOUT);
    match placed.steps().wait("payment", payment).await? {
        Some(paid) => warehouse.step(&placed, "pack", Some(paid.id)).await,
        None => warehouse.step(&placed, "release", None).await,
    }
}

impl Warehouse {
    async fn step(
        &self,
        placed: &Delivery,
        name: &'static str,
        payment: Option<Uuid>,
    ) -> Result<(), HandlerError> {
        let order = placed.event.data::<Value>()?["order_id"].as_i64().ok_or("no order_id")?;

        let idle = self.idle.lock().await.pop();
        let mut client = match idle {
            Some(client) => client,
            None => self.database.connect().await?,
        };

        let mut tx = client.transaction().await?;
        placed.steps().run_in(name, &mut tx, |tx| Box::pin(log(tx, order, name, payment))).await?;
        tx.commit().await?;
        self.idle.lock().await.push(client);
        Ok(())
    }
}

async fn log(
    transaction: &Transaction<'_>,
    order: i64,
    step: &str,
    payment: Option<Uuid>,
) -> Result<(), HandlerError> {
    let sql = include_str!("sql/stock_insert.sql");
    transaction
        .execute_typed(sql, &[(&order, Type::INT8), (&step, Type::TEXT), (&payment, Type::UUID)])
        .await?;
    Ok(())
}
