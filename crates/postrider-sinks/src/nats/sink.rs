//! The sink: one connection, messages sent in order, acknowledgements awaited together.
//!
//! How it fails: without a connection the events of a batch have reached nobody. What was handed to
//! the client when a connection broke may still be sent on the next one; the stream knows it by its
//! id. Invariants: nothing is handed to a client that has no connection, since it would keep it for
//! later; an acknowledgement for a copy that was there before is told as such.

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

/// The code of JetStream for a message over the limit of its stream.
const TOO_LARGE_FOR_STREAM: u64 = 10_054;
/// The code of JetStream for an account whose storage is full.
const ACCOUNT_FULL: u64 = 10_002;
/// The status of JetStream for what it cannot do at the moment, whatever the message.
const UNAVAILABLE: usize = 503;
/// How long the server may take to say whether a subject has a stream.
const LOOKUP_MAX: Duration = Duration::from_secs(2);

/// A subject of JetStream that takes events.
pub(super) struct Nats {
    server: Server,
    subject: Template,
    envelope: Envelope,
    /// Whether messages have no attributes, so that the id of the event stands nowhere else than in
    /// `Nats-Msg-Id`.
    is_plain: bool,
    context: Mutex<Option<Context>>,
}

impl Nats {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        let template = Template::parse("subject", settings.text("subject"))?;
        subject::check(&template.sample()).map_err(|wrong| Invalid::new("subject", wrong))?;
        Ok(Self {
            server: Server::of(settings)?,
            subject: template,
            envelope: Envelope::of(settings)?,
            is_plain: settings.text("format") == "plain",
            context: Mutex::new(None),
        })
    }

    /// The connection, made anew when it is lost: the client reconnects too, but neither reports
    /// why it fails nor reads `ca_file` again.
    async fn context(&self) -> Result<Context, HandlerError> {
        let mut held = self.context.lock().await;
        if let Some(context) = &*held
            && context.client().connection_state() == State::Connected
        {
            return Ok(context.clone());
        }
        let context = self.server.connect().await?;
        *held = Some(context.clone());
        Ok(context)
    }

    /// The subject and the message of an event, or why it has none.
    fn message(&self, outgoing: &Outgoing) -> Result<(String, PublishMessage), String> {
        let event = &outgoing.event;
        let subject = self.subject.render(event, subject::ESCAPE);
        subject::check(&subject).map_err(|wrong| format!("the subject `{subject}` {wrong}"))?;
        let message = self.envelope.message(event, outgoing.is_replay);
        let mut headers = HeaderMap::new();
        for (name, value) in message.headers.iter().filter(|(name, _)| !commands_stream(name)) {
            headers.insert(name.as_str(), header_value(value).as_str());
        }
        for (name, value) in &message.attributes {
            headers.insert(format!("ce-{name}").as_str(), header_value(value).as_str());
        }
        headers.insert("content-type", message.content_type);
        if !message.attributes.is_empty() {
            // Where CloudEvents for NATS have it.
            headers.insert("ce-datacontenttype", message.content_type);
        }
        let publish = PublishMessage::build().headers(headers).payload(message.body.into());
        let publish = match (outgoing.is_replay, self.is_plain) {
            // The stream would take a replay for the same publish once more, and drop it.
            (true, _) => publish,
            (false, true) => publish.message_id(event.id.to_string()),
            (false, false) => publish.message_id(delivery_id(outgoing)),
        };
        Ok((subject, publish))
    }

    /// Sends a message whose id is that of its event once more, under the id of its delivery, if
    /// the copy that the stream `had` is that of another subscription.
    async fn apart(
        &self,
        context: &Context,
        had: PublishAck,
        outgoing: &Outgoing,
    ) -> Result<PublishAck, PublishError> {
        let other = |error: String| PublishError::with_source(PublishErrorKind::Other, error);
        let (subject, message) = self.message(outgoing).map_err(other)?;
        let stored = async {
            let stream = context.get_stream_no_info(&had.stream).await.ok()?;
            stream.get_raw_message(had.sequence).await.ok()
        };
        let is_ours = match stored.await {
            Some(stored) => stored.subject.as_str() == subject,
            // We may not read there. Only what was sent before can be ours.
            None => outgoing.attempt > 1,
        };
        if is_ours {
            return Ok(had);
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
                    let answer = match sent {
                        Ok(sent) => sent.await,
                        Err(error) => Err(error),
                    };
                    let answer = match answer {
                        Ok(had) if had.duplicate && self.is_plain => {
                            self.apart(context, had, outgoing).await
                        }
                        Err(error) => Err(explain_timeout(context, &subject, error).await),
                        answer => answer,
                    };
                    note(answers, index, &subject, answer)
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
                // Which subjects there will be is not known, but that there are streams is.
                return match context.stream_names().next().await.transpose()? {
                    Some(_) => Ok(format!("{server} has streams")),
                    None => Err(format!("{server} has no stream").into()),
                };
            };
            let stream = context.stream_by_subject(subject).await.map_err(|error| {
                HandlerError::retry(format!("{server}: no stream takes `{subject}`: {error}"))
            })?;
            Ok(format!("{server}: the stream `{stream}` takes `{subject}`"))
        })
    }
}

/// The server reports a missing stream only if nobody listens on the subject. With a plain
/// subscriber there, the publish times out instead.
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

/// By what a stream knows a repeated publish. Two subscriptions may lead to one stream, and each
/// has a copy there.
fn delivery_id(outgoing: &Outgoing) -> String {
    format!("{}.{}", outgoing.event.id, outgoing.subscription)
}

/// Whether a stream would obey a header, such as `Nats-Rollup`, which deletes what is stored. It is
/// left out: older servers find its name behind any prefix.
fn commands_stream(name: &str) -> bool {
    const PREFIX: &str = "nats-";
    name.get(..PREFIX.len()).is_some_and(|start| start.eq_ignore_ascii_case(PREFIX))
}

/// Notes what the answer to a publish means for the event. Returns why there is no answer, if so.
fn note(
    answers: &Answers,
    index: usize,
    subject: &str,
    answer: Result<PublishAck, PublishError>,
) -> Option<String> {
    let error = match answer {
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
            answers.unreachable(index, format!("no stream takes the subject `{subject}`"));
        }
        (PublishErrorKind::MaxPayloadExceeded, _) | (_, Some((_, TOO_LARGE_FOR_STREAM))) => {
            answers.set(index, Outcome::Discard(text));
        }
        (_, Some((UNAVAILABLE, _) | (_, ACCOUNT_FULL))) => answers.unreachable(index, text),
        _ => answers.set(index, Outcome::Retry(text)),
    }
    None
}
