//! Table `applied`: the objects that each plan file created. A row is deleted with its object.

use super::Store;
use crate::Error;
use crate::model::applied::Applied;
use crate::sql;

impl Store {
    /// The existing objects that a file created.
    pub(crate) async fn applied(&self, file: &str) -> Result<Vec<Applied>, Error> {
        let rows = self.query(sql::AppliedList { file: &file }).await?;
        let applied = rows.iter().map(|row| {
            Ok(Applied {
                section: row.try_get("section")?,
                name: row.try_get("name")?,
                id: row.try_get("id")?,
            })
        });
        applied.collect()
    }

    /// Records that a file created an object.
    pub(crate) async fn note_applied(&self, file: &str, made: &Applied) -> Result<(), Error> {
        let query =
            sql::AppliedPut { file: &file, section: &made.section, name: &made.name, id: &made.id };
        self.query(query).await.map(|_| ())
    }

    /// Records a file's endpoint in the transaction that creates the endpoint, so that a second
    /// `apply` cannot create a duplicate.
    #[cfg(feature = "webhook")]
    pub(super) async fn note_endpoint(
        &self,
        transaction: &super::PooledTransaction<'_>,
        file: &str,
        name: &str,
        id: i64,
    ) -> Result<(), Error> {
        let query =
            sql::AppliedPut { file: &file, section: &"endpoints", name: &name, id: &Some(id) };
        let noted = self.query_on(transaction, query).await?;

        if noted.is_empty() {
            let message = format!("the endpoint `{name}` in this file was created concurrently");
            let error = Error::new(crate::ErrorKind::Conflict, message);
            return Err(error.with_hint("plan the file again"));
        }
        Ok(())
    }
}
