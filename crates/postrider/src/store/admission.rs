//! Limits how many statements lock all partitions of a table at once.
//!
//! A search by id or a list cannot name its day, so it locks every partition and index: about 1,900
//! locks for a year of events, of the 6,400 that a default server has. A full lock table would fail
//! business writes too, so such statements queue for a slot. They do so only at the start of their
//! transaction, when they hold no lock. The engine's frequent statements use `event_at` instead.

use tokio_postgres::Row;

use super::{PooledTransaction, Store};
use crate::Error;
use crate::sql::{self, Query, Statement};

impl Store {
    /// Waits until `statement` may run in `transaction`, which must not hold any lock yet.
    pub(super) async fn admit(
        &self,
        transaction: &PooledTransaction<'_>,
        statement: &Statement,
    ) -> Result<(), Error> {
        let tables = statement.partitioned_tables();
        if !tables.is_empty() {
            self.query_on(transaction, sql::PartitionsAdmit { tables: &tables }).await?;
        }
        Ok(())
    }

    /// Runs a statement, after waiting for a slot if it needs one, in one transaction and one round
    /// trip.
    pub(super) async fn query_admitted(&self, query: &Query<'_>) -> Result<Vec<Row>, Error> {
        let tables = query.statement.partitioned_tables();
        let both = [sql::PartitionsAdmit { tables: &tables }.into(), query.clone()];
        let queries = if tables.is_empty() { &both[1..] } else { &both };

        Ok(self.together_once(queries).await?.pop().unwrap_or_default())
    }
}
