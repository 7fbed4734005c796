//! Table `audit`: who changed what.

use tokio_postgres::Row;

use super::Store;
use crate::Error;
use crate::model::audit::{AuditEntry, AuditFilter};
use crate::sql;

impl Store {
    /// Forces an audit entry for the transaction.
    pub(crate) async fn mark_change(&self) -> Result<(), Error> {
        self.query(sql::AuditMark).await?;
        Ok(())
    }

    /// A page of the audit log, plus an extra row if another page follows.
    pub(crate) async fn audit(&self, filter: &AuditFilter) -> Result<Vec<AuditEntry>, Error> {
        let limit = filter.limit + 1;
        let query = sql::AuditList {
            before: &filter.before,
            actor: &filter.actor,
            target: &filter.target,
            limit: &limit,
        };

        let rows = self.query(query).await?;
        let entry = |row: &Row| {
            Ok(AuditEntry {
                id: row.try_get("id")?,
                at: row.try_get("at")?,
                actor: row.try_get("actor")?,
                via: row.try_get("via")?,
                action: row.try_get("action")?,
                target: row.try_get("target")?,
            })
        };
        rows.iter().map(entry).collect()
    }
}
