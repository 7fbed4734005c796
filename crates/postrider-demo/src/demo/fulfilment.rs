//! A process with steps: reserve an order's goods, wait for its payment, and pack or release them.
//!
//! Each step commits with its row in `stock_move`, so a kill neither loses nor repeats one.

use std::sync::Arc;
use std::time::Duration;

use postrider::prelude::*;
use tokio::sync::Mutex;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Transaction};
use uuid::Uuid;

use super::handling::{AnyError, with_quick_retries};
use super::orders::{OrderPaid, OrderPlaced};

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
pub(super) fn subscribe(builder: EngineBuilder, database: Database) -> EngineBuilder {
    let options = |it| with_quick_retries(it).queue("fulfilment").filter(EVERY_TENTH);
    builder
        .state(Arc::new(Warehouse { database, idle: Mutex::default() }))
        .queue("fulfilment", LIMIT)
        .subscription_with("fulfilment", options, fulfil)
}

async fn fulfil(placed: Delivery<OrderPlaced>, warehouse: Arc<Warehouse>) -> Result<(), AnyError> {
    warehouse.step(&placed, "reserve", None).await?;

    let payment = Wait::of::<OrderPaid>(&placed.event.subject, PAYMENT_TIMEOUT);
    match placed.workflow().wait("payment", payment).await? {
        Some(paid) => warehouse.step(&placed, "pack", Some(paid.event.id)).await,
        None => warehouse.step(&placed, "release", None).await,
    }
}

impl Warehouse {
    async fn step(
        &self,
        placed: &Delivery<OrderPlaced>,
        name: &str,
        payment: Option<Uuid>,
    ) -> Result<(), AnyError> {
        let idle = self.idle.lock().await.pop();
        let mut client = match idle {
            Some(client) => client,
            None => self.database.connect().await?,
        };

        let order = placed.data.order_id;
        let steps = placed.workflow();
        let mut tx = client.transaction().await?;
        steps.run_in(name, &mut tx, async |tx| log(tx, order, name, payment).await).await?;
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
) -> Result<(), tokio_postgres::Error> {
    let sql = include_str!("sql/stock_insert.sql");
    transaction
        .execute_typed(sql, &[(&order, Type::INT8), (&step, Type::TEXT), (&payment, Type::UUID)])
        .await?;
    Ok(())
}
