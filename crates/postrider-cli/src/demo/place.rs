//! Where the demo takes place: a PostgreSQL that was named, or a private one, and two schemas in
//! it.
//!
//! How it fails: [`Failure`] that says what to install, what is in the way, or which part of the
//! URL is wrong. Invariants: nothing but the two schemas is touched, and those only when they bear
//! the demo's mark; one demo runs in a database at a time; every connection carries the name of
//! this run, so that what is left of it can be found and ended.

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
use crate::database_url::DatabaseUrl;

/// The schema of Postrider. The SQL files name it, too.
pub(super) const ENGINE_SCHEMA: &str = "postrider_demo";
/// The schema of the shop's own tables.
pub(super) const SHOP_SCHEMA: &str = "postrider_demo_shop";
/// The comment by which the demo knows its schemas again. `create.sql` sets it.
const MARK: &str = "Made by `postrider demo`; dropped at its end.";

/// The database of a run.
pub(super) struct Place {
    url: DatabaseUrl,
    /// Names the connections of this run.
    run: String,
    /// Seals the secrets of the partners' endpoints.
    master_key: String,
    /// Holds the lock that keeps a second demo away.
    client: Client,
    /// The private server, until it is stopped.
    server: Mutex<Option<PrivateServer>>,
    keep: bool,
    /// Whether what bears the names of the demo's schemas is the demo's.
    is_ours: AtomicBool,
}

impl Place {
    /// Makes the schemas and watches the table of orders, unless somebody else's are in the way.
    pub(super) async fn prepare(&self, view: &View) -> Result<(), Failure> {
        self.check(view).await?;
        self.is_ours.store(true, Ordering::Release);
        let mut client = self.database("setup")?.connect().await?;
        client.batch_execute(include_str!("sql/drop.sql")).await?;
        client.batch_execute(include_str!("sql/create.sql")).await?;
        migrate::apply(&mut client, &self.schema()).await?;
        client.batch_execute(include_str!("sql/shop.sql")).await?;
        let admin = Admin::connect(&self.database("setup")?, &self.schema()).await?;
        admin.declare_types(&declared_types().map_err(Error::from)?).await?;
        let orders = Watch::new(format!("{SHOP_SCHEMA}.customer_order"), ROW_CHANGED, "order:{id}");
        let columns = ["status", "amount_cents", "revision"];
        admin.watch(&orders.columns(columns).include(Include::New)).await?;
        Ok(())
    }

    /// Opens what an earlier run kept.
    pub(super) async fn reopen(url: &str, view: &View) -> Result<Self, Failure> {
        let place = Self::find(Some(url), true, view).await?;
        if place.schemas().await? != [(ENGINE_SCHEMA.into(), true), (SHOP_SCHEMA.into(), true)] {
            let message = "no run of the demo was kept in this database";
            return Err(Failure::configuration(message, "run: postrider demo --keep"));
        }
        Ok(place)
    }

    /// Finds or starts PostgreSQL.
    pub(super) async fn find(url: Option<&str>, keep: bool, view: &View) -> Result<Self, Failure> {
        let run = format!("postrider-demo-{}", &uuid::Uuid::new_v4().simple().to_string()[..8]);
        let (url, server) = match url {
            Some(url) => (url.into(), None),
            None => {
                view.tell("No database was named: looking for PostgreSQL on this machine.");
                let server = PrivateServer::start(ServerOptions::new()).await?;
                let version = server.version();
                let programs = server.bin_dir().display().to_string();
                view.tell(&format!(
                    "Started a private PostgreSQL {version} (programs in {programs}); it is \
                     removed at the end."
                ));
                (DatabaseUrl::private(&server), Some(server))
            }
        };
        let client =
            url.database()?.with_application_name(format!("{run}-control")).connect().await?;
        Ok(Self {
            url,
            run,
            master_key: MasterKeys::generate().to_string(),
            client,
            server: Mutex::new(server),
            keep,
            is_ours: AtomicBool::new(false),
        })
    }

    /// Makes sure that nobody else's schemas are in the way and no other demo is running.
    async fn check(&self, view: &View) -> Result<(), Failure> {
        if !self.client.query_one(include_str!("sql/lock.sql"), &[]).await?.try_get::<_, bool>(0)? {
            let message = "another `postrider demo` is running in this database";
            return Err(Failure::configuration(message, "wait for its end, or name another one"));
        }
        let schemas = self.schemas().await?;
        if let Some((name, _)) = schemas.iter().find(|(_, ours)| !ours) {
            let message = format!(
                "the schema `{name}` exists in this database and was not made by the demo: \
                 nothing was touched"
            );
            let hint = "name another database with --database-url, or rename that schema";
            return Err(Failure::configuration(message, hint));
        }
        if self.private_url().is_none() {
            let place = self.url.database()?.place();
            view.tell(&format!(
                "Working in the database {place}, in two schemas of the demo's own: \
                 {ENGINE_SCHEMA} and {SHOP_SCHEMA}."
            ));
        }
        if !schemas.is_empty() {
            view.tell("Removing what an earlier run of the demo left there.");
        }
        Ok(())
    }

    /// Those of the demo's schemas that exist, by name, and whether the demo made them.
    async fn schemas(&self) -> Result<Vec<(String, bool)>, Failure> {
        let names: &[&str] = &[ENGINE_SCHEMA, SHOP_SCHEMA];
        let rows = self.client.query(include_str!("sql/schemas.sql"), &[&names, &MARK]).await?;
        let mut found = Vec::new();
        for row in rows {
            found.push((row.try_get("name")?, row.try_get("ours")?));
        }
        found.sort();
        Ok(found)
    }

    /// The database, for connections that are named after this run and `part`.
    pub(super) fn database(&self, part: &str) -> Result<Database, Failure> {
        Ok(self.url.database()?.with_application_name(self.application(part)))
    }

    /// The URL, for the worker processes.
    pub(super) fn url(&self) -> &DatabaseUrl {
        &self.url
    }

    /// How the connections of `part` are called in `pg_stat_activity`.
    pub(super) fn application(&self, part: &str) -> String {
        format!("{}-{part}", self.run)
    }

    /// What seals the secrets of this run.
    pub(super) fn master_key(&self) -> &str {
        &self.master_key
    }

    /// Postrider's schema.
    pub(super) fn schema(&self) -> Schema {
        Schema::new(ENGINE_SCHEMA).expect("the name is a plain one")
    }

    /// The URL when the server is the demo's own, for a person who wants to look at what was kept.
    pub(super) fn private_url(&self) -> Option<&str> {
        let is_private = self.server().is_some();
        is_private.then_some(&*self.url)
    }

    /// Ends what is left of this run's connections and drops the schemas, unless they are kept;
    /// stops the private server.
    pub(super) async fn close(&self) -> Result<(), Failure> {
        let server = self.server().take();
        if let Some(server) = server {
            return match server.stop().await {
                Ok(()) => Ok(()),
                Err(error) => Err(Failure::new(super::failure::chain(&error))),
            };
        }
        let pattern = format!("{}-%", self.run);
        self.client.execute(include_str!("sql/backends_end.sql"), &[&pattern]).await?;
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
    fn the_mark_is_the_comment_that_the_schemas_get() {
        let text = include_str!("sql/create.sql");
        assert_eq!(text.matches(MARK).count(), 2);
        for name in [ENGINE_SCHEMA, SHOP_SCHEMA] {
            assert!(text.contains(&format!("create schema {name};")));
        }
    }
}
