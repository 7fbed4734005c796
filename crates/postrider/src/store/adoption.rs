//! Tables `adoption` and `adoption_row`. Only the schema's functions create and drop the triggers.

use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use super::watch::{fault, no_table, one};
use crate::model::adoption::{
    Adoption, AdoptionOutcome, AdoptionPlan, AdoptionState, Outbox, SetAsideRow, TablePart,
};
use crate::sql::{self, Query};
use crate::{Error, ErrorKind};

impl Store {
    /// What adopting a table would do.
    pub(crate) async fn adoption_plan(&self, outbox: &Outbox) -> Result<AdoptionPlan, Error> {
        let query = sql::AdoptionPlan { table: &outbox.table, mapping: &outbox.mapping() };
        let row = self.query_outbox(query.into(), outbox).await?;
        Ok(AdoptionPlan {
            mapping: row.try_get::<_, Json<_>>("mapping")?.0,
            statements: row.try_get("statements")?,
            unsent: row.try_get("unsent")?,
            undeclared: row.try_get("undeclared")?,
            unrouted: row.try_get("unrouted")?,
            problems: row.try_get("problems")?,
            parts: row.try_get::<_, Json<_>>("parts")?.0,
            may_repeat_ids: row.try_get("may_repeat_ids")?,
        })
    }

    /// What an adoption makes of each part of its table.
    pub(crate) async fn adoption_parts(&self, id: i32) -> Result<Vec<TablePart>, Error> {
        let rows = self.query(sql::AdoptionParts { adoption_id: &id }).await?;
        rows.iter().map(|row| Ok(row.try_get::<_, Json<_>>("part")?.0)).collect()
    }

    /// Installs the trigger and returns the id of the adoption.
    pub(crate) async fn begin_adoption(&self, outbox: &Outbox) -> Result<i32, Error> {
        let query = sql::AdoptionBegin { table: &outbox.table, mapping: &outbox.mapping() };
        Ok(self.query_outbox(query.into(), outbox).await?.try_get("id")?)
    }

    async fn query_outbox(&self, query: Query<'_>, outbox: &Outbox) -> Result<Row, Error> {
        let rows = self.query(query).await;
        one(rows.map_err(|error| no_table(error, &outbox.table))?)
    }

    /// The id of a table's adoption.
    pub(crate) async fn adoption_id(&self, table: &str) -> Result<i32, Error> {
        let rows = self.query(sql::AdoptionFind { table: &table }).await;
        let rows = rows.map_err(|error| no_table(error, table))?;
        let missing = || {
            Error::new(ErrorKind::NotFound, format!("`{table}` is not adopted"))
                .with_hint("see: postrider adopt list")
        };
        Ok(rows.first().ok_or_else(missing)?.try_get("id")?)
    }

    /// Records the rows that are unsent, waiting or set aside, one transaction for each chunk.
    pub(crate) async fn take_over(&self, id: i32) -> Result<Adoption, Error> {
        let mut retries = true;
        loop {
            let step = sql::AdoptionStep { adoption_id: &id, retries: &retries };
            if self.adoption_word(step.into()).await? != "more" {
                return self.adoption(id).await;
            }
            retries = false;
        }
    }

    /// Finishes an adoption, so that new rows are not left for the application's old relay.
    pub(crate) async fn finish_adoption(&self, id: i32) -> Result<AdoptionOutcome, Error> {
        outcome(&self.adoption_word(sql::AdoptionFinish { adoption_id: &id }.into()).await?)
    }

    /// Removes an adoption and its triggers.
    pub(crate) async fn undo_adoption(
        &self,
        id: i32,
        discards: bool,
    ) -> Result<AdoptionOutcome, Error> {
        let query = sql::AdoptionUndo { adoption_id: &id, discards: &discards };
        outcome(&self.adoption_word(query.into()).await?)
    }

    /// Deletes rows that were set aside.
    pub(crate) async fn discard_set_aside(
        &self,
        id: i32,
        rows: &[i64],
    ) -> Result<AdoptionOutcome, Error> {
        let query = sql::AdoptionDiscard { adoption_id: &id, row_ids: &rows };
        outcome(&self.adoption_word(query.into()).await?)
    }

    async fn adoption_word(&self, query: Query<'_>) -> Result<String, Error> {
        Ok(one(self.query(query).await?)?.try_get("outcome")?)
    }

    /// One adoption.
    pub(crate) async fn adoption(&self, id: i32) -> Result<Adoption, Error> {
        self.adoptions(Some(id)).await?.pop().ok_or_else(undone)
    }

    /// The adoption with this id, or all of them by table.
    pub(crate) async fn adoptions(&self, id: Option<i32>) -> Result<Vec<Adoption>, Error> {
        let rows = self.query(sql::AdoptionList { adoption_id: &id }).await?;
        rows.iter().map(adoption).collect()
    }

    /// The first rows that were set aside.
    pub(crate) async fn set_aside_rows(&self, id: i32) -> Result<Vec<SetAsideRow>, Error> {
        self.query(sql::AdoptionRows { adoption_id: &id }).await?.iter().map(set_aside).collect()
    }
}

fn undone() -> Error {
    Error::new(ErrorKind::NotFound, "another session has undone the adoption")
}

fn unknown(word: &str) -> Error {
    Error::new(ErrorKind::Bug, format!("unknown adoption result `{word}`"))
}

fn outcome(word: &str) -> Result<AdoptionOutcome, Error> {
    match word {
        "finished" | "undone" | "discarded" => Ok(AdoptionOutcome::Done),
        "not_forwarding" => Ok(AdoptionOutcome::NotForwarding),
        "has_rows" => Ok(AdoptionOutcome::HasRows),
        "no_row" => Ok(AdoptionOutcome::NoRow),
        "missing" => Err(undone()),
        other => Err(unknown(other)),
    }
}

fn adoption(row: &Row) -> Result<Adoption, Error> {
    use AdoptionState::{Broken, Finished, Forwarding, Gone, TakingOver};
    let word: &str = row.try_get("state")?;
    let mut states = [TakingOver, Forwarding, Finished, Broken, Gone].into_iter();
    let (fault, detail) = fault(row)?;

    Ok(Adoption {
        id: row.try_get("id")?,
        table: row.try_get("name")?,
        layout: row.try_get("layout")?,
        state: states.find(|state| state.as_str() == word).ok_or_else(|| unknown(word))?,
        problem: fault.map(|fault| fault.reason(detail)),
        fault,
        taken_over: row.try_get("taken_over")?,
        waiting: row.try_get("waiting")?,
        set_aside: row.try_get("set_aside")?,
        recent: row.try_get("recent")?,
        delivered: row.try_get("delivered")?,
        late: row.try_get("late")?,
        unrouted: row.try_get("unrouted")?,
        slots: row.try_get("slots")?,
        adopted_at: row.try_get("adopted_at")?,
    })
}

fn set_aside(row: &Row) -> Result<SetAsideRow, Error> {
    Ok(SetAsideRow {
        id: row.try_get("id")?,
        event_type: row.try_get("type")?,
        subject: row.try_get("subject")?,
        problem: row.try_get("problem")?,
        columns: row.try_get("source")?,
    })
}
