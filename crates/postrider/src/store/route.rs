//! Tables `route` and `routing`: which types go to which subscriptions.
//!
//! Invariants: every change holds the routing lock exclusively, expands globs with the matcher of
//! `postrider-core`, and increments the routing version if, and only if, something changed.

use std::collections::HashSet;

use super::event_type::{StoredType, stored_type};
use super::{PooledTransaction, Store, StoredSubscription};
use crate::sql;
use crate::{Error, ErrorKind};

/// The approximate number of routes per statement; a subscription's routes stay together.
const CHUNK: usize = 5_000;

/// Which types and subscriptions a transaction changed.
#[derive(Debug, Default)]
pub(super) struct Change {
    pub(super) types: Vec<String>,
    pub(super) subscriptions: HashSet<i32>,
    /// How many of the subscriptions are new.
    pub(super) created: usize,
}

impl Change {
    fn is_empty(&self) -> bool {
        self.types.is_empty() && self.subscriptions.is_empty()
    }
}

impl Store {
    /// The version of the routing, which grows with every change of types and subscriptions.
    pub(crate) async fn routing_version(&self) -> Result<i64, Error> {
        let rows = self.query(sql::RoutingVersion).await?;
        let row = rows.first().ok_or_else(|| Error::new(ErrorKind::Bug, "routing has no row"))?;
        Ok(row.try_get("version")?)
    }

    /// Waits for the routing lock, for twenty seconds at most.
    pub(super) async fn lock_routing(
        &self,
        transaction: &PooledTransaction<'_>,
    ) -> Result<(), Error> {
        let locked = self.query_on(transaction, sql::RoutingLock).await;
        locked.map(|_| ()).map_err(|error| match error.sqlstate() {
            Some("55P03") => {
                let message = "timed out waiting for the lock on types and subscriptions";
                Error::new(ErrorKind::Busy, message)
                    .with_hint("try again; `postrider doctor` shows long-running transactions")
                    .with_source(error)
            }
            _ => error,
        })
    }

    /// Inserts the routes of everything that changed, in statements of a bounded size.
    async fn insert_routes(
        &self,
        transaction: &PooledTransaction<'_>,
        change: &Change,
        types: &[StoredType],
        subscriptions: &[StoredSubscription],
    ) -> Result<(), Error> {
        let changed: HashSet<&str> = change.types.iter().map(String::as_str).collect();
        let mut names: Vec<&str> = Vec::new();
        let mut ids: Vec<i32> = Vec::new();

        for wanting in subscriptions {
            let whole = change.subscriptions.contains(&wanting.id);
            for declared in wanting.split(types).0 {
                if whole || changed.contains(declared.name.as_str()) {
                    names.push(declared.name.as_str());
                    ids.push(wanting.id);
                }
            }

            if names.len() >= CHUNK {
                let query = sql::RouteInsert { types: &names, subscription_ids: &ids };
                self.query_on(transaction, query).await?;
                names.clear();
                ids.clear();
            }
        }

        let query = sql::RouteInsert { types: &names, subscription_ids: &ids };
        self.query_on(transaction, query).await?;
        Ok(())
    }

    /// Sets the globs in force, expands what changed into routes, and counts the change.
    pub(super) async fn reroute(
        &self,
        transaction: &PooledTransaction<'_>,
        mut change: Change,
    ) -> Result<(Vec<StoredType>, Vec<StoredSubscription>), Error> {
        let rows = self.query_on(transaction, sql::TypeList).await?;
        let types = rows.iter().map(stored_type).collect::<Result<Vec<_>, _>>()?;
        let mut stored = self.subscriptions_on(transaction).await?;

        for subscription in &mut stored {
            let globs = subscription.declared.union_globs(&subscription.registered);
            let query = sql::SubscriptionGlobs { id: &subscription.id, globs: &globs.to_texts() };
            if globs != subscription.globs && !self.query_on(transaction, query).await?.is_empty() {
                change.subscriptions.insert(subscription.id);
                subscription.globs = globs;
            }
        }

        if change.is_empty() {
            return Ok((types, stored));
        }

        let changed: Vec<i32> = change.subscriptions.iter().copied().collect();
        let query = sql::RouteClear { types: &change.types, subscription_ids: &changed };
        self.query_on(transaction, query).await?;
        self.insert_routes(transaction, &change, &types, &stored).await?;
        self.add_types_to_endpoints(transaction, &change.types, &types).await?;

        self.query_on(transaction, sql::RoutingBump).await?;
        self.query_on(transaction, sql::Notify { payload: &"changed" }).await?;
        Ok((types, stored))
    }
}
