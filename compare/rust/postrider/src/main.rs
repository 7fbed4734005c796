//! Postrider with a queue limit of 1,000 for each subscriber, and its defaults otherwise. With the
//! argument `events` it records events, and without it enqueues jobs. With `batched` as well, the
//! subscriptions have batches of 500, and the handler is still called for each event. The
//! producer's role may only execute Postrider's functions.

use anyhow::Result;
use postrider::handler::HandlerError;
use postrider::job::NewJob;
use postrider::prelude::*;
use postrider_compare::{
    Connection, FETCH, FETCHES, Order, System, handle, has_argument, serve, spawn_worker,
    subscribers, uses_defaults,
};
use sqlx::PgConnection;

const TYPE: &str = "order.placed";
const KIND: &str = "order.ship";
/// Roles belong to the server, so the second installation finds the role of the first.
const PRODUCER: &str = "
    do $$ begin create role producer; exception when duplicate_object then end $$;
    grant insert on orders, bare to producer;
    grant usage on schema postrider to producer;
    grant execute on function postrider.record, postrider.record_many to producer;
    grant execute on function postrider.enqueue, postrider.enqueue_many to producer";

struct Postrider {
    url: String,
    recorder: Recorder,
    uses_events: bool,
}

impl Postrider {
    fn engine(&self) -> Result<EngineBuilder> {
        let subscribers = subscribers()?;
        let limit = usize::from(FETCHES * FETCH) * subscribers.len();
        let mut engine = Engine::builder(Database::new(&self.url)?);
        if !uses_defaults() {
            engine = engine.queue("default", limit);
        }

        if !self.uses_events {
            let handler = async |job: Job<Order>| handle(&job.arguments);
            return Ok(engine.handle(Kind::named(KIND)?, handler));
        }
        let handler = async |delivery: Delivery| {
            handle(&delivery.event.data()?);
            Ok::<(), HandlerError>(())
        };
        for name in subscribers {
            let mut subscription = Subscription::new(name, [TYPE])?;
            if has_argument("batched") {
                subscription = subscription.batch(FETCH.into());
            }
            engine = engine.subscribe(subscription, handler);
        }
        Ok(engine.declare(EventType::new(TYPE)?))
    }
}

fn event(order: &Order) -> Result<NewEvent> {
    Ok(NewEvent::new(TYPE, format!("order:{}", order.id))?.data(order)?)
}

fn job(order: &Order) -> Result<NewJob> {
    Ok(NewJob::new(KIND)?.arguments(order)?)
}

impl System for Postrider {
    type Connection = PgConnection;

    const ROLE: Option<&str> = Some("producer");

    async fn install(url: &str) -> Result<()> {
        Self::open(url).await?.engine()?.migrate_on_start().start().await?.shutdown().await;
        PgConnection::open(url).await?.run(PRODUCER).await
    }

    async fn open(url: &str) -> Result<Self> {
        let uses_events = has_argument("events");
        Ok(Self { url: url.to_owned(), recorder: Recorder::default(), uses_events })
    }

    async fn send(&self, connection: &mut PgConnection, order: Order) -> Result<()> {
        if self.uses_events {
            self.recorder.record(connection, &event(&order)?).await?;
        } else {
            self.recorder.enqueue(connection, &job(&order)?).await?;
        }
        Ok(())
    }

    async fn send_batch(&self, connection: &mut PgConnection, orders: Vec<Order>) -> Result<()> {
        if self.uses_events {
            let events = orders.iter().map(event).collect::<Result<Vec<_>>>()?;
            self.recorder.record_many(connection, &events).await?;
        } else {
            let jobs = orders.iter().map(job).collect::<Result<Vec<_>>>()?;
            self.recorder.enqueue_many(connection, &jobs).await?;
        }
        Ok(())
    }

    async fn work(&self) -> Result<()> {
        let engine = self.engine()?.start().await?;
        spawn_worker(async { Ok(engine.run_until(std::future::pending()).await?) });
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    serve::<Postrider>().await
}
