//! Adoptions: triggers that forward the inserts of an existing outbox table as events.
//!
//! Changes require the privileges of both the schema owner and the table owner.

use super::Admin;
use crate::Error;
use crate::model::adoption::{
    Adoption, AdoptionOutcome, AdoptionPlan, Outbox, SetAsideRow, TablePart,
};

impl Admin {
    /// Returns what [`Admin::adopt`] would do, and changes nothing.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`], with a hint, for an invalid table, column or condition.
    pub async fn adoption_plan(&self, outbox: &Outbox) -> Result<AdoptionPlan, Error> {
        self.store.adoption_plan(outbox).await
    }

    /// Records a table's unsent rows in order, and from then on each insert in the writer's
    /// transaction. For an adopted table, replaces the settings. If the call is interrupted, new
    /// rows wait until it is repeated or [resumed](Admin::resume_adoption). Check the
    /// [plan](Admin::adoption_plan) first.
    ///
    /// # Errors
    /// See [`Admin::adoption_plan`]. [`crate::ErrorKind::Database`] if the table stays locked.
    pub async fn adopt(&self, outbox: &Outbox) -> Result<Adoption, Error> {
        let store = self.store.acting("outbox.adopt", format!("table/{}", outbox.table));
        let id = store.begin_adoption(outbox).await?;
        store.take_over(id).await
    }

    /// Completes an interrupted takeover, and retries the rows that were set aside.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] if the table is not adopted.
    pub async fn resume_adoption(&self, table: &str) -> Result<Adoption, Error> {
        let id = self.store.adoption_id(table).await?;
        self.store.acting("outbox.resume", format!("table/{table}")).take_over(id).await
    }

    /// Deletes each new row as its transaction commits, so that a polling relay finds nothing more.
    /// Check [`Adoption::obstacle`] and [`Admin::adoption_parts`] first.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] if the table is not adopted, and
    /// [`crate::ErrorKind::Invalid`] if deleting its rows would harm the application.
    pub async fn finish_adoption(&self, table: &str) -> Result<AdoptionOutcome, Error> {
        let id = self.store.adoption_id(table).await?;
        self.store.acting("outbox.finish", format!("table/{table}")).finish_adoption(id).await
    }

    /// Returns what an adoption makes of each column, constraint, partition key and policy.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] if the table is not adopted.
    pub async fn adoption_parts(&self, table: &str) -> Result<Vec<TablePart>, Error> {
        let id = self.store.adoption_id(table).await?;
        self.store.adoption_parts(id).await
    }

    /// Removes the triggers; recorded events stay. Rows that are waiting or set aside prevent this,
    /// unless `discards` is set.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] if the table is not adopted.
    pub async fn undo_adoption(
        &self,
        table: &str,
        discards: bool,
    ) -> Result<AdoptionOutcome, Error> {
        let id = self.store.adoption_id(table).await?;
        self.store.acting("outbox.undo", format!("table/{table}")).undo_adoption(id, discards).await
    }

    /// Returns the first 200 rows of a table that could not be recorded.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] if the table is not adopted.
    pub async fn set_aside_rows(&self, table: &str) -> Result<Vec<SetAsideRow>, Error> {
        let id = self.store.adoption_id(table).await?;
        self.store.set_aside_rows(id).await
    }

    /// Deletes rows that were set aside, all or none. [`Admin::resume_adoption`] then records the
    /// rows that waited behind them.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] if the table is not adopted.
    pub async fn discard_set_aside_rows(
        &self,
        table: &str,
        rows: &[i64],
    ) -> Result<AdoptionOutcome, Error> {
        let id = self.store.adoption_id(table).await?;
        let store = self.store.acting("outbox.discard", format!("table/{table}, rows {rows:?}"));
        store.discard_set_aside(id, rows).await
    }

    /// Returns the adoption of a table.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] if the table is not adopted.
    pub async fn adoption(&self, table: &str) -> Result<Adoption, Error> {
        let id = self.store.adoption_id(table).await?;
        self.store.adoption(id).await
    }

    /// Returns all adoptions, sorted by table.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn adoptions(&self) -> Result<Vec<Adoption>, Error> {
        self.store.adoptions(None).await
    }
}
