//! Table `endpoint_type`: the types that endpoint globs match.
//!
//! Every matching pair of an endpoint glob and a declared type is stored. Changes to either side
//! maintain this under the routing lock.

use std::collections::HashSet;

use postrider_core::Glob;

use super::event_type::StoredType;
use super::{PooledTransaction, Store};
use crate::Error;
use crate::sql;

impl Store {
    /// Matches new types against the globs of all endpoints.
    pub(super) async fn add_types_to_endpoints(
        &self,
        transaction: &PooledTransaction<'_>,
        changed: &[String],
        types: &[StoredType],
    ) -> Result<(), Error> {
        let names: HashSet<&str> = changed.iter().map(String::as_str).collect();
        let changed: Vec<&StoredType> =
            types.iter().filter(|declared| names.contains(declared.name.as_str())).collect();
        if changed.is_empty() {
            return Ok(());
        }

        let rows = self.query_on(transaction, sql::EndpointGlobsKnown).await?;
        let globs =
            rows.iter().map(|row| row.try_get("glob")).collect::<Result<Vec<String>, _>>()?;
        self.put_endpoint_types(transaction, &globs, &changed).await
    }

    /// Stores which of the globs match which of the types.
    pub(super) async fn put_endpoint_types(
        &self,
        transaction: &PooledTransaction<'_>,
        globs: &[String],
        types: &[&StoredType],
    ) -> Result<(), Error> {
        let mut matched: Vec<&str> = Vec::new();
        let mut by: Vec<&str> = Vec::new();

        for text in globs {
            let glob = Glob::parse(text)?;
            for declared in types.iter().filter(|declared| glob.matches(&declared.name)) {
                matched.push(declared.name.as_str());
                by.push(text);
            }
        }

        if matched.is_empty() {
            return Ok(());
        }

        let query = sql::EndpointTypesPut { types: &matched, globs: &by };
        self.query_on(transaction, query).await?;
        Ok(())
    }
}
