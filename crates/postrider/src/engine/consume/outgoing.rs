//! An event as it leaves the process, with the headers that fleets and replays add to it.

use std::sync::Arc;

use postrider_core::{DATABASE_HEADER, Event, Outgoing, REPLAY_ID_HEADER};

use super::consumer::JobInput;
use crate::store::JobPayload;

impl JobInput {
    /// Adds the name of a fleet's database to the event's headers, which is how messages get it.
    pub(super) fn mark_database(&mut self) {
        if let (JobPayload::Event(event), Some(name)) = (&mut self.payload, &self.database) {
            event.headers.insert(DATABASE_HEADER.to_owned(), name.to_string());
        }
    }

    /// The event as it leaves the process, with its database and its replay's id in headers.
    ///
    /// # Errors
    /// The reason to discard a job that has no event.
    pub(crate) fn into_outgoing(mut self) -> Result<Outgoing, String> {
        self.mark_database();
        let Self { payload, subscription, policy, attempt, is_replay, replay_id, .. } = self;
        let JobPayload::Event(mut event) = payload else {
            return Err("an enqueued job has no event to send".to_owned());
        };

        mark_replay(&mut event, replay_id);
        let subscription = policy.first_name.as_deref().map_or(subscription, Arc::from);
        Ok(Outgoing { event, subscription, attempt, is_replay })
    }
}

/// Adds the id of a replay to an event's headers, which is how sinks and pull clients get it.
pub(super) fn mark_replay(event: &mut Event, replay_id: Option<i64>) {
    event.headers.extend(replay_id.map(|id| (REPLAY_ID_HEADER.to_owned(), id.to_string())));
}
