//! Database roles: the statements that grant each role the minimum privileges it needs.
//!
//! These are the same privileges that an engine requires at startup and that the doctor checks.

use serde::Serialize;

use crate::store::Store;
use crate::{Database, Error, ErrorKind, Schema, migrate};

/// The purpose of a database role.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DatabaseRole {
    /// Records events and enqueues jobs in its own transactions.
    Producer,
    /// Marks events as processed in its own transactions, with `first_time`.
    Consumer,
    /// Runs an engine with handlers.
    Engine,
    /// Runs `postrider serve` with its panel and API, and commands.
    Operator,
    /// Owns the schema: runs migrations and sets up watches.
    Owner,
}

postrider_core::names!(DatabaseRole {
    Producer = "producer",
    Consumer = "consumer",
    Engine = "engine",
    Operator = "operator",
    Owner = "owner",
});

/// Returns the statements that set up `name` as a role of this kind, creating the role if it does
/// not exist. With `make`, also runs them atomically.
///
/// ```no_run
/// # async fn example() -> Result<(), postrider::Error> {
/// use postrider::admin::{self, DatabaseRole};
/// use postrider::{Database, Schema};
///
/// let owner = Database::new("postgres://owner@localhost/shop")?;
/// let kind = DatabaseRole::Producer;
/// for statement in admin::database_role(&owner, &Schema::default(), kind, "web", false).await? {
///     println!("{statement};");
/// }
/// # Ok(())
/// # }
/// ```
///
/// # Errors
/// [`crate::ErrorKind::Schema`] when the schema is missing, older or newer (except for an owner,
/// who creates it); [`ErrorKind::Invalid`] for an owner when the schema belongs to another role;
/// [`ErrorKind::Configuration`] when the connecting role lacks permission.
pub async fn database_role(
    database: &Database,
    schema: &Schema,
    kind: DatabaseRole,
    name: &str,
    make: bool,
) -> Result<Vec<String>, Error> {
    let client = database.connect_when_free().await?;
    let store = Store::new(database, schema).unnamed_statements();

    if kind != DatabaseRole::Owner {
        migrate::require_current(&client, schema).await?;
    } else if let Some(owner) = store.schema_owner().await?.filter(|owner| owner != name) {
        let message = format!("the schema `{}` belongs to `{owner}`", schema.name());
        return Err(Error::new(ErrorKind::Invalid, message)
            .with_field("name")
            .with_hint("run `postrider migrate` as that role, or choose another schema"));
    }

    let mut statements = store.role_statements(kind.as_str(), name).await?;
    if make && statements.iter().any(|statement| statement.starts_with("set citus.")) {
        // Any node of Citus creates a role on all of them, so two at once would deadlock.
        static TURN: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
        let _turn = TURN.lock().await;
        statements = store.role_statements(kind.as_str(), name).await?;
        store.run_all(&statements).await?;
    } else if make {
        store.run_all(&statements).await?;
    }
    Ok(statements)
}
