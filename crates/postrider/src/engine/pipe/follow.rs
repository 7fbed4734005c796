//! A follower for an application in another process; `docs/reference/worker-protocol.md` has the
//! lines.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use tokio::io::{AsyncRead, AsyncWrite, BufReader};
use tokio::task::{AbortHandle, JoinSet};

use super::start::WorkerDeclarations;
use super::{FLUSH_WITHIN, READ_BYTES, invalid_line};
use crate::engine::consume::pipe::{CloseReason, Link, ToWorker, read_line};
use crate::{
    Awaited, Database, Error, ErrorKind, Follower, JobEnd, JobRef, JobState, LogPage, Schema,
};

/// The most databases of a fleet that one application may ask about.
const DATABASES_MAX: usize = 10_000;

/// What every line has.
#[derive(Deserialize)]
struct Typed {
    r#type: String,
    call: u64,
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Await(Asked),
    ReadLog(Asked),
    Forget,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Asked {
    call: u64,
    job_id: i64,
    tenant: Option<String>,
    kind: Option<String>,
    #[serde(default)]
    after: i64,
    timeout_ms: u64,
    database: Option<String>,
}

#[derive(Serialize)]
#[serde(tag = "type", rename = "reply")]
struct Reply {
    call: u64,
    #[serde(flatten)]
    answer: Answer,
}

#[derive(Serialize)]
#[serde(tag = "result", rename_all = "snake_case")]
enum Answer {
    Finished {
        state: JobState,
        output: Option<Box<RawValue>>,
        error: Option<String>,
        reason: Option<String>,
    },
    Entries(LogPage),
    TimedOut,
    Failed {
        code: &'static str,
        message: String,
        hint: Option<String>,
    },
}

impl From<Error> for Answer {
    fn from(error: Error) -> Self {
        let code = match error.kind() {
            ErrorKind::NotFound => "not_found",
            ErrorKind::Busy => "busy",
            ErrorKind::Invalid => "invalid",
            ErrorKind::Unreachable => "unreachable",
            ErrorKind::Schema => "schema",
            ErrorKind::Configuration => "configuration",
            _ => "database",
        };
        let migrate = "check the schema's name, and run `postrider migrate` or start a worker";
        let hint = error.hint().or((error.kind() == ErrorKind::Schema).then_some(migrate));
        Self::Failed { code, message: error.chain(), hint: hint.map(str::to_owned) }
    }
}

/// A [`Follower`] that speaks the protocol of `postrider pipe --follow`.
pub struct FollowerPipe {
    link: Arc<Link>,
    database: Database,
    schema: Schema,
    /// By their URLs; `None` is the application's own database.
    followers: HashMap<Option<String>, Follower>,
    /// Each task answers a request, and returns its number.
    tasks: JoinSet<u64>,
    open_calls: HashMap<u64, AbortHandle>,
}

impl FollowerPipe {
    /// Answers an application's requests until its input ends.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] if the application breaks the protocol.
    pub async fn serve(
        input: impl AsyncRead + Send + Unpin,
        output: impl AsyncWrite + Send + Unpin + 'static,
        database: Database,
        schema: Schema,
    ) -> Result<(), Error> {
        let link = Arc::new(Link::default());
        let writer = Arc::clone(&link);
        let writing = tokio::spawn(async move { writer.write(output).await });

        let mut pipe = Self {
            link,
            database,
            schema,
            followers: HashMap::new(),
            tasks: JoinSet::new(),
            open_calls: HashMap::new(),
        };
        let ended = pipe.read(input).await;

        pipe.link.hang_up(CloseReason::ByWorker);
        let _ = tokio::time::timeout(FLUSH_WITHIN, writing).await;
        ended
    }

    async fn read(&mut self, input: impl AsyncRead + Send + Unpin) -> Result<(), Error> {
        let mut input = BufReader::with_capacity(READ_BYTES, input);
        let mut line = Vec::new();
        let invalid = |problem: String| invalid_line(&problem);

        if !read_line(&mut input, &mut line).await.map_err(invalid)? {
            return Ok(());
        }
        let start = WorkerDeclarations::parse(&String::from_utf8_lossy(&line))?;
        if let Some(source) = start.password_source(&self.link) {
            self.database = self.database.clone().password_source(source);
        }
        self.link.send(&ToWorker::Ready { version: env!("CARGO_PKG_VERSION") });

        while read_line(&mut input, &mut line).await.map_err(invalid)? {
            while let Some(ended) = self.tasks.try_join_next() {
                // A task that was aborted is forgotten already.
                ended.into_iter().for_each(|call| _ = self.open_calls.remove(&call));
            }
            self.take(&line).map_err(invalid)?;
        }
        Ok(())
    }

    fn take(&mut self, line: &[u8]) -> Result<(), String> {
        let Typed { r#type, call } =
            serde_json::from_slice(line).map_err(|error| error.to_string())?;
        if r#type == "password" {
            return self.link.take(line);
        }

        match serde_json::from_slice(line) {
            Ok(Request::Await(asked)) => self.begin(asked, false),
            Ok(Request::ReadLog(asked)) => self.begin(asked, true),
            Ok(Request::Forget) => {
                self.open_calls.remove(&call).iter().for_each(AbortHandle::abort);
            }
            // A value may come from a browser, so it fails only its own request.
            Err(error) => {
                let error = Error::new(ErrorKind::Invalid, format!("invalid request: {error}"));
                self.link.send(&Reply { call, answer: error.into() });
            }
        }
        Ok(())
    }

    fn begin(&mut self, mut asked: Asked, is_for_log: bool) {
        let call = asked.call;
        let follower = self.follower_of(asked.database.take());
        let link = Arc::clone(&self.link);

        let task = self.tasks.spawn(async move {
            let answer = async { answer(&follower?, &asked, is_for_log).await };
            link.send(&Reply { call, answer: answer.await.unwrap_or_else(Answer::from) });
            call
        });
        self.open_calls.insert(call, task);
    }

    fn follower_of(&mut self, url: Option<String>) -> Result<Follower, Error> {
        if let Some(follower) = self.followers.get(&url) {
            return Ok(follower.clone());
        }
        if self.followers.len() >= DATABASES_MAX {
            // Those in use stay alive until their waiters have ended.
            self.followers.clear();
        }

        let database = match &url {
            Some(url) => Database::new(url)?.or_password_source_of(&self.database),
            None => self.database.clone(),
        };
        let follower = Follower::new(&database, &self.schema);
        self.followers.insert(url, follower.clone());
        Ok(follower)
    }
}

impl std::fmt::Debug for FollowerPipe {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FollowerPipe").finish_non_exhaustive()
    }
}

async fn answer(follower: &Follower, asked: &Asked, is_for_log: bool) -> Result<Answer, Error> {
    let job = JobRef::new(asked.job_id).tenant(asked.tenant.as_deref().unwrap_or_default());
    let job = asked.kind.as_deref().map_or(job, |kind| job.kind(kind));
    let timeout = Duration::from_millis(asked.timeout_ms);

    if is_for_log {
        // The number may come from a browser.
        let after = i32::try_from(asked.after.max(0)).unwrap_or(i32::MAX);
        return Ok(match follower.read_log(job, after, timeout).await? {
            Awaited::Done(page) => Answer::Entries(page),
            Awaited::TimedOut => Answer::TimedOut,
        });
    }

    let ended = follower.await_end(job, timeout).await?;
    Ok(ended.map_or(Answer::TimedOut, |(end, reason)| answer_of(job.id, end, reason)))
}

/// A note in place of an output is no result, so that no library takes it for the handler's value.
fn answer_of(job_id: i64, end: JobEnd, reason: Option<String>) -> Answer {
    match end.why_output_is_lost() {
        None => {
            Answer::Finished { state: end.state, output: end.output, error: end.last_error, reason }
        }
        Some(why) => Answer::Failed {
            code: "output_lost",
            message: format!("job {job_id} has completed, but its output is lost: {why}"),
            hint: Some("its work is done, so do not enqueue it again for that work".to_owned()),
        },
    }
}
