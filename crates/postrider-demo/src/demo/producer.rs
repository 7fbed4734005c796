//! A producer writes orders, journal rows and events in one transaction. Some transactions roll
//! back; others stay open while later ones commit.
//!
//! Rolled-back events are logged, and later transactions make up for them until the target count is
//! committed. A database error ends the demo.

use std::sync::Arc;
use std::time::Duration;

use postrider::{NewEvent, Recorder};
use serde_json::json;
use tokio::task::JoinHandle;
use tokio_postgres::{Client, Statement};
use uuid::Uuid;

use super::db::DemoDb;
use super::failure::Failure;
use super::orders::{Order, Plan};
use super::progress::Progress;
use super::rng::Rng;

/// One in this many transactions stays open for a while.
const LATE_EVERY: u64 = 50;
/// How many other transactions a late transaction lets commit first.
const LATE_PASSED_BY: u64 = 20;
/// A late transaction waits no longer than this, however slow the others are.
const LATE_MAX: Duration = Duration::from_secs(3);
/// The polling interval for conditions that have no notification.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The percentage of transactions that roll back.
const ROLLBACK_PERCENT: u64 = 8;
/// Late transactions roll back more often, as they are the likeliest source of phantom events.
const LATE_ROLLBACK_PERCENT: u64 = 25;

/// A shop connection and its prepared statements.
struct Connection {
    client: Client,
    recorder: Recorder,
    order_insert: Statement,
    order_update: Statement,
    journal_insert: Statement,
    abandoned_insert: Statement,
}

/// How a transaction will end.
#[derive(Debug, Clone, Copy)]
struct Ending {
    rolls_back: bool,
    late: bool,
}

impl Connection {
    async fn open(db: &DemoDb) -> Result<Self, Failure> {
        let client = db.database("shop").connect().await?;
        Ok(Self {
            recorder: Recorder::new(&db.schema()),
            order_insert: client.prepare(include_str!("sql/order_insert.sql")).await?,
            order_update: client.prepare(include_str!("sql/order_update.sql")).await?,
            journal_insert: client.prepare(include_str!("sql/journal_insert.sql")).await?,
            abandoned_insert: client.prepare(include_str!("sql/abandoned_insert.sql")).await?,
            client,
        })
    }

    /// Executes a plan in one transaction, then commits or rolls back according to `ending`.
    async fn run(
        &mut self,
        plan: &Plan,
        ending: Ending,
        progress: &Progress,
    ) -> Result<(), Failure> {
        let mut transaction = self.client.transaction().await?;

        let (new, next): (Vec<_>, Vec<_>) =
            plan.steps.iter().partition(|(before, _)| before.is_none());
        if !new.is_empty() {
            let ids: Vec<i64> = new.iter().map(|(_, order)| order.id).collect();
            let amounts: Vec<i64> = new.iter().map(|(_, order)| order.amount_cents).collect();
            transaction.execute(&self.order_insert, &[&ids, &amounts]).await?;
        }
        if !next.is_empty() {
            let ids: Vec<i64> = next.iter().map(|(_, order)| order.id).collect();
            let statuses: Vec<&str> = next.iter().map(|(_, order)| order.status.as_str()).collect();
            let revisions: Vec<i32> = next.iter().map(|(_, order)| order.revision).collect();
            transaction.execute(&self.order_update, &[&ids, &statuses, &revisions]).await?;
        }

        let orders: Vec<&Order> = plan.steps.iter().map(|(_, order)| order).collect();
        let events = orders.iter().map(|order| event(order)).collect::<Result<Vec<_>, _>>()?;
        let event_ids = match &events[..] {
            [event] => vec![self.recorder.record(&mut transaction, event).await?],
            events => self.recorder.record_many(&mut transaction, events).await?,
        };

        let ids: Vec<i64> = orders.iter().map(|order| order.id).collect();
        let revisions: Vec<i32> = orders.iter().map(|order| order.revision).collect();
        let types: Vec<&str> = orders.iter().map(|order| order.status.event_type()).collect();
        let amounts: Vec<i64> = orders.iter().map(|order| order.amount_cents).collect();
        let journal: [&(dyn tokio_postgres::types::ToSql + Sync); 6] =
            [&event_ids, &ids, &revisions, &types, &amounts, &ending.late];
        transaction.execute(&self.journal_insert, &journal).await?;

        if ending.late {
            let_others_pass(progress).await;
        }
        if ending.rolls_back {
            transaction.rollback().await?;
            self.log_abandoned(&event_ids, &ids).await
        } else {
            Ok(transaction.commit().await?)
        }
    }

    async fn log_abandoned(&self, event_ids: &[Uuid], orders: &[i64]) -> Result<(), Failure> {
        self.client.execute(&self.abandoned_insert, &[&event_ids, &orders]).await?;
        Ok(())
    }
}

/// Builds the event for an order's new state.
fn event(order: &Order) -> Result<NewEvent, postrider::Error> {
    let data = json!({
        "order_id": order.id,
        "status": order.status.as_str(),
        "amount_cents": order.amount_cents,
    });
    let event = NewEvent::new(order.status.event_type(), format!("order:{}", order.id))?;
    Ok(event.data(&data)?)
}

/// Waits until enough other transactions have committed.
async fn let_others_pass(progress: &Progress) {
    let until = progress.transactions() + LATE_PASSED_BY;
    let deadline = tokio::time::Instant::now() + LATE_MAX;
    while progress.transactions() < until
        && !progress.is_reserved()
        && tokio::time::Instant::now() < deadline
    {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// A late transaction running on the producer's second connection.
type Late = JoinHandle<Result<(Connection, Vec<Order>), Failure>>;

/// Records events until the target count is committed.
pub(super) async fn run(
    db: Arc<DemoDb>,
    progress: Arc<Progress>,
    mut rng: Rng,
    events_max: u64,
) -> Result<(), Failure> {
    let mut connection = Connection::open(&db).await?;
    let mut spare = Some(Connection::open(&db).await?);
    let mut late: Option<Late> = None;
    let mut open = Vec::new();
    let mut count = 0_u64;

    while !progress.is_complete() {
        if late.as_ref().is_some_and(JoinHandle::is_finished)
            && let Some(task) = late.take()
        {
            let (connection, orders) = joined(task).await?;
            spare = Some(connection);
            open.extend(orders);
        }

        let most = i64::try_from(1 + rng.below(events_max)).unwrap_or(1);
        let (events, begins_at) = progress.reserve(most);
        if events == 0 {
            tokio::time::sleep(POLL_INTERVAL).await;
            continue;
        }

        tokio::time::sleep_until(begins_at).await;
        count += 1;
        let steps = usize::try_from(events).unwrap_or(1);
        let plan = Plan::draw(steps, &mut open, &mut rng, || progress.new_order());

        if count % LATE_EVERY == LATE_EVERY / 2
            && let Some(connection) = spare.take()
        {
            let rolls_back = rng.percent(LATE_ROLLBACK_PERCENT);
            late =
                Some(tokio::spawn(run_late(connection, plan, rolls_back, Arc::clone(&progress))));
            continue;
        }

        let ending = Ending { rolls_back: rng.percent(ROLLBACK_PERCENT), late: false };
        connection.run(&plan, ending, &progress).await?;
        progress.ended(events, !ending.rolls_back);
        open.extend(plan.left_open(!ending.rolls_back));
    }

    if let Some(task) = late {
        joined(task).await?;
    }
    Ok(())
}

async fn run_late(
    mut connection: Connection,
    plan: Plan,
    rolls_back: bool,
    progress: Arc<Progress>,
) -> Result<(Connection, Vec<Order>), Failure> {
    connection.run(&plan, Ending { rolls_back, late: true }, &progress).await?;
    progress.ended(i64::try_from(plan.steps.len()).unwrap_or(0), !rolls_back);
    Ok((connection, plan.left_open(!rolls_back).collect()))
}

async fn joined(task: Late) -> Result<(Connection, Vec<Order>), Failure> {
    match task.await {
        Ok(result) => result,
        Err(error) => Err(Failure::new(format!("a producer panicked: {error}"))),
    }
}
