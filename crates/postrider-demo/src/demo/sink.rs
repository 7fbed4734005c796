//! The broker for `--sink`, to which the workers also send every shop event.
//!
//! The ids of the received events are copied into a table, duplicates included, so that the verdict
//! can compare rows.

use postrider::admin::Admin;
use postrider::database::MasterKeys;
use postrider::{Error, Subscription};

use super::args::Args;
use super::db::DemoDb;
use super::failure::Failure;
use super::handling::with_quick_retries;
use super::view::View;
use crate::broker::Broker;

/// The subscription name, also hard-coded in `verdict.sql`.
const NAME: &str = "broker";

/// Finds or starts the requested broker.
pub(super) async fn find(args: &Args) -> Result<Option<Broker>, Failure> {
    let Some(kind) = args.sink else { return Ok(None) };
    let found = Broker::find(kind, args.sink_url.as_deref()).await;
    found.map(Some).map_err(|problem| {
        Failure::configuration(problem, "or pass the URL of a running broker with --sink-url")
    })
}

/// Creates the subscription that delivers to the broker.
pub(super) async fn subscribe(
    broker: &Broker,
    args: &Args,
    db: &DemoDb,
    view: &View,
) -> Result<(), Failure> {
    let new = with_quick_retries(Subscription::new(NAME, ["order.*"]).map_err(Error::from)?);
    let new = new.sink(broker.sink.kind, broker.trial.settings());

    let admin = Admin::connect(&db.database("setup"), &db.schema()).await?;
    // The given URL may contain a password.
    let admin = admin.with_master_keys(Some(MasterKeys::parse(db.master_key())?));
    admin.with_sinks([broker.sink.clone()]).create_subscription(&new).await?;

    let name = broker.sink.kind.as_str();
    let where_from = if args.sink_url.is_some() { "your" } else { "a private" };
    view.print(&format!("Every event is also sent to {where_from} {name} broker."));
    Ok(())
}

/// Stores the ids of the events that the broker received.
pub(super) async fn store_received(
    broker: &Broker,
    client: &tokio_postgres::Client,
) -> Result<(), Failure> {
    let arrived = broker.trial.arrived().await;
    let arrived = arrived.map_err(|error| Failure::new(format!("reading the broker: {error}")))?;
    client.execute(include_str!("sql/arrived_insert.sql"), &[&arrived]).await?;
    Ok(())
}
