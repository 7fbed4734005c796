//! Records the events of an import, some of which may be copies of printed events.

use postrider_core::{NewEvent, Uuid};

use super::{Recorder, Transaction, events_json, parse_ids};
use crate::sql::calls;
use crate::{Error, ErrorKind};

/// The SQLSTATEs with which `record_copies` cannot be called: the role lacks the privilege, the
/// schema lacks the function, the first attempt has aborted the transaction, or Citus routes calls.
const NOT_CALLABLE: [&str; 4] = ["42501", "42883", "25P02", "0A000"];

/// An event of an import.
#[derive(Debug)]
pub struct ImportedEvent {
    /// The event.
    pub event: NewEvent,
    /// Whether Postrider has printed it.
    pub is_copy: bool,
}

impl Recorder {
    /// Records events like [`Recorder::record_many`]. Outside a transaction, an operator's copies
    /// may also be over `data_bytes_max`, or of a type that only Postrider records.
    #[doc(hidden)]
    pub async fn import<T: Transaction>(
        &self,
        connection: &mut T,
        events: &[ImportedEvent],
    ) -> Result<Vec<Uuid>, Error> {
        let json = events_json(events.iter().map(|imported| &imported.event))?;
        let call = calls::RecordMany { events: Some(&json) };
        let refusal = match self.call(connection, call.into()).await {
            Ok(ids) => return parse_ids(ids),
            Err(error) => error,
        };

        let may_be_waived =
            refusal.kind() == ErrorKind::TooLarge || refusal.field() == Some("type");
        if !may_be_waived || !events.iter().any(|imported| imported.is_copy) {
            return Err(refusal);
        }

        let flags = Vec::from_iter(events.iter().map(|imported| imported.is_copy.to_string()));
        let flags = format!("{{{}}}", flags.join(","));
        let call = calls::RecordCopies { events: Some(&json), are_copies: Some(&flags) };
        match self.call(connection, call.into()).await {
            Err(error) if error.sqlstate().is_some_and(|code| NOT_CALLABLE.contains(&code)) => {
                Err(refusal)
            }
            ids => parse_ids(ids?),
        }
    }
}
