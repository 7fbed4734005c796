//! Limits how many statements lock all partitions of a table at once.
//!
//! A search by id or a list cannot name its day, so it locks every partition and index: about 1,900
//! locks for a year of events, of the 6,400 that a default server has. A full lock table would fail
//! business writes too, so such statements queue for a slot. They do so only at the start of their
//! transaction, when they hold no lock. The engine's frequent statements use `event_at` instead.

use tokio_postgres::Row;

use super::{Param, PooledTransaction, Store};
use crate::Error;
use crate::sql::Statement;

impl Store {
    /// Waits until `statement` may run in `transaction`, which must not hold any lock yet.
    pub(super) async fn admit(
        &self,
        transaction: &PooledTransaction<'_>,
        statement: &Statement,
    ) -> Result<(), Error> {
        let tables = statement.partitioned_tables();
        if !tables.is_empty() {
            self.query_on(transaction, &self.statements.partitions_admit, &[&tables]).await?;
        }
        Ok(())
    }

    /// Runs `statement`, after waiting for a slot if it needs one, in one transaction and one round
    /// trip.
    pub(super) async fn query_admitted(
        &self,
        statement: &Statement,
        params: &[Param<'_>],
    ) -> Result<Vec<Row>, Error> {
        let tables = statement.partitioned_tables();
        let admitted: &[Param<'_>] = &[&tables];
        let batch = [(&self.statements.partitions_admit, admitted), (statement, params)];
        let batch = if tables.is_empty() { &batch[1..] } else { &batch };
        Ok(self.together_once(batch).await?.pop().unwrap_or_default())
    }
}
