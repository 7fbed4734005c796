//! The demo's database: two schemas in the user's PostgreSQL or in a private one.
//!
//! Only these two schemas are touched, and only if they carry the demo's marker comment. One demo
//! runs per database at a time. Every connection is named after the run, so that leftover
//! connections can be found and terminated.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use postrider::admin::{Admin, Include, Watch};
use postrider::webhook::MasterKeys;
use postrider::{Database, Error, Schema, migrate};
use postrider_embedded::{PrivateServer, ServerOptions};
use tokio_postgres::Client;

use super::failure::Failure;
use super::orders::{ROW_CHANGED, declared_types};
use super::view::View;

/// Postrider's schema, also hard-coded in the SQL files.
pub(super) const ENGINE_SCHEMA: &str = "postrider_demo";
/// The schema of the shop's own tables.
pub(super) const SHOP_SCHEMA: &str = "postrider_demo_shop";
/// The comment that identifies the demo's schemas. Set by `create.sql`.
const MARK: &str = "Made by `postrider demo`; dropped at its end.";

/// The database of a run.
pub(super) struct DemoDb {
    url: String,
    database: Database,
    /// The `application_name` prefix of this run's connections.
    run: String,
    /// Encrypts the partners' endpoint secrets.
    master_key: String,
    /// Holds the lock that prevents a second demo from starting.
    client: Client,
    /// The private server, until it is stopped.
    server: Mutex<Option<PrivateServer>>,
    keep: bool,
    /// Whether the two schemas are known to belong to the demo.
    is_ours: AtomicBool,
}

impl DemoDb {
    /// Creates the schemas and watches the orders table. Fails if a schema name is taken.
    pub(super) async fn prepare(&self, view: &View) -> Result<(), Failure> {
        self.check(view).await?;
        self.is_ours.store(true, Ordering::Release);

        let mut client = self.database("setup").connect().await?;
        client.batch_execute(include_str!("sql/drop.sql")).await?;
        client.batch_execute(include_str!("sql/create.sql")).await?;
        migrate::apply(&mut client, &self.schema()).await?;
        client.batch_execute(include_str!("sql/shop.sql")).await?;

        let admin = Admin::connect(&self.database("setup"), &self.schema()).await?;
        admin.declare_types(&declared_types().map_err(Error::from)?).await?;
        let orders = Watch::new(format!("{SHOP_SCHEMA}.customer_order"), ROW_CHANGED, "order:{id}");
        let columns = ["status", "amount_cents", "revision"];
        admin.watch(&orders.columns(columns).include(Include::New)).await?;
        Ok(())
    }

    /// Opens the schemas kept by an earlier run.
    pub(super) async fn reopen(url: &str, view: &View) -> Result<Self, Failure> {
        let db = Self::find(Some(url), true, view).await?;
        if db.schemas().await? != [(ENGINE_SCHEMA.into(), true), (SHOP_SCHEMA.into(), true)] {
            let message = "this database has no data from an earlier demo run";
            return Err(Failure::configuration(message, "run: postrider demo --keep"));
        }
        Ok(db)
    }

    /// Finds or starts PostgreSQL.
    pub(super) async fn find(url: Option<&str>, keep: bool, view: &View) -> Result<Self, Failure> {
        let run = format!("postrider-demo-{}", &uuid::Uuid::new_v4().simple().to_string()[..8]);
        let (url, database, server) = match url {
            Some(url) => (url.to_owned(), Database::new(url)?, None),
            None => {
                view.print("No database URL given; looking for PostgreSQL on this machine.");
                let server = PrivateServer::start(ServerOptions::new()).await?;
                let version = server.version();
                let programs = server.bin_dir().display().to_string();
                view.print(&format!(
                    "Started a private PostgreSQL {version} (from {programs}); it will be removed \
                     when the demo ends."
                ));
                (server.url(), Database::without_environment(&server.url())?, Some(server))
            }
        };

        let client =
            database.clone().with_application_name(format!("{run}-control")).connect().await?;
        Ok(Self {
            url,
            database,
            run,
            master_key: MasterKeys::generate().to_string(),
            client,
            server: Mutex::new(server),
            keep,
            is_ours: AtomicBool::new(false),
        })
    }

    /// Checks that no other demo is running and that any existing schemas belong to the demo.
    async fn check(&self, view: &View) -> Result<(), Failure> {
        if !self.client.query_one(include_str!("sql/lock.sql"), &[]).await?.try_get::<_, bool>(0)? {
            let message = "another `postrider demo` is running in this database";
            return Err(Failure::configuration(
                message,
                "wait for it to finish, or use another database",
            ));
        }

        let schemas = self.schemas().await?;
        if let Some((name, _)) = schemas.iter().find(|(_, ours)| !ours) {
            let message = format!(
                "the schema `{name}` exists in this database and was not created by the demo; \
                 nothing was changed"
            );
            let hint = "choose another database with --database-url, or rename that schema";
            return Err(Failure::configuration(message, hint));
        }

        if self.private_url().is_none() {
            let location = self.database.place();
            view.print(&format!(
                "Using the schemas {ENGINE_SCHEMA} and {SHOP_SCHEMA} in the database {location}."
            ));
        }

        if !schemas.is_empty() {
            view.print("Removing the schemas left by an earlier demo run.");
        }
        Ok(())
    }

    /// Returns which of the two schemas exist, sorted, and whether the demo created each.
    async fn schemas(&self) -> Result<Vec<(String, bool)>, Failure> {
        let names: &[&str] = &[ENGINE_SCHEMA, SHOP_SCHEMA];
        let rows = self.client.query(include_str!("../sql/schemas.sql"), &[&names, &MARK]).await?;
        let mut found = Vec::new();
        for row in rows {
            found.push((row.try_get("name")?, row.try_get("ours")?));
        }
        found.sort();
        Ok(found)
    }

    /// Returns a database handle whose connections are named after this run and `part`.
    pub(super) fn database(&self, part: &str) -> Database {
        self.database.clone().with_application_name(self.application(part))
    }

    /// Passes the URL to a worker in its environment, because any user can read a command line.
    pub(super) fn pass_to(&self, command: &mut tokio::process::Command) {
        command.env("DATABASE_URL", &self.url);
        // The user's `PG*` variables do not apply to a private server.
        let is_private = self.private_url().is_some();
        for (name, _) in std::env::vars_os() {
            if is_private && name.as_encoded_bytes().starts_with(b"PG") {
                command.env_remove(name);
            }
        }
    }

    /// Returns the `application_name` for the connections of `part`.
    pub(super) fn application(&self, part: &str) -> String {
        format!("{}-{part}", self.run)
    }

    /// Returns the key that encrypts this run's secrets.
    pub(super) fn master_key(&self) -> &str {
        &self.master_key
    }

    /// Returns Postrider's schema.
    pub(super) fn schema(&self) -> Schema {
        Schema::new(ENGINE_SCHEMA).expect("the schema name is valid")
    }

    /// Returns the private server's URL, if there is one, so that the user can inspect it.
    pub(super) fn private_url(&self) -> Option<&str> {
        let is_private = self.server().is_some();
        is_private.then_some(&*self.url)
    }

    /// Stops the private server. On any other server, terminates this run's remaining connections
    /// and drops the schemas unless `--keep` is set.
    pub(super) async fn close(&self) -> Result<(), Failure> {
        let server = self.server().take();
        if let Some(server) = server {
            return match server.stop().await {
                Ok(()) => Ok(()),
                Err(error) => Err(Failure::new(super::failure::chain(&error))),
            };
        }

        let pattern = format!("{}-%", self.run);
        self.client.execute(include_str!("../sql/backends_end.sql"), &[&pattern]).await?;
        if !self.keep && self.is_ours.load(Ordering::Acquire) {
            self.client.batch_execute(include_str!("sql/drop.sql")).await?;
        }
        Ok(())
    }

    fn server(&self) -> MutexGuard<'_, Option<PrivateServer>> {
        self.server.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn create_sql_marks_both_schemas() {
        let text = include_str!("sql/create.sql");
        assert_eq!(text.matches(MARK).count(), 2);
        for name in [ENGINE_SCHEMA, SHOP_SCHEMA] {
            assert!(text.contains(&format!("create schema {name};")));
        }
    }
}
