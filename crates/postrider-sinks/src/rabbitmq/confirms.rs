//! Tracks whether RabbitMQ confirmed, rejected or returned each message.
//!
//! A channel numbers its messages, and confirms refer to these delivery tags. An unroutable message
//! is returned and then confirmed. A return has no tag, so it fails every pending message that it
//! could be about. Every registered message gets exactly one result; if the channel closes, all
//! pending messages fail with the reason.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use amqprs::channel::Channel;
use amqprs::{Ack, BasicProperties, Cancel, CloseChannel, Nack, Return};
use tokio::sync::oneshot;

/// The reply code for a channel that was closed because of an invalid message.
const PRECONDITION_FAILED: u16 = 406;
/// The reply code for an exchange that does not exist.
const NOT_FOUND: u16 = 404;
/// The reply code for an exchange or a routing key that the user may not publish to.
const ACCESS_REFUSED: u16 = 403;

/// The error for the pending messages when a return or a confirm fits none of them.
const UNMATCHED: &str = "RabbitMQ answered for a message that was not sent, so it is unknown \
                         whether this one was stored";

/// The result of publishing one message.
pub(super) type Confirmation = Result<(), Failure>;

/// Why a message was not accepted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Failure {
    /// A retry may succeed.
    Transient(String),
    /// The message is unroutable, or its exchange is missing.
    Undeliverable(String),
    /// A queue rejected the message, while others may have kept it.
    Nacked,
    /// The server denied access for a message, not necessarily this one, and closed the channel.
    Denied(String),
    /// The connection was lost before the confirm arrived.
    Lost(String),
    /// The server rejected a message, not necessarily this one, and closed the channel.
    Rejected(String),
}

/// The unconfirmed messages on one channel.
#[derive(Debug, Clone, Default)]
pub(super) struct Confirms(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The number of messages published on the channel.
    count: u64,
    /// The pending messages, by delivery tag.
    waiting: BTreeMap<u64, Pending>,
    has_seen_nack: bool,
    /// Why the channel closed.
    ended: Option<Failure>,
}

/// A message that awaits its confirm.
#[derive(Debug)]
struct Pending {
    /// The message id, which an event shares with its replays.
    id: String,
    /// Why the message was returned, if it was.
    returned: Option<String>,
    answer: oneshot::Sender<Confirmation>,
}

impl Confirms {
    /// Registers the next message to be published on the channel.
    pub(super) fn expect(&self, id: String) -> oneshot::Receiver<Confirmation> {
        let (answer, waits) = oneshot::channel();
        let mut state = self.state();
        state.count += 1;
        match &state.ended {
            // Send errors are ignored throughout: the receiver may have stopped waiting.
            Some(reason) => drop(answer.send(Err(reason.clone()))),
            None => {
                let count = state.count;
                state.waiting.insert(count, Pending { id, returned: None, answer });
            }
        }
        waits
    }

    /// Fails all pending and future messages.
    pub(super) fn end(&self, reason: Failure) {
        let mut state = self.state();
        for Pending { answer, .. } in std::mem::take(&mut state.waiting).into_values() {
            let _ = answer.send(Err(reason.clone()));
        }
        state.ended.get_or_insert(reason);
    }

    /// Returns whether the channel has closed.
    pub(super) fn has_ended(&self) -> bool {
        self.state().ended.is_some()
    }

    /// Returns whether RabbitMQ has answered any message on the channel with a nack.
    pub(super) fn has_seen_nack(&self) -> bool {
        self.state().has_seen_nack
    }

    /// Resolves one message, or all messages up to and including it.
    fn answer(&self, count: u64, all_before: bool, accepted: bool) {
        if count > self.state().count {
            return self.end(Failure::Lost(UNMATCHED.to_owned()));
        }

        let mut state = self.state();
        state.has_seen_nack |= !accepted;
        let first = if all_before { 0 } else { count };

        let counts: Vec<u64> =
            state.waiting.range(first..=count).map(|(count, _)| *count).collect();

        for count in counts {
            let Some(Pending { returned, answer, .. }) = state.waiting.remove(&count) else {
                continue;
            };
            let result = match (returned, accepted) {
                (Some(reason), _) => Err(Failure::Undeliverable(reason)),
                (None, true) => Ok(()),
                (None, false) => Err(Failure::Nacked),
            };
            let _ = answer.send(result);
        }
    }

    /// Notes that a message with this id was returned, so that its confirm does not count.
    fn returned(&self, id: &str, reason: &str) {
        let mut is_matched = false;
        for pending in self.state().waiting.values_mut().filter(|pending| pending.id == id) {
            pending.returned = Some(reason.to_owned());
            is_matched = true;
        }

        if !is_matched {
            self.end(Failure::Lost(UNMATCHED.to_owned()));
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Classifies a channel closure by its reply code.
fn closed(code: u16, reason: String) -> Failure {
    match code {
        PRECONDITION_FAILED => Failure::Rejected(reason),
        NOT_FOUND => Failure::Undeliverable(reason),
        ACCESS_REFUSED => Failure::Denied(reason),
        _ => Failure::Transient(reason),
    }
}

/// Receives a channel's callbacks. The client drops it when the connection closes.
pub(super) struct Callbacks(pub(super) Confirms);

impl Drop for Callbacks {
    fn drop(&mut self) {
        let reason = "the connection to RabbitMQ was lost before it confirmed the message";
        self.0.end(Failure::Lost(reason.to_owned()));
    }
}

#[async_trait::async_trait]
impl amqprs::callbacks::ChannelCallback for Callbacks {
    async fn close(
        &mut self,
        _: &Channel,
        close: CloseChannel,
    ) -> Result<(), amqprs::error::Error> {
        let reason = format!("RabbitMQ closed the channel: {}", close.reply_text());
        self.0.end(closed(close.reply_code(), reason));
        Ok(())
    }

    async fn cancel(&mut self, _: &Channel, _: Cancel) -> Result<(), amqprs::error::Error> {
        Ok(())
    }

    async fn flow(&mut self, _: &Channel, _: bool) -> Result<bool, amqprs::error::Error> {
        Ok(true)
    }

    async fn publish_ack(&mut self, _: &Channel, ack: Ack) {
        self.0.answer(ack.delivery_tag(), ack.mutiple(), true);
    }

    async fn publish_nack(&mut self, _: &Channel, nack: Nack) {
        self.0.answer(nack.delivery_tag(), nack.multiple(), false);
    }

    async fn publish_return(
        &mut self,
        _: &Channel,
        returned: Return,
        properties: BasicProperties,
        _: Vec<u8>,
    ) {
        let key = returned.routing_key();
        let text = returned.reply_text();
        let reason = format!(
            "no queue is bound for the routing key `{key}` ({text}); bind one, or set \
             `queue_needed=false` to let such events pass"
        );
        self.0.returned(properties.message_id().map_or("", String::as_str), &reason);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn confirms_and_returns_are_matched_to_their_messages() {
        let confirms = Confirms::default();
        let mut waits: Vec<_> =
            ["a", "b", "c", "d", "e"].map(|id| confirms.expect(id.to_owned())).into();
        confirms.returned("b", "no route");
        confirms.answer(3, false, false);
        confirms.answer(2, true, true);

        let mut result = |index: usize| waits[index].try_recv().ok();
        assert_eq!(result(0), Some(Ok(())));
        let no_route = Failure::Undeliverable("no route".to_owned());
        assert_eq!(result(1), Some(Err(no_route)), "confirmed, and yet returned");
        assert!(matches!(result(2), Some(Err(_))));
        assert_eq!(result(3), None);

        let gone = Failure::Rejected("gone".to_owned());
        confirms.end(gone.clone());
        confirms.end(Failure::Transient("later".to_owned()));
        assert_eq!(result(3), Some(Err(gone.clone())));
        assert_eq!(result(4), Some(Err(gone.clone())));
        let late = confirms.expect("f".to_owned()).try_recv().ok();
        assert_eq!(late, Some(Err(gone)));
    }

    #[test]
    fn a_missing_or_forbidden_exchange_is_not_blamed_on_the_message() {
        let reason = || "closed".to_owned();
        assert_eq!(closed(403, reason()), Failure::Denied(reason()));
        assert_eq!(closed(404, reason()), Failure::Undeliverable(reason()));
        assert_eq!(closed(406, reason()), Failure::Rejected(reason()));
        assert_eq!(closed(541, reason()), Failure::Transient(reason()));
    }
}
