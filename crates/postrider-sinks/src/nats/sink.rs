//! The NATS sink: sends messages in order on one connection and awaits their acknowledgements
//! together.
//!
//! A disconnected client would buffer messages, so it is never given any; if connecting fails, the
//! batch is reported as unreachable. Messages already queued when a connection breaks may still be
//! sent on the next one. The stream deduplicates them by id, and the sink reports them as
//! duplicates.

use std::time::Duration;

use async_nats::HeaderMap;
use async_nats::connection::State;
use async_nats::jetstream::context::{
    Context, GetStreamByNameErrorKind, PublishError, PublishErrorKind,
};
use async_nats::jetstream::message::PublishMessage;
use async_nats::jetstream::publish::PublishAck;
use futures_util::StreamExt as _;
use futures_util::future::join_all;
use postrider_core::cloudevents::{Envelope, header_value};
use postrider_core::{
    Answers, BoxFuture, HandlerError, Invalid, Outcome, Outgoing, Settings, Sink, Template,
};
use tokio::sync::Mutex;

use super::server::Server;
use super::subject;

/// JetStream's error code for a message that exceeds the stream's size limit.
const TOO_LARGE_FOR_STREAM: u64 = 10_054;
/// JetStream's error code for an account whose storage is full.
const ACCOUNT_FULL: u64 = 10_002;
/// JetStream's status when it is temporarily unavailable.
const UNAVAILABLE: usize = 503;
/// The timeout for looking up a subject's stream.
const LOOKUP_MAX: Duration = Duration::from_secs(2);

/// A sink that publishes to a JetStream subject.
pub(super) struct Nats {
    server: Server,
    subject: Template,
    envelope: Envelope,
    /// Whether messages have no attributes, so that only `Nats-Msg-Id` carries the event id.
    is_plain: bool,
    context: Mutex<Option<Context>>,
}

impl Nats {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        let template = Template::parse("subject", settings.text("subject"))?;
        subject::check(&template.sample()).map_err(|problem| Invalid::new("subject", problem))?;
        Ok(Self {
            server: Server::of(settings)?,
            subject: template,
            envelope: Envelope::of(settings)?,
            is_plain: settings.text("format") == "plain",
            context: Mutex::new(None),
        })
    }

    /// Returns the connection, replacing it if it was lost. The client reconnects too, but neither
    /// reports why it fails nor rereads `ca_file`.
    async fn context(&self) -> Result<Context, HandlerError> {
        let mut cached = self.context.lock().await;
        if let Some(context) = &*cached
            && context.client().connection_state() == State::Connected
        {
            return Ok(context.clone());
        }
        let context = self.server.connect().await?;
        *cached = Some(context.clone());
        Ok(context)
    }

    /// Builds an event's subject and message, or explains why it cannot be sent.
    fn message(&self, outgoing: &Outgoing) -> Result<(String, PublishMessage), String> {
        let event = &outgoing.event;
        let subject = self.subject.render(event, subject::ESCAPE);
        subject::check(&subject).map_err(|problem| format!("the subject `{subject}` {problem}"))?;

        let message = self.envelope.message(event, outgoing.is_replay);
        let mut headers = HeaderMap::new();
        for (name, value) in message.headers.iter().filter(|(name, _)| !is_control_header(name)) {
            headers.insert(name.as_str(), header_value(value).as_str());
        }
        for (name, value) in &message.attributes {
            headers.insert(format!("ce-{name}").as_str(), header_value(value).as_str());
        }
        headers.insert("content-type", message.content_type);
        if !message.attributes.is_empty() {
            // The header defined by the CloudEvents NATS binding.
            headers.insert("ce-datacontenttype", message.content_type);
        }

        let publish = PublishMessage::build().headers(headers).payload(message.body.into());
        let publish = match (outgoing.is_replay, self.is_plain) {
            (true, _) if outgoing.replay_id().is_some() => {
                publish.message_id(delivery_id(outgoing))
            }
            // A redelivery gets no id: with its usual one, the stream would drop it as a duplicate.
            (true, _) => publish,
            (false, true) => publish.message_id(event.id.to_string()),
            (false, false) => publish.message_id(delivery_id(outgoing)),
        };
        Ok((subject, publish))
    }

    /// Resends a message under its delivery id if the stream deduplicated it by event id against
    /// another subscription's copy.
    async fn resend_on_collision(
        &self,
        context: &Context,
        ack: PublishAck,
        outgoing: &Outgoing,
    ) -> Result<PublishAck, PublishError> {
        let other = |error: String| PublishError::with_source(PublishErrorKind::Other, error);
        let (subject, message) = self.message(outgoing).map_err(other)?;
        let stored = async {
            let stream = context.get_stream_no_info(&ack.stream).await.ok()?;
            stream.get_raw_message(ack.sequence).await.ok()
        };

        let is_ours = match stored.await {
            Some(stored) => stored.subject.as_str() == subject,
            // The stream is not readable. The copy can only be ours if this is a retry.
            None => outgoing.attempt > 1,
        };
        if is_ours {
            return Ok(ack);
        }

        let message = message.message_id(delivery_id(outgoing));
        context.send_publish(subject, message).await?.await
    }
}

impl Sink for Nats {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let Some(context) = answers.connected(self.context()).await else { return };

            let mut waiting = Vec::with_capacity(batch.len());
            for (index, outgoing) in batch.iter().enumerate() {
                let (subject, message) = match self.message(outgoing) {
                    Ok(message) => message,
                    Err(problem) => {
                        answers.set(index, Outcome::Discard(problem));
                        continue;
                    }
                };
                let sent = context.send_publish(subject.clone(), message).await;
                let context = &context;
                waiting.push(async move {
                    let response = match sent {
                        Ok(sent) => sent.await,
                        Err(error) => Err(error),
                    };
                    let response = match response {
                        Ok(ack) if ack.duplicate && self.is_plain => {
                            self.resend_on_collision(context, ack, outgoing).await
                        }
                        Err(error) => Err(explain_timeout(context, &subject, error).await),
                        response => response,
                    };
                    record_outcome(answers, index, &subject, response)
                });
            }

            let silence = join_all(waiting).await.into_iter().flatten().next();
            if let Some(reason) = silence {
                *self.context.lock().await = answers.lost(&reason, self.server.connect()).await;
            }
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async move {
            let context = self.context().await?;
            let server = context.client().server_info();
            let server = format!("NATS {} at {}:{}", server.version, server.host, server.port);

            let Some(subject) = self.subject.fixed() else {
                // The subject depends on the event, so only check that some stream exists.
                return match context.stream_names().next().await.transpose()? {
                    Some(_) => Ok(format!("{server} has streams")),
                    None => Err(format!("{server} has no stream").into()),
                };
            };
            let stream = context.stream_by_subject(subject).await.map_err(|error| {
                HandlerError::retry(format!("{server}: no stream covers `{subject}`: {error}"))
            })?;
            Ok(format!("{server}: the stream `{stream}` covers `{subject}`"))
        })
    }
}

/// Checks whether a timeout was caused by a missing stream. The server reports that directly only
/// if the subject has no subscribers; with a plain subscriber, the publish times out.
async fn explain_timeout(context: &Context, subject: &str, error: PublishError) -> PublishError {
    if error.kind() != PublishErrorKind::TimedOut {
        return error;
    }
    match tokio::time::timeout(LOOKUP_MAX, context.stream_by_subject(subject)).await {
        Ok(Err(lookup)) if lookup.kind() == GetStreamByNameErrorKind::NotFound => {
            PublishErrorKind::StreamNotFound.into()
        }
        _ => error,
    }
}

/// Returns the deduplication id. It includes the subscription, so that subscriptions sharing a
/// stream each get a copy.
fn delivery_id(outgoing: &Outgoing) -> String {
    // The stream stores an event once more for each replay, and still drops a repeated attempt.
    let replay = outgoing.replay_id().map(|id| format!(":{id}")).unwrap_or_default();
    format!("{}.{}{replay}", outgoing.event.id, outgoing.subscription)
}

/// Returns whether JetStream would act on a header, such as `Nats-Rollup`, which deletes stored
/// messages. These are omitted, because older servers match them even behind a prefix.
fn is_control_header(name: &str) -> bool {
    const PREFIX: &str = "nats-";
    name.get(..PREFIX.len()).is_some_and(|start| start.eq_ignore_ascii_case(PREFIX))
}

/// Records the event's outcome for a publish result. Returns the error if no response arrived.
fn record_outcome(
    answers: &Answers,
    index: usize,
    subject: &str,
    response: Result<PublishAck, PublishError>,
) -> Option<String> {
    let error = match response {
        Ok(stored) if stored.duplicate => {
            answers.duplicate(index);
            return None;
        }
        Ok(_) => {
            answers.set(index, Outcome::Done(None));
            return None;
        }
        Err(error) => error,
    };

    let refused = std::error::Error::source(&error)
        .and_then(|cause| cause.downcast_ref::<async_nats::jetstream::Error>())
        .map(|refused| (refused.code(), refused.error_code().0));
    let kind = error.kind();
    let text = HandlerError::retry(error).to_string();

    match (kind, refused) {
        (PublishErrorKind::TimedOut | PublishErrorKind::BrokenPipe, _) => return Some(text),
        (PublishErrorKind::StreamNotFound, _) => {
            answers.unreachable(index, format!("no stream covers the subject `{subject}`"));
        }
        (PublishErrorKind::MaxPayloadExceeded, _) | (_, Some((_, TOO_LARGE_FOR_STREAM))) => {
            answers.set(index, Outcome::Discard(text));
        }
        (_, Some((UNAVAILABLE, _) | (_, ACCOUNT_FULL))) => answers.unreachable(index, text),
        _ => answers.set(index, Outcome::Retry(text)),
    }
    None
}
