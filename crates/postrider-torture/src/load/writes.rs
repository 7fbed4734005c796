//! Business writes through the producers' proxy, which all loads use.

use postrider_checker::{Micros, now};
use tokio_postgres::Client;

use crate::journal::{SECOND, Span};
use crate::kinds::{Kind, Target};
use crate::postgres::{MAIN, value};
use crate::world::World;
use crate::{Result, pause, postgres};

pub(super) async fn connect(world: &World, database: &str) -> Result<Client> {
    let port = world.process(Target::Producers).proxy.port;
    postgres::connect(&world.postgres.url(database, "app", port, "producers").parse()?).await
}

/// Runs business writes on `client`, which it opens if necessary and closes after a failure.
/// Returns the first value of the last row, or `None` after a failure.
pub(super) async fn write_once(
    world: &World,
    client: &mut Option<Client>,
    sql: &str,
) -> Option<String> {
    write_once_in(world, MAIN, client, sql).await
}

/// Repeats business writes in a database of the fleet until they have committed. They happen only
/// once for each `name`, even if the answer to their commit is lost.
pub(super) async fn write_surely(
    world: &World,
    database: &str,
    client: &mut Option<Client>,
    name: &str,
    statements: &str,
) {
    let sql = format!("select torture.write_once('{name}', $sql${statements}$sql$)");
    while write_once_in(world, database, client, &sql).await.is_none() {
        pause(300).await;
    }
}

/// Does what [`write_once`] does, in any database.
pub(super) async fn write_once_in(
    world: &World,
    database: &str,
    client: &mut Option<Client>,
    sql: &str,
) -> Option<String> {
    let began = now();
    if client.is_none() {
        *client = connect(world, database).await.ok();
    }

    let written = value(client.as_ref()?, sql).await;
    if let Err(error) = &written {
        judge_failure(world, &**error, began);
        *client = None;
    }
    written.ok()
}

/// Returns whether a failover or restore may undo what has committed between `began` and now.
pub(super) fn may_be_undone(world: &World, began: Micros) -> bool {
    world.ledger.is_rewinding.get()
        || world.journal.faults_between(began, now()).iter().any(|fault| fault.kind.rewinds())
}

/// Reports a business write that the server refused, unless a fault of the server explains it.
pub(super) fn judge_failure(
    world: &World,
    error: &(dyn std::error::Error + 'static),
    began: Micros,
) {
    world.journal.log("producers", &crate::describe(error));
    let refusal = error.downcast_ref().and_then(tokio_postgres::Error::as_db_error);
    let Some(refusal) = refusal.filter(|refusal| refusal.severity() == "ERROR") else { return };

    // The queue is filled so fast that it can go from half to full during a transaction.
    let fills =
        |span: &Span| span.fault.kind == Kind::NotifyFull && span.began > began - 5 * SECOND;
    let is_filling = world.journal.spans.borrow().iter().any(fills);
    let faults = world.journal.faults_between(began, now());

    if !is_filling && !faults.iter().any(|fault| fault.kind.changes_server()) {
        let summary = format!("a business write failed: {}", refusal.message());
        world.journal.find("business-write", summary, began, now(), Vec::new());
    }
}
