//! Table `erasure`: runs the chunks of an erasure, and finds erasures that were left unfinished.

use serde_json::Value;
use serde_json::value::RawValue;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use crate::model::attention::{Concern, ConcernKind};
use crate::model::audit::Via;
use crate::model::erasure::{Cursor, Erased, Erasure, ErasureCounts};
use crate::sql;
use crate::{Error, ErrorKind};

impl Store {
    /// Runs the chunk at `cursor` in its own transaction, and advances the cursor.
    pub(crate) async fn erase_chunk(
        &self,
        erasure: &Erasure,
        dry_run: bool,
        cursor: &mut Cursor,
    ) -> Result<Erased, Error> {
        let store = self.unaudited();
        let (actor, via) = self.author().unzip();
        let position = cursor.position.to_vec();
        let counts = Json(cursor.counts);

        let query = sql::ErasureNext {
            tenant: &erasure.tenant,
            subject: &erasure.subject,
            payload: &erasure.payload.as_deref().map(RawValue::get),
            deletes: &erasure.delete,
            dry_run: &dry_run,
            reference: &erasure.reference,
            actor: &actor,
            via: &via.unwrap_or(Via::Program.as_str()),
            cursor: &position,
            counts: &counts,
            all_tenants: &erasure.all_tenants,
        };
        let row = store.only_row(query).await?;

        let position: Vec<i64> = row.try_get("place")?;
        let malformed = |_| Error::new(ErrorKind::Bug, "an erasure returned a malformed cursor");
        cursor.position = <[i64; 4]>::try_from(position).map_err(malformed)?;
        cursor.counts = row.try_get::<_, Json<ErasureCounts>>("counts")?.0;
        let is_done: bool = row.try_get("is_done")?;

        Ok(Erased {
            counts: cursor.counts,
            next: (!is_done).then(|| cursor.text()),
            waits_for: row.try_get("waits_for")?,
            receipt: row.try_get("receipt")?,
            mentions: Vec::new(),
            warnings: Vec::new(),
        })
    }

    /// Searches the chunk at `cursor` for mentions of the customer, and advances the cursor.
    pub(crate) async fn find_mentions(
        &self,
        erasure: &Erasure,
        cursor: &mut Cursor,
    ) -> Result<Erased, Error> {
        let query = sql::ErasureMentions {
            tenant: &erasure.tenant,
            subject: &erasure.subject,
            payload: &erasure.payload.as_deref().map(RawValue::get),
            deletes: &erasure.delete,
            all_tenants: &erasure.all_tenants,
            cursor: &&cursor.position[1..3],
        };
        let row = self.only_row(query).await?;

        let mut next = None;
        if let Some(&[table, after]) = row.try_get::<_, Option<Vec<i64>>>("place")?.as_deref() {
            *cursor = Cursor::at_mentions(table, after);
            next = Some(cursor.text());
        }

        Ok(Erased { next, mentions: row.try_get("mentions")?, ..Erased::nothing() })
    }

    /// Whether the selection has a name that the search for mentions can use.
    pub(crate) async fn can_find_mentions(&self, erasure: &Erasure) -> Result<bool, Error> {
        let query = sql::ErasureMentionsPossible {
            tenant: &erasure.tenant,
            subject: &erasure.subject,
            payload: &erasure.payload.as_deref().map(RawValue::get),
            deletes: &erasure.delete,
        };
        Ok(self.only_row(query).await?.try_get("has_name")?)
    }

    /// The concerns about erasures that nobody is continuing.
    pub(crate) async fn stalled_erasures(&self) -> Result<Vec<Concern>, Error> {
        let rows = self.query(sql::ErasureStalled).await?;
        rows.iter().map(concern).collect()
    }
}

fn concern(row: &Row) -> Result<Concern, Error> {
    let concern = Concern::new(ConcernKind::UnfinishedErasure, row.try_get("name")?, Value::Null);
    Ok(Concern { raises_alert: false, ..concern })
}
