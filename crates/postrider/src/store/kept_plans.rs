//! Keeps the plans of frequent statements behind a pooler in transaction mode.
//!
//! Planning such a statement takes several times as long as running it. Each connection finds out
//! when it opens how to avoid that:
//!
//! 1. If PgBouncer tracks prepared statements, all frequent ones are prepared at once. None is
//!    prepared later: tracking may be off by then, and the statement would stay on a backend under
//!    a name that another process uses for another statement.
//! 2. Otherwise each runs through its function, whose plan the backend keeps. `migrate` installs
//!    these functions, and `postrider-sql/src/frequent.rs` writes them.
//! 3. A statement without its function is sent as text.
//!
//! If the tracking ends or a function is dropped, the statement fails as stale. The pool then
//! replaces its connections, and the new ones choose again.
//!
//! SQL's `PREPARE` would need no function. But `EXECUTE` takes no bound parameters, and it takes
//! its snapshot before it waits for table locks.

use std::collections::{HashMap, HashSet};

use futures_util::future::{join, join_all};
use tokio_postgres::Client;
use tokio_postgres::types::Type;

use crate::connect::Planning;
use crate::sql::{self, QueryTexts, Statement};
use crate::{Database, Error, Schema};

const FUNCTIONS: &str = include_str!("../../sql/session/plan_functions.sql");
const PROBE: &str = include_str!("../../sql/session/probe_prepared.sql");

/// Preparing locks tables. A new connection must neither wait for that, nor cause a deadlock.
const SHORT_LOCK_WAITS: &str = "set local lock_timeout = '100ms'";

/// How one connection keeps the plans of frequent statements.
#[derive(Default)]
pub(crate) struct KeptPlans {
    /// The statements that the pooler tracks, by their names.
    prepared: HashMap<&'static str, tokio_postgres::Statement>,
    /// The functions that the role may call.
    functions: HashSet<String>,
}

/// How the frequent statements of a connection run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PlansKeptBy {
    Pooler,
    Functions,
    /// At least one is planned on every call.
    Nothing,
}

/// How a statement is sent.
pub(super) enum Way {
    Prepared(tokio_postgres::Statement),
    /// As a call of the function with this name. Only within a transaction.
    Function(&'static str),
    Text,
}

impl KeptPlans {
    /// Examines a connection that has no transaction, and leaves no statement of its own on a
    /// backend.
    pub(crate) async fn find(
        database: &Database,
        client: &Client,
        schema: &Schema,
    ) -> Result<Self, Error> {
        let opening = database.settings(client).await?.opening_to_read(Planning::Kept);
        let opening = format!("{opening}; {SHORT_LOCK_WAITS}");

        let (begun, found) =
            join(client.batch_execute(&opening), Self::find_in_transaction(client, schema)).await;
        let ended = client.batch_execute("rollback").await;

        begun?;
        let found = found?;
        ended?;
        Ok(found)
    }

    async fn find_in_transaction(client: &Client, schema: &Schema) -> Result<Self, Error> {
        let names: Vec<&str> = frequent().filter_map(|statement| statement.function).collect();
        let text = schema.render(FUNCTIONS);
        let row = client.query_typed_one(&text, &[(&names, Type::TEXT_ARRAY)]).await?;
        let functions: Vec<String> = row.try_get("functions")?;

        let prepared = match prepare_if_tracked(client, schema, row.try_get("edition")?).await {
            Err(error) if error.as_db_error().is_some() => {
                tracing::debug!(?error, "this connection prepares no statements");
                HashMap::new()
            }
            prepared => prepared?,
        };
        Ok(Self { prepared, functions: functions.into_iter().collect() })
    }

    pub(crate) fn kept_by(&self) -> PlansKeptBy {
        if !self.prepared.is_empty() {
            PlansKeptBy::Pooler
        } else if self.functions.len() == frequent().count() {
            PlansKeptBy::Functions
        } else {
            PlansKeptBy::Nothing
        }
    }

    pub(super) fn way(&self, statement: &Statement) -> Way {
        if let Some(prepared) = self.prepared.get(statement.name) {
            return Way::Prepared(prepared.clone());
        }
        let function = statement.function.filter(|name| self.functions.contains(*name));
        function.map_or(Way::Text, Way::Function)
    }
}

fn frequent() -> impl Iterator<Item = &'static Statement> {
    sql::ALL.iter().filter(|statement| statement.function.is_some())
}

/// Prepares the frequent statements, if the pooler tracks them. Any others are closed while the
/// transaction still occupies their backend.
async fn prepare_if_tracked(
    client: &Client,
    schema: &Schema,
    edition: &str,
) -> Result<HashMap<&'static str, tokio_postgres::Statement>, tokio_postgres::Error> {
    let probe = client.prepare(PROBE).await?;
    let is_tracked = async || client.query_one(&probe, &[]).await?.try_get::<_, bool>("is_tracked");
    if !is_tracked().await? {
        return Ok(HashMap::new());
    }

    // PgBouncer shares a statement among all clients that send its text. If a restore changed the
    // types of its columns, the backends would reject that text for as long as they live.
    let texts = QueryTexts::shared(schema);
    let mut preparing = Vec::new();
    for statement in frequent() {
        let text = format!("-- Edition {edition}.\n{}", texts.of(statement));
        preparing.push(async move {
            let prepared = client.prepare_typed(&text, statement.types).await;
            prepared.map(|prepared| (statement.name, prepared))
        });
    }
    let prepared = join_all(preparing).await.into_iter().collect::<Result<_, _>>()?;

    // The pooler may have been reconfigured meanwhile.
    Ok(if is_tracked().await? { prepared } else { HashMap::new() })
}
