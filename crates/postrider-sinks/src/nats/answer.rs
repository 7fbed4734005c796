//! Decides what JetStream's answer to a message means.
//!
//! Only a sequence number proves that a message is stored, also when the stream calls it a
//! duplicate. A replicated stream of NATS 2.10 notes a message's id before it decides to take the
//! message. Until that is stored, and for good if it is refused, a repeat gets the sequence 0.

use async_nats::jetstream::context::{PublishError, PublishErrorKind};
use async_nats::jetstream::publish::PublishAck;
use postrider_core::{Answers, HandlerError, Outcome};

/// JetStream's error code for a message that exceeds the stream's size limit.
const TOO_LARGE_FOR_STREAM: u64 = 10_054;
/// JetStream's error code for an account whose storage is full.
const ACCOUNT_FULL: u64 = 10_002;
/// JetStream's error code for the repeat of a message that the replicas have yet to store.
const DUPLICATE_IN_PROCESS: u64 = 10_158;
/// JetStream's status when it is temporarily unavailable.
const UNAVAILABLE: usize = 503;

/// Returns whether the acknowledgement shows that the stream has the message.
pub(super) fn is_proof(ack: &PublishAck) -> bool {
    ack.sequence > 0
}

/// Records the event's outcome for a publish result. Returns the error if no response arrived.
pub(super) fn record(
    answers: &Answers,
    index: usize,
    subject: &str,
    response: Result<PublishAck, PublishError>,
) -> Option<String> {
    match response {
        Ok(ack) if !is_proof(&ack) => {
            let error = format!(
                "the stream `{}` gave the message no sequence number, so it may not be stored",
                ack.stream
            );
            answers.unreachable(index, error);
        }
        Ok(ack) if ack.duplicate => answers.duplicate(index),
        Ok(_) => answers.set(index, Outcome::Done(None)),
        Err(error) => return record_error(answers, index, subject, error),
    }
    None
}

pub(super) fn no_stream(subject: &str) -> String {
    format!("no stream covers the subject `{subject}`")
}

fn record_error(
    answers: &Answers,
    index: usize,
    subject: &str,
    error: PublishError,
) -> Option<String> {
    let refused = std::error::Error::source(&error)
        .and_then(|cause| cause.downcast_ref::<async_nats::jetstream::Error>())
        .map(|refused| (refused.code(), refused.error_code().0));
    let kind = error.kind();
    let text = HandlerError::retry(error).to_string();

    match (kind, refused) {
        (PublishErrorKind::TimedOut | PublishErrorKind::BrokenPipe, _) => return Some(text),
        (PublishErrorKind::StreamNotFound, _) => answers.unreachable(index, no_stream(subject)),
        (PublishErrorKind::MaxPayloadExceeded, _) | (_, Some((_, TOO_LARGE_FOR_STREAM))) => {
            answers.set(index, Outcome::Discard(text));
        }
        (_, Some((UNAVAILABLE, _) | (_, ACCOUNT_FULL | DUPLICATE_IN_PROCESS))) => {
            answers.unreachable(index, format!("the subject `{subject}` takes no message: {text}"));
        }
        _ => answers.set(index, Outcome::Retry(text)),
    }
    None
}
