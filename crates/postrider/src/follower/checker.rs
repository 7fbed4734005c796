//! The task of a follower, which checks the jobs of all its waiters.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_postgres::Client;

use crate::model::awaited::NO_JOB_HINT;
use crate::sql::calls::{self, Call, CallTexts};
use crate::{Database, Error, ErrorKind, JobRef, JobState, LogEntry, Schema};

/// The longest pause between checks. It is the only one while notifications get through.
const POLL_MAX: Duration = Duration::from_millis(250);
/// Without notifications, the pause is a quarter of the newest waiter's age, and at least this.
const POLL_MIN: Duration = Duration::from_millis(20);
/// The pause after a check that has failed.
const RETRY_AFTER: Duration = Duration::from_millis(500);
const ANNOUNCE_EVERY: Duration = Duration::from_secs(20);
/// How long the connection stays open without a waiter.
const CLOSE_AFTER: Duration = Duration::from_secs(300);
/// Above this many waiters, a check is followed by a pause that is as long as the check was.
const FEW_WAITERS: usize = 50;
/// No tenant or kind is longer.
const NAME_BYTES_MAX: usize = 255;

/// Which jobs a follower finds.
#[derive(Clone, Copy)]
pub(super) enum Reach {
    /// Enqueued jobs of the tenant and the kind that the waiter names, as for an application.
    NamedJobs,
    /// All jobs and deliveries, as for an operator.
    AllJobs,
}

/// A request of `follow_jobs`.
#[derive(Debug, Serialize)]
pub(super) struct Question {
    job_id: i64,
    tenant: String,
    kind: Option<String>,
    after: Option<i32>,
}

impl Question {
    /// Refuses a name that would fail the statement of all waiters.
    pub(super) fn new(job: JobRef<'_>, after: Option<i32>) -> Result<Self, Error> {
        for (field, name) in [("tenant", job.tenant), ("kind", job.kind.unwrap_or_default())] {
            if name.len() > NAME_BYTES_MAX || name.contains('\0') {
                let message = format!("{field}: is too long, or contains a NUL character");
                return Err(Error::new(ErrorKind::Invalid, message).with_field(field));
            }
        }

        let kind = job.kind.map(str::to_owned);
        Ok(Self { job_id: job.id, tenant: job.tenant.to_owned(), kind, after })
    }

    fn not_found(&self, reach: Reach) -> Error {
        let of_kind = self.kind.as_ref().map(|kind| format!(" of the kind {kind}"));
        let (owner, advice) = match reach {
            Reach::AllJobs => ("", ""),
            Reach::NamedJobs if self.tenant.is_empty() => {
                (" without a tenant", "pass its tenant, and ")
            }
            Reach::NamedJobs => (" in this tenant", "pass its tenant, and "),
        };

        let message =
            format!("there is no job {}{}{owner}", self.job_id, of_kind.unwrap_or_default());
        Error::new(ErrorKind::NotFound, message).with_hint(format!("{advice}{NO_JOB_HINT}"))
    }
}

/// The result of `follow_jobs`.
#[derive(Deserialize)]
struct Checked {
    answers: Vec<Answer>,
    /// Whether the later requests were left out, because the answers are large.
    is_cut: bool,
}

/// The answer to one request.
#[derive(Deserialize)]
struct Answer {
    place: usize,
    state: Option<JobState>,
    output: Option<Box<RawValue>>,
    error: Option<String>,
    reason: Option<String>,
    entries: Option<Vec<LogEntry>>,
}

/// A job that has ended, or has new entries.
#[derive(Debug)]
pub(super) struct News {
    pub(super) state: JobState,
    pub(super) output: Option<Box<RawValue>>,
    pub(super) error: Option<String>,
    /// The name of an [`crate::EndReason`], or of one that a later release has added.
    pub(super) reason: Option<String>,
    pub(super) entries: Vec<LogEntry>,
}

#[derive(Debug)]
pub(super) struct Waiter {
    pub(super) question: Question,
    pub(super) began: Instant,
    pub(super) deadline: Instant,
    /// Gets `None` after the deadline.
    pub(super) reply: oneshot::Sender<Result<Option<News>, Error>>,
}

/// What the notifications of a connection have said.
#[derive(Default)]
struct Heard {
    /// Asks for a check.
    hint: Notify,
    /// Whether an engine has answered the last announcement.
    is_answered: AtomicBool,
    /// Whether an engine has begun to listen since then.
    has_new_engine: AtomicBool,
}

impl Heard {
    fn note(&self, payload: &str) {
        let flag = match payload {
            "news" => &self.is_answered,
            "hello" => &self.has_new_engine,
            _ => return,
        };
        flag.store(true, Ordering::Release);
        self.hint.notify_one();
    }
}

pub(super) struct Checker {
    database: Database,
    schema: Schema,
    reach: Reach,
    texts: CallTexts,
    client: Option<Client>,
    announced_at: Option<Instant>,
    heard: Arc<Heard>,
    waiters: Vec<Waiter>,
}

impl Checker {
    pub(super) fn new(database: &Database, schema: &Schema, reach: Reach) -> Self {
        Self {
            database: database.clone().with_purpose("follow"),
            schema: schema.clone(),
            reach,
            texts: CallTexts::new(schema),
            client: None,
            announced_at: None,
            heard: Arc::default(),
            waiters: Vec::new(),
        }
    }

    /// Serves waiters until no more can arrive.
    pub(super) async fn run(mut self, mut arrivals: mpsc::UnboundedReceiver<Waiter>) {
        loop {
            let arrived = if self.waiters.is_empty() {
                let Ok(arrived) = timeout(CLOSE_AFTER, arrivals.recv()).await else {
                    self.client = None;
                    continue;
                };
                Some(arrived)
            } else {
                tokio::select! {
                    arrived = arrivals.recv() => Some(arrived),
                    () = self.heard.hint.notified() => None,
                    () = sleep_until(self.next_poll()) => None,
                }
            };
            match arrived {
                Some(None) => return,
                waiter => self.waiters.extend(waiter.flatten()),
            }

            self.waiters.extend(std::iter::from_fn(|| arrivals.try_recv().ok()));
            self.waiters.retain(|waiter| !waiter.reply.is_closed());
            if !self.waiters.is_empty() {
                self.round().await;
            }
        }
    }

    fn next_poll(&self) -> Instant {
        let youngest = self.waiters.last().map_or(POLL_MAX, |waiter| waiter.began.elapsed());
        let is_notified = self.heard.is_answered.load(Ordering::Acquire);
        let pause = if is_notified { POLL_MAX } else { (youngest / 4).clamp(POLL_MIN, POLL_MAX) };

        let deadlines = self.waiters.iter().map(|waiter| waiter.deadline);
        deadlines.fold(Instant::now() + pause, Instant::min)
    }

    /// Checks once, and replies to the waiters that have news or whose time is over.
    async fn round(&mut self) {
        let began = Instant::now();
        let is_over = |waiter: &mut Waiter| waiter.deadline <= began;

        match self.check().await {
            Ok(Checked { answers, is_cut }) => {
                self.reply(answers);
                if is_cut {
                    self.heard.hint.notify_one();
                }
                for waiter in self.waiters.extract_if(.., |waiter| !is_cut && is_over(waiter)) {
                    drop(waiter.reply.send(Ok(None)));
                }

                if self.waiters.len() > FEW_WAITERS {
                    sleep(began.elapsed().min(POLL_MAX)).await;
                }
            }
            Err(error) => {
                self.client = None;
                let is_lasting = !error.is_transient();
                for waiter in self.waiters.extract_if(.., |waiter| is_lasting || is_over(waiter)) {
                    drop(waiter.reply.send(Err(error.duplicate())));
                }
                if !self.waiters.is_empty() {
                    sleep(RETRY_AFTER).await;
                }
            }
        }
    }

    /// Replies to the waiters of some answers, which are in the order of their places.
    fn reply(&mut self, answers: Vec<Answer>) {
        for Answer { place, state, output, error, reason, entries } in answers.into_iter().rev() {
            let Waiter { question, reply, .. } = self.waiters.remove(place);
            let entries = entries.unwrap_or_default();
            let news = state.map(|state| News { state, output, error, reason, entries });
            drop(reply.send(news.map(Some).ok_or_else(|| question.not_found(self.reach))));
        }
    }

    async fn check(&mut self) -> Result<Checked, Error> {
        // The server may have closed a connection that was unused.
        let client = match self.client.take().filter(|client| !client.is_closed()) {
            Some(client) => client,
            None => Box::pin(self.connect()).await?,
        };

        let questions = Vec::from_iter(self.waiters.iter().map(|waiter| &waiter.question));
        let requests = serde_json::to_string(&questions).map_err(unexpected)?;
        let announces = self.take_announcement().to_string();
        let requests = Some(requests.as_str());
        let announces = Some(announces.as_str());
        let call = match self.reach {
            Reach::NamedJobs => Call::from(calls::FollowJobs { requests, announces }),
            Reach::AllJobs => Call::from(calls::FollowAnyJobs { requests, announces }),
        };

        let text = self.texts.of(&call);
        let parameters = call.typed();
        let query = async { Ok(client.query_typed(text, &parameters).await?) };
        let rows = self.database.in_time(query).await?;
        self.client = Some(client);

        let answers: &str = rows.first().map_or(Ok(""), |row| row.try_get(0))?;
        serde_json::from_str(answers).map_err(unexpected)
    }

    /// Returns whether the next check must announce the follower.
    fn take_announcement(&mut self) -> bool {
        let is_due = self.heard.has_new_engine.swap(false, Ordering::AcqRel)
            || self.announced_at.is_none_or(|at| at.elapsed() > ANNOUNCE_EVERY);
        if is_due {
            self.announced_at = Some(Instant::now());
            self.heard.is_answered.store(false, Ordering::Release);
        }
        is_due
    }

    async fn connect(&mut self) -> Result<Client, Error> {
        let heard = Arc::clone(&self.heard);
        let client = self.database.connect_with_listener(move |word| heard.note(word)).await?;

        let listen = include_str!("../../sql/session/listen.sql");
        let listen = listen.replace("{channel_name}", &self.schema.channel());
        self.database.in_time(async { Ok(client.batch_execute(&listen).await?) }).await?;

        self.announced_at = None;
        Ok(client)
    }
}

fn unexpected(error: serde_json::Error) -> Error {
    Error::new(ErrorKind::Bug, "`follow_jobs` has unexpected JSON").with_source(error)
}
