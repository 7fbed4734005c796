//! The NATS sink: sends messages in order on one connection and awaits their acknowledgements
//! together.
//!
//! A disconnected client would buffer messages, so it is never given any; if connecting fails, the
//! batch is reported as unreachable. Messages already queued when a connection breaks may still be
//! sent on the next one. The stream deduplicates them by id, and the sink reports them as
//! duplicates.

use std::sync::Arc;

use async_nats::connection::State;
use async_nats::header::NATS_MESSAGE_ID;
use async_nats::jetstream::context::{Context, PublishError, PublishErrorKind};
use async_nats::jetstream::message::PublishMessage;
use async_nats::jetstream::publish::PublishAck;
use async_nats::{HeaderMap, HeaderName, Subject};
use futures_util::StreamExt as _;
use futures_util::future::join_all;
use postrider_core::cloudevents::{Envelope, Format, header_value, into_header_value};
use postrider_core::{
    Answers, BoxFuture, Event, HandlerError, Invalid, Outcome, Outgoing, Settings, Sink, Template,
};
use tokio::sync::Mutex;
use uuid::Uuid;

use super::server::Server;
use super::silence::{LOOKUP_MAX, Lookups, Silences};
use super::{answer, subject};

const CONTENT_TYPE: HeaderName = HeaderName::from_static("content-type");
/// The header for the content type that the CloudEvents NATS binding defines.
const DATA_CONTENT_TYPE: HeaderName = HeaderName::from_static("ce-datacontenttype");
/// The header that counts the control headers that were left out. It cannot name them, because
/// older servers would find them there too.
const OMITTED: HeaderName = HeaderName::from_static("postrider-omitted");

/// A sink that publishes to a JetStream subject.
pub(super) struct Nats {
    server: Server,
    subject: Template,
    /// The subject of all events, if the template has no placeholders.
    fixed_subject: Option<Subject>,
    envelope: Envelope,
    /// Whether messages have no attributes, so that only `Nats-Msg-Id` carries the event id.
    is_plain: bool,
    has_raw_headers: bool,
    context: Mutex<Option<Arc<Context>>>,
    silences: Silences,
}

impl Nats {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        let template = Template::parse("subject", settings.text("subject"))?;
        subject::check(&template.sample()).map_err(|problem| Invalid::new("subject", problem))?;
        Ok(Self {
            server: Server::of(settings)?,
            fixed_subject: template.fixed().map(Subject::from),
            subject: template,
            envelope: Envelope::of(settings)?,
            is_plain: settings.text("format") == "plain",
            has_raw_headers: settings.flag("raw_headers"),
            context: Mutex::new(None),
            silences: Silences::default(),
        })
    }

    /// Returns the connection, replacing it if it was lost. The client reconnects too, but neither
    /// reports why it fails nor rereads `ca_file`.
    async fn context(&self) -> Result<Arc<Context>, HandlerError> {
        let mut cached = self.context.lock().await;
        if let Some(context) = &*cached
            && context.client().connection_state() == State::Connected
        {
            return Ok(Arc::clone(context));
        }

        // Connecting is boxed, because its large future would be allocated for every batch.
        let context = Arc::new(Box::pin(self.server.connect()).await?);
        *cached = Some(Arc::clone(&context));
        Ok(context)
    }

    /// Builds an event's subject and message, or explains why it cannot be sent.
    fn message(&self, outgoing: &Outgoing) -> Result<(Subject, PublishMessage), String> {
        let subject = self.subject_of(&outgoing.event)?;
        let (content_type, body) = self.envelope.body(&outgoing.event, outgoing.is_replay);

        let headers = self.headers(outgoing, content_type);
        let message = PublishMessage::build().headers(headers).payload(body.into_owned().into());
        Ok((subject, message))
    }

    /// Returns an event's subject, or explains why it is invalid.
    fn subject_of(&self, event: &Event) -> Result<Subject, String> {
        if let Some(subject) = &self.fixed_subject {
            return Ok(subject.clone());
        }

        let subject = self.subject.render(event, subject::ESCAPE);
        subject::check(&subject).map_err(|problem| format!("the subject `{subject}` {problem}"))?;
        Ok(subject.into())
    }

    /// Builds a message's headers. The client copies a `&str`, so it gets static names and owned
    /// values where those exist.
    fn headers(&self, outgoing: &Outgoing, content_type: &str) -> HeaderMap {
        let event = &outgoing.event;
        let mut headers = HeaderMap::new();

        let mut omitted = 0_usize;
        for (name, value) in &event.headers {
            if is_control_header(name) {
                omitted += 1;
            } else if self.has_raw_headers && !value.contains(['\r', '\n']) {
                // A line break would have ended the header.
                headers.insert(name.as_str(), value.as_str());
            } else {
                headers.insert(name.as_str(), header_value(value));
            }
        }
        if omitted > 0 {
            headers.insert(OMITTED, omitted.to_string().as_str());
        }

        for (name, value) in self.envelope.header_attributes(event, outgoing.is_replay) {
            headers.insert(HeaderName::from_static(name.with_hyphen), into_header_value(value));
        }
        headers.insert(CONTENT_TYPE, content_type);
        if self.envelope.format() == Format::Binary {
            headers.insert(DATA_CONTENT_TYPE, content_type);
        }

        if let Some(id) = self.message_id(outgoing) {
            headers.insert(NATS_MESSAGE_ID, id);
        }
        headers
    }

    /// Returns the id under which a message is first sent.
    fn message_id(&self, outgoing: &Outgoing) -> Option<String> {
        match (outgoing.is_replay, self.is_plain) {
            (true, _) if outgoing.replay_id().is_some() => Some(delivery_id(outgoing)),
            // A redelivery gets no id: with its usual one, the stream would drop it as a duplicate.
            (true, _) => None,
            (false, true) => Some(outgoing.event.id.to_string()),
            (false, false) => Some(delivery_id(outgoing)),
        }
    }

    /// Sends a message again under another id, for as long as the stream calls it a duplicate
    /// without showing that it has this message. The caller judges the last answer.
    async fn resend_if_unproven(
        &self,
        context: &Context,
        mut ack: PublishAck,
        subject: &str,
        outgoing: &Outgoing,
    ) -> Result<PublishAck, PublishError> {
        let resend = async |id: String| {
            let other = |error: String| PublishError::with_source(PublishErrorKind::Other, error);
            let (subject, message) = self.message(outgoing).map_err(other)?;
            context.send_publish(subject, message.message_id(id)).await?.await
        };

        // A plain message's id is the event's, which another sender may have used.
        if ack.duplicate && self.is_plain && !has_message(context, &ack, subject, outgoing).await {
            ack = resend(delivery_id(outgoing)).await?;
        }

        // The id of a refused message would stay unusable for the stream's whole duplicate window.
        if ack.duplicate && !answer::is_proof(&ack) {
            ack = resend(format!("{}.{}", delivery_id(outgoing), Uuid::new_v4().simple())).await?;
        }
        Ok(ack)
    }
}

impl Sink for Nats {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let Some(context) = answers.connected(self.context()).await else { return };

            let lookups = &Lookups::default();
            let mut waiting = Vec::with_capacity(batch.len());
            for (index, outgoing) in batch.iter().enumerate() {
                let (subject, message) = match self.message(outgoing) {
                    Ok(message) => message,
                    Err(problem) => {
                        answers.set(index, Outcome::Discard(problem));
                        continue;
                    }
                };
                if let Some(error) = self.silences.pause_of(&subject) {
                    answers.unreachable(index, error);
                    continue;
                }

                answers.before_send().await;
                let sent = context.send_publish(subject.clone(), message).await;
                let context = &context;
                waiting.push(async move {
                    let heard = match sent {
                        Ok(sent) => self.silences.hear(context, lookups, &subject, sent).await,
                        Err(error) => Ok(Err(error)),
                    };
                    let response = match heard {
                        Ok(Ok(ack)) if !ack.duplicate => Ok(ack),
                        // The rare step is boxed, or every event would carry its large future.
                        Ok(Ok(ack)) => {
                            Box::pin(self.resend_if_unproven(context, ack, &subject, outgoing))
                                .await
                        }
                        Ok(Err(error)) => Err(error),
                        Err(silence) => {
                            answers.unreachable(index, silence);
                            return None;
                        }
                    };
                    answer::record(answers, index, &subject, response)
                });
            }

            let silence = join_all(waiting).await.into_iter().flatten().next();
            if let Some(reason) = silence {
                let context = answers.lost(&reason, self.server.connect()).await;
                *self.context.lock().await = context.map(Arc::new);
            }
        })
    }

    fn is_portable(&self) -> bool {
        true
    }

    fn unchecked(&self) -> Option<&'static str> {
        Some(match self.subject.fixed() {
            Some(_) => "whether the login may publish to the subject",
            None => "whether a stream covers each subject, and whether the login may publish to it",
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

/// Returns whether the stream shows a message for `subject`, and from the database of `sent`, at
/// the acknowledged sequence number.
async fn has_message(context: &Context, ack: &PublishAck, subject: &str, sent: &Outgoing) -> bool {
    if !answer::is_proof(ack) {
        return false;
    }

    let stored = async {
        let stream = context.get_stream_no_info(&ack.stream).await.ok()?;
        stream.get_raw_message(ack.sequence).await.ok()
    };
    // A login that may not read the stream gets no answer.
    let stored = tokio::time::timeout(LOOKUP_MAX, stored).await.ok().flatten();
    stored.is_some_and(|stored| {
        let database = stored.headers.get(postrider_core::DATABASE_HEADER);
        stored.subject.as_str() == subject
            && database.map(async_nats::HeaderValue::as_str) == sent.event.database()
    })
}

/// Returns the deduplication id. It includes the sender, so that subscriptions and databases that
/// share a stream each get a copy.
fn delivery_id(outgoing: &Outgoing) -> String {
    // The stream stores an event once more for each replay, and still drops a repeated attempt.
    let replay = outgoing.replay_id().map(|id| format!(":{id}")).unwrap_or_default();

    let mut buffer = Uuid::encode_buffer();
    let event_id: &str = outgoing.event.id.hyphenated().encode_lower(&mut buffer);
    [event_id, ".", &outgoing.sender(), &replay].concat()
}

/// Returns whether JetStream would act on a header, such as `Nats-Rollup`, which deletes stored
/// messages. These are omitted, because older servers match them even behind a prefix.
fn is_control_header(name: &str) -> bool {
    const PREFIX: &str = "nats-";
    name.get(..PREFIX.len()).is_some_and(|start| start.eq_ignore_ascii_case(PREFIX))
}
