//! Keeps a subject whose messages get no answer from delaying a batch.
//!
//! The server says that a subject has no stream only if it has no subscriber either. It says
//! nothing if the stream has no leader, or if the login may not publish to the subject. So silence
//! is followed by a lookup of the stream, whose answer shows that the connection is sound.
//!
//! The wait ends early if there is no stream, or if the subject or the stream was silent before.
//! The message has then reached the server, so no later one can overtake it. An acknowledgement
//! that still arrives ends the suspicion, so a slow stream is not given up on twice.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_nats::jetstream::context::{
    Context, GetStreamByNameErrorKind, PublishAckFuture, PublishError, PublishErrorKind,
};
use async_nats::jetstream::publish::PublishAck;
use tokio::sync::OnceCell;
use tokio::time::{Instant, sleep, timeout};

use super::answer;

/// The timeout for looking up a subject's stream, or a message in it.
pub(super) const LOOKUP_MAX: Duration = Duration::from_secs(2);
/// How long an acknowledgement is awaited before the lookup, and at least how long after it.
const PATIENCE: Duration = Duration::from_millis(500);
/// The same for a subject that was silent before, because the batch's other events wait as long.
const PATIENCE_SHORT: Duration = Duration::from_millis(20);
/// How long the events of a subject are not sent, after a wait for it has ended early.
const PAUSE: Duration = Duration::from_secs(5);
/// How many subjects are remembered.
const SUBJECTS_MAX: usize = 10_000;

/// The result of a publish, or the error of a subject that is silent on a sound connection.
pub(super) type Heard = Result<Result<PublishAck, PublishError>, String>;

/// The subjects and streams of a sink that have given no answer since their last silence.
#[derive(Clone, Default)]
pub(super) struct Silences(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    /// The error of each subject, and the end of its pause.
    subjects: HashMap<String, (String, Instant)>,
    streams: HashSet<String>,
    /// Whether a stream has answered that lookups do not find, such as one of another account.
    has_hidden_streams: bool,
}

/// What the server says about a subject.
#[derive(Clone)]
enum Coverage {
    Stream(String),
    NoStream,
}

/// The lookups of one batch, one for each subject.
#[derive(Default)]
pub(super) struct Lookups(Mutex<HashMap<String, Arc<OnceCell<Option<Coverage>>>>>);

impl Silences {
    /// Returns the error of a subject whose events are not to be sent now.
    pub(super) fn pause_of(&self, subject: &str) -> Option<String> {
        let state = self.state();
        let (error, until) = state.subjects.get(subject)?;
        (Instant::now() < *until).then(|| error.clone())
    }

    /// Waits for the answer to a message.
    pub(super) async fn hear(
        &self,
        context: &Context,
        lookups: &Lookups,
        subject: &str,
        sent: PublishAckFuture,
    ) -> Heard {
        let mut sent = sent.into_future();
        let response = tokio::select! {
            biased;
            response = &mut sent => response,
            coverage = self.until_hopeless(context, lookups, subject) => {
                let error = self.note_silence(subject, &coverage, PAUSE);
                tokio::spawn(self.clone().hear_late(subject.to_owned(), coverage, sent));
                return Err(error);
            }
        };

        match &response {
            Ok(ack) => self.note_answer(subject, ack),
            Err(error) if error.kind() == PublishErrorKind::TimedOut => {
                // The connection may have broken since the first lookup. A change of leader also
                // loses messages, so the subject gets no pause yet.
                if let Some(coverage) = Box::pin(look_up(context, subject)).await {
                    return Err(self.note_silence(subject, &coverage, Duration::ZERO));
                }
            }
            Err(_) => {}
        }
        Ok(response)
    }

    /// Returns once no answer is to be expected for a subject. Otherwise it never returns.
    async fn until_hopeless(
        &self,
        context: &Context,
        lookups: &Lookups,
        subject: &str,
    ) -> Coverage {
        let patience = self.patience_for(subject);
        sleep(patience).await;
        let lookup = lookups.of(subject);
        let coverage = Box::pin(lookup.get_or_init(|| look_up(context, subject))).await.clone();
        sleep(patience).await;

        match coverage {
            Some(coverage) if self.is_suspect(subject, &coverage) => coverage,
            _ => std::future::pending().await,
        }
    }

    fn patience_for(&self, subject: &str) -> Duration {
        if self.state().subjects.contains_key(subject) { PATIENCE_SHORT } else { PATIENCE }
    }

    fn is_suspect(&self, subject: &str, coverage: &Coverage) -> bool {
        let state = self.state();
        state.subjects.contains_key(subject)
            || match coverage {
                Coverage::Stream(stream) => state.streams.contains(stream),
                Coverage::NoStream => !state.has_hidden_streams,
            }
    }

    /// Waits for the answer to a message whose event already has its result.
    async fn hear_late(
        self,
        subject: String,
        coverage: Coverage,
        sent: impl Future<Output = Result<PublishAck, PublishError>>,
    ) {
        let Ok(ack) = sent.await else { return };
        self.note_answer(&subject, &ack);
        self.state().has_hidden_streams |= matches!(coverage, Coverage::NoStream);
    }

    fn note_answer(&self, subject: &str, ack: &PublishAck) {
        let mut state = self.state();
        if !state.subjects.is_empty() {
            state.subjects.remove(subject);
        }
        if !state.streams.is_empty() {
            state.streams.remove(&ack.stream);
        }
    }

    /// Remembers that a subject is silent, and returns the error for its events.
    fn note_silence(&self, subject: &str, coverage: &Coverage, pause: Duration) -> String {
        let mut state = self.state();
        if state.subjects.len() >= SUBJECTS_MAX {
            state.subjects.clear();
            state.streams.clear();
        }

        let error = match coverage {
            Coverage::NoStream => answer::no_stream(subject),
            Coverage::Stream(stream) => {
                state.streams.insert(stream.clone());
                format!(
                    "the stream `{stream}` does not answer for the subject `{subject}`; check that \
                     it has a leader, and that the login may publish to the subject"
                )
            }
        };
        state.subjects.insert(subject.to_owned(), (error.clone(), Instant::now() + pause));
        error
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Lookups {
    fn of(&self, subject: &str) -> Arc<OnceCell<Option<Coverage>>> {
        let mut lookups = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(lookups.entry(subject.to_owned()).or_default())
    }
}

/// Asks for the stream of a subject. Returns `None` if JetStream does not say.
async fn look_up(context: &Context, subject: &str) -> Option<Coverage> {
    match timeout(LOOKUP_MAX, context.stream_by_subject(subject)).await.ok()? {
        Ok(stream) => Some(Coverage::Stream(stream)),
        Err(error) if error.kind() == GetStreamByNameErrorKind::NotFound => {
            Some(Coverage::NoStream)
        }
        Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_silence_shortens_the_wait_only_for_its_subject_and_until_that_answers() {
        let silences = Silences::default();
        silences.note_silence("a", &Coverage::NoStream, PAUSE);
        assert_eq!(["a", "b"].map(|it| silences.patience_for(it)), [PATIENCE_SHORT, PATIENCE]);

        silences.note_answer("a", &PublishAck::default());
        assert_eq!(silences.patience_for("a"), PATIENCE);
    }
}
