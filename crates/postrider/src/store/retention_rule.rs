//! Table `retention_rule`, and the measurements behind storage estimates.
//!
//! Changes hold the routing lock, under which maintenance checks the rules again before it drops
//! anything. Once a longer retention is committed, no event that it covers is dropped.

use postrider_core::{Glob, TypeName};
use tokio_postgres::Row;

use super::Store;
use crate::Error;
use crate::model::retention::{Growth, RetentionRule, RetentionSet};
use crate::sql::{self, Query};

impl Store {
    /// The rules by glob, followed by the default, without estimates.
    pub(crate) async fn retention_rules(&self) -> Result<Vec<RetentionRule>, Error> {
        let mut rules = Vec::new();
        for row in self.query(sql::RetentionList).await? {
            let glob = Glob::parse(row.try_get::<_, String>("glob")?)?;
            rules.push(RetentionRule::new(glob, row.try_get("retention_ms")?));
        }
        Ok(rules)
    }

    /// Creates or changes a rule; `None` if it is new and `rules_max` exist already.
    pub(crate) async fn put_retention(
        &self,
        glob: &Glob,
        retention_ms: i64,
        rules_max: i64,
    ) -> Result<Option<RetentionSet>, Error> {
        let query = sql::RetentionPut {
            glob: &glob.as_str(),
            pattern: &glob.to_regex(),
            retention_ms: &retention_ms,
            rules_max: &rules_max,
        };
        let rows = self.change_retention(query.into()).await?;

        let result: &str = rows.first().map_or(Ok("full"), |row| row.try_get("result"))?;
        Ok(match result {
            "created" => Some(RetentionSet::Created),
            "updated" => Some(RetentionSet::Updated),
            "unchanged" => Some(RetentionSet::Unchanged),
            _ => None,
        })
    }

    /// Deletes a rule, and returns whether it existed.
    pub(crate) async fn delete_retention(&self, glob: &Glob) -> Result<bool, Error> {
        let query = sql::RetentionDelete { glob: &glob.as_str() };
        Ok(!self.change_retention(query.into()).await?.is_empty())
    }

    async fn change_retention(&self, query: Query<'_>) -> Result<Vec<Row>, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.lock_routing(&transaction).await?;
        let rows = self.query_on(&transaction, query).await?;
        transaction.commit().await?;
        Ok(rows)
    }

    /// Estimates the daily growth of each type that has recent events.
    pub(crate) async fn event_growth(&self) -> Result<Vec<Growth>, Error> {
        let mut growth = Vec::new();
        for row in self.query(sql::RetentionGrowth).await? {
            // A malformed type can only have been inserted by hand.
            if let Ok(event_type) = TypeName::parse(row.try_get::<_, String>("type")?) {
                let events = row.try_get("events_per_day")?;
                growth.push(Growth { event_type, events, bytes: row.try_get("bytes_per_day")? });
            }
        }
        Ok(growth)
    }

    /// The size of all events in bytes, and the inbox's retention in milliseconds if it is in use.
    pub(crate) async fn event_storage(&self) -> Result<(i64, Option<i64>), Error> {
        let rows = self.query(sql::RetentionStorage).await?;
        let Some(row) = rows.first() else { return Ok((0, None)) };
        Ok((row.try_get("stored_bytes")?, row.try_get("inbox_ms")?))
    }
}
