//! What is kept about files that were applied.
//!
//! How it fails: the database's error. Invariant: a note goes with the thing that it is about.

use super::{Param, Store};
use crate::Error;
use crate::model::applied::Applied;

impl Store {
    /// What a file made and what still stands.
    pub(crate) async fn applied(&self, file: &str) -> Result<Vec<Applied>, Error> {
        let rows = self.query(&self.statements.applied_list, &[&file]).await?;
        let applied = rows.iter().map(|row| {
            Ok(Applied {
                section: row.try_get("section")?,
                name: row.try_get("name")?,
                id: row.try_get("id")?,
            })
        });
        applied.collect()
    }

    /// Notes that a file made something.
    pub(crate) async fn note_applied(&self, file: &str, made: &Applied) -> Result<(), Error> {
        let params: &[Param<'_>] = &[&file, &made.section, &made.name, &made.id];
        self.query(&self.statements.applied_put, params).await.map(|_| ())
    }

    /// Notes in the transaction that makes it that a file made an endpoint, so that no second run
    /// makes another.
    #[cfg(feature = "webhook")]
    pub(super) async fn note_endpoint(
        &self,
        transaction: &super::LinkTransaction<'_>,
        file: &str,
        name: &str,
        id: i64,
    ) -> Result<(), Error> {
        let params: &[Param<'_>] = &[&file, &"endpoints", &name, &Some(id)];
        let noted = self.query_on(transaction, &self.statements.applied_put, params).await?;
        if noted.is_empty() {
            let message = format!("the endpoint `{name}` of this file was made meanwhile");
            let error = Error::new(crate::ErrorKind::Conflict, message);
            return Err(error.with_hint("plan the file again"));
        }
        Ok(())
    }
}
