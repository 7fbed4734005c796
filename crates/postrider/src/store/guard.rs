//! Read-only and audited access to the store.
//!
//! The database itself rejects writes through a read-only store. In an audited store, a change and
//! its audit entry commit together. A transaction counts as a change if PostgreSQL assigned it a
//! transaction id, so a new action cannot forget its entry.

use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use deadpool_postgres::{Transaction, TransactionBuilder};
use tokio_postgres::IsolationLevel;

use super::Store;
use crate::sql::{self, Query, QueryTexts};
use crate::{Error, ErrorKind};

/// The permissions of a store's transactions.
#[derive(Clone)]
pub(crate) enum Guard {
    /// Unrestricted.
    Free,
    /// Reads only.
    ReadOnly,
    /// Unrestricted, with an audit entry for every change.
    Audited(Arc<Note>),
}

/// An audit entry to be written with its change.
pub(crate) struct Note {
    actor: String,
    via: &'static str,
    action: &'static str,
    target: String,
    clock_shift: i64,
    texts: Arc<QueryTexts>,
    /// An action gets one entry, even if it spans several transactions.
    is_written: AtomicBool,
}

/// The longest target that is kept, in bytes.
const TARGET_BYTES_MAX: usize = 4096;

/// The action name of a change whose method supplies none.
const UNNAMED: &str = "change";

impl Guard {
    /// Whether transactions may write.
    pub(crate) fn may_write(&self) -> bool {
        !matches!(self, Self::ReadOnly)
    }

    /// Whether changes get an audit entry.
    pub(super) fn is_audited(&self) -> bool {
        matches!(self, Self::Audited(_))
    }

    /// Configures a `READ COMMITTED` transaction. Set `says_writes` for connections that default to
    /// read-only.
    pub(super) fn build<'a>(
        &self,
        builder: TransactionBuilder<'a>,
        says_writes: bool,
    ) -> TransactionBuilder<'a> {
        let builder = builder.isolation_level(IsolationLevel::ReadCommitted);
        if !self.may_write() {
            builder.read_only(true)
        } else if says_writes {
            builder.read_only(false)
        } else {
            builder
        }
    }

    /// Writes the audit entry if `transaction` changed anything. A row lock counts as a change, so
    /// an action without effect may be logged too.
    pub(super) async fn before_commit(
        &self,
        transaction: &Transaction<'_>,
    ) -> Result<(), tokio_postgres::Error> {
        let Self::Audited(note) = self else { return Ok(()) };
        if note.is_written.load(Ordering::Relaxed) {
            return Ok(());
        }

        let Note { actor, via, action, target, clock_shift, texts, .. } = &**note;
        let query = Query::from(sql::AuditInsert { actor, via, action, target });
        let rows =
            transaction.query_typed(texts.of(query.statement), &query.typed(clock_shift)).await?;
        note.is_written.store(!rows.is_empty(), Ordering::Relaxed);
        Ok(())
    }
}

impl Store {
    /// Returns a read-only store.
    pub(crate) fn read_only(&self) -> Self {
        Self { guard: Guard::ReadOnly, ..self.clone() }
    }

    /// Fails if the store is read-only.
    pub(crate) fn check_may_write(&self) -> Result<(), Error> {
        if self.guard.may_write() {
            return Ok(());
        }
        Err(Error::new(ErrorKind::Bug, "attempted a write through a read-only handle"))
    }

    /// Returns a store that audits changes under the actor's name.
    pub(crate) fn on_behalf_of(&self, actor: &str, via: &'static str) -> Self {
        let guard = Guard::Audited(self.note(actor.to_owned(), via, UNNAMED, String::new()));
        Self { guard, ..self.clone() }
    }

    /// Returns a store that logs its changes as the named action, if auditing is on.
    pub(crate) fn acting(&self, action: &'static str, target: impl Display) -> Self {
        let Guard::Audited(note) = &self.guard else { return self.clone() };

        let mut target = target.to_string();
        target.truncate(target.floor_char_boundary(TARGET_BYTES_MAX));
        let guard = Guard::Audited(self.note(note.actor.clone(), note.via, action, target));
        Self { guard, ..self.clone() }
    }

    /// Returns a store for writes that log themselves or are not changes, such as drawing an id.
    pub(super) fn unaudited(&self) -> Self {
        let Guard::Audited(_) = &self.guard else { return self.clone() };
        Self { guard: Guard::Free, ..self.clone() }
    }

    /// Returns the actor and the interface, if auditing is on.
    pub(crate) fn author(&self) -> Option<(&str, &'static str)> {
        let Guard::Audited(note) = &self.guard else { return None };
        Some((note.actor.as_str(), note.via))
    }

    fn note(
        &self,
        actor: String,
        via: &'static str,
        action: &'static str,
        target: String,
    ) -> Arc<Note> {
        Arc::new(Note {
            actor,
            via,
            action,
            target,
            clock_shift: self.clock.shift(),
            texts: Arc::clone(&self.texts),
            is_written: AtomicBool::new(false),
        })
    }
}
