//! The optional indexes of events and waits by subject, with which a timeline searches everything.
//!
//! Only the catalog says whether they are on, so a dump carries the choice. New partitions and the
//! copies of a day take their indexes from `event`. Either change can be repeated after a failure.

use std::time::Duration;

use tokio_postgres::{Client, Row};

use super::Index;
use super::run::Migrator;
use crate::{Error, ErrorKind, Schema};

const OF_EVENTS: Index<'static> =
    Index { name: "event_of_subject", table: "event", definition: "(subject, seq)" };
const OF_WAITS: Index<'static> = Index {
    name: "job_step_of_subject",
    table: "job_step",
    definition: "(subject, job_id) where subject is not null",
};

/// Builds or drops the indexes by subject, without blocking writers. Waits up to `timeout` for each
/// lock, and reports to `progress` as [`super::apply_telling`] does.
///
/// # Errors
/// [`ErrorKind::Schema`] unless the schema is current; [`ErrorKind::Database`] if the role does not
/// own it, or a lock is not granted in time.
pub async fn set_subject_index(
    client: &mut Client,
    schema: &Schema,
    is_on: bool,
    timeout: Duration,
    progress: impl FnMut(&str) + Send,
) -> Result<(), Error> {
    super::require_current(client, schema).await?;
    let mut migrator = Migrator::new(client, schema, timeout, progress).await?;

    if !migrator.subject_index_state().await?.try_get::<_, bool>("is_owner")? {
        let message = "only the schema's owner may change the index by subject";
        return Err(Error::new(ErrorKind::Database, message)
            .with_hint("connect as the role that runs `postrider migrate`"));
    }

    let done = if is_on {
        migrator.build_subject_index().await
    } else {
        migrator.drop_subject_index().await
    };
    done.map_err(|error| error.with_hint("run the same command again; progress so far is kept"))
}

impl<F: FnMut(&str) + Send> Migrator<'_, F> {
    async fn subject_index_state(&mut self) -> Result<Row, Error> {
        let text = self.schema.render(include_str!("../../sql/migrate/subject_index_state.sql"));
        let row = self.query(&text, &[]).await?.pop();
        row.ok_or_else(|| Error::new(ErrorKind::Schema, "the table `event` is missing"))
    }

    async fn build_subject_index(&mut self) -> Result<(), Error> {
        // Copies come first. Once `event` has the index, attaching one without it would build it
        // while writers wait.
        self.index_copies().await?;
        self.build(&OF_EVENTS).await?;

        // PostgreSQL marks the index as complete only when it attaches the last part. That never
        // happens if retention has dropped the last day without one.
        if !self.subject_index_state().await?.try_get::<_, bool>("is_valid")? {
            self.drop_subject_index().await?;
            self.build(&OF_EVENTS).await?;
        }

        self.index_copies().await?;
        self.build(&OF_WAITS).await
    }

    /// Indexes the copies of days that retention has not attached yet.
    async fn index_copies(&mut self) -> Result<(), Error> {
        let copies: Vec<String> = self.subject_index_state().await?.try_get("copies")?;
        for table in &copies {
            let name = format!("{table}_of_subject");
            self.build(&Index { name: &name, table, definition: OF_EVENTS.definition }).await?;
        }
        Ok(())
    }

    async fn drop_subject_index(&mut self) -> Result<(), Error> {
        let next = self.schema.render(include_str!("../../sql/migrate/subject_index_drop.sql"));
        while let Some(row) = self.query(&next, &[]).await?.pop() {
            let statement: String = row.try_get("statement")?;
            if row.try_get::<_, bool>("is_partitioned")? {
                self.statement(&statement).await?;
            } else {
                self.outside_transaction(&statement).await?;
            }
        }
        Ok(())
    }
}
