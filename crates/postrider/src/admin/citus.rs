//! Installs Postrider on a Citus cluster.

use crate::store::Store;
use crate::{Database, Error, ErrorKind, Fleet, Schema, migrate};

/// Migrates the coordinator and every worker of a Citus cluster, and gives the workers the
/// coordinator's declarations and grants. From then on, the coordinator sends each event and job to
/// the node of its tenant. Repeat this after adding a node, before it gets shards.
///
/// `table` is any table that is distributed by tenant; it is needed only if not all are colocated.
/// Returns the workers' names in [`Fleet::citus`].
///
/// # Errors
/// [`ErrorKind::Configuration`] if this is not a coordinator; [`ErrorKind::Invalid`] if no table
/// suits; or the error of the first worker that failed, after all were tried.
pub async fn install_on_citus(
    coordinator: &Database,
    schema: &Schema,
    table: Option<&str>,
    mut progress: impl FnMut(&str) + Send,
) -> Result<Vec<String>, Error> {
    let store_of = |of: &Database| Store::new(of, schema).unnamed_statements().patient();
    let main = store_of(coordinator);
    if !main.is_coordinator().await? {
        let message = format!("{} is not a Citus coordinator", coordinator.place());
        return Err(Error::new(ErrorKind::Configuration, message)
            .with_hint("connect to the coordinator, or run `postrider migrate` without Citus"));
    }

    let list = Fleet::citus().list(coordinator).await?;
    install(coordinator, &main, &mut progress).await?;
    let grants = main.distribute_calls(table).await?;

    let mut problems = list.problems;
    for node in &list.databases {
        let installing = async {
            let store = store_of(node.database());
            install(node.database(), &store, &mut progress).await?;
            store.route_calls(&grants).await?;
            store.join_fleet(&main).await
        };
        let failed = installing.await.err().map(|error| error.in_database(node.name()));
        progress(&format!("{}: {}", node.name(), failed.as_ref().map_or("ready", |_| "failed")));
        problems.extend(failed);
    }

    if let Some(first) = problems.into_iter().next() {
        return Err(first);
    }

    main.route_calls("").await?;
    Ok(list.databases.iter().map(|node| node.name().to_owned()).collect())
}

async fn install(
    database: &Database,
    store: &Store,
    progress: impl FnMut(&str) + Send,
) -> Result<(), Error> {
    store.forget_copies().await?;
    let mut client = database.connect().await?;
    migrate::apply_telling(&mut client, &store.schema, migrate::PATIENCE, progress).await.map(drop)
}
