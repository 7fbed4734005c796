//! The least SQL that has leases, a history and a wake-up for each job. It has no retries and no
//! recovery, and shows what the server itself can do.

use anyhow::Result;
use postrider_compare::{
    Connection, FETCH, Order, System, fetch_loops, handle, serve, spawn_worker,
};
use sqlx::PgConnection;
use sqlx::postgres::PgListener;

const SCHEMA: &str = "
    create table job (
      id bigint generated always as identity primary key, payload jsonb not null,
      leased_until timestamptz);
    create index on job (id) where leased_until is null;
    create table job_history (id bigint primary key, finished_at timestamptz not null)";

const SEND: &str = "
    with added as (insert into job (payload) values ($1::text::jsonb))
    select pg_notify('job', '')";

const SEND_BATCH: &str = "
    with added as (insert into job (payload) select jsonb_array_elements($1::text::jsonb))
    select pg_notify('job', '')";

const CLAIM: &str = "
    update job set leased_until = now() + interval '30 seconds'
    where ctid = any(array(
      select ctid from job where leased_until is null order by id limit $1
      for no key update skip locked))
    returning id, payload::text";

const SETTLE: &str = "
    with done as (delete from job where id = any($1) returning id)
    insert into job_history select id, now() from done";

struct Sql(String);

async fn consume(mut connection: PgConnection, mut listener: PgListener) -> Result<()> {
    loop {
        let claim = sqlx::query_as(CLAIM).bind(i32::from(FETCH));
        let jobs: Vec<(i64, String)> = claim.fetch_all(&mut connection).await?;
        if jobs.is_empty() {
            listener.recv().await?;
            continue;
        }
        for (_, payload) in &jobs {
            handle(&serde_json::from_str(payload)?);
        }
        let ids: Vec<i64> = jobs.iter().map(|(id, _)| *id).collect();
        sqlx::query(SETTLE).bind(ids).execute(&mut connection).await?;
    }
}

impl System for Sql {
    type Connection = PgConnection;

    async fn install(url: &str) -> Result<()> {
        PgConnection::open(url).await?.run(SCHEMA).await
    }

    async fn open(url: &str) -> Result<Self> {
        Ok(Self(url.to_owned()))
    }

    async fn send(&self, connection: &mut PgConnection, order: Order) -> Result<()> {
        connection.insert(SEND, &serde_json::to_string(&order)?).await
    }

    async fn send_batch(&self, connection: &mut PgConnection, orders: Vec<Order>) -> Result<()> {
        connection.insert(SEND_BATCH, &serde_json::to_string(&orders)?).await
    }

    async fn work(&self) -> Result<()> {
        for _ in 0..fetch_loops() {
            let mut listener = PgListener::connect(&self.0).await?;
            listener.listen("job").await?;
            spawn_worker(consume(PgConnection::open(&self.0).await?, listener));
        }
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    serve::<Sql>().await
}
