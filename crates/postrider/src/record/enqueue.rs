//! Enqueues jobs in the caller's transaction, with any driver.
//!
//! A typed wrapper around the SQL functions `enqueue` and `enqueue_many`, which define the
//! contract. Each call takes one round trip. A database error aborts the caller's transaction.

use std::borrow::Cow;
use std::time::Duration;

use postrider_core::{Headers, NewJob, Unique};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use super::{JobRequest, Recorder, Transaction, headers_to_send, to_json};
use crate::sql::calls;
use crate::{Error, ErrorKind};

/// The name of a job kind, on the type of its arguments. `#[derive(TypedJob)]` implements it; see
/// [`TypedJob`](crate::TypedJob).
pub trait JobArguments: Serialize + DeserializeOwned {
    /// The kind, such as `mail.receipt`.
    const KIND: &'static str;

    /// Creates a job of this kind with these arguments. Add options to it, and pass it to
    /// [`Recorder::enqueue`].
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when the name of the kind or the arguments are invalid.
    fn job(&self) -> Result<NewJob, Error>
    where
        Self: Sized,
    {
        Ok(NewJob::new(Self::KIND)?.arguments(self)?)
    }
}

/// The result of enqueueing a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "job_id")]
pub enum Enqueued {
    /// A new job was created with this id.
    Inserted(i64),
    /// A matching unique job exists with this id. If pending, it runs after the caller's
    /// transaction ends.
    Exists(i64),
    /// A matching unique job exists with this id; its arguments and run time were replaced.
    Replaced(i64),
}

impl Enqueued {
    /// Returns the id of the job that does the work.
    #[must_use]
    pub fn job_id(self) -> i64 {
        match self {
            Self::Inserted(id) | Self::Exists(id) | Self::Replaced(id) => id,
        }
    }

    /// Parses `id result`.
    pub(crate) fn parse(text: &str) -> Result<Self, Error> {
        let read = text.split_once(' ').and_then(|(id, result)| {
            let id = id.parse().ok()?;
            match result {
                "inserted" => Some(Self::Inserted(id)),
                "exists" => Some(Self::Exists(id)),
                "replaced" => Some(Self::Replaced(id)),
                _ => None,
            }
        });

        read.ok_or_else(|| {
            Error::new(ErrorKind::Bug, format!("`enqueue` unexpectedly returned {text:?}"))
                .with_hint("report this bug with your Postrider and PostgreSQL versions")
        })
    }
}

impl Recorder {
    /// Enqueues one job in `transaction`, and returns its id. The job can start after the commit,
    /// and does not exist after a rollback.
    ///
    /// For a [unique](NewJob::unique()) job, the result says whether it had a duplicate. The call
    /// waits for any open transaction that has enqueued the same job. It then returns that job, or
    /// inserts its own after a rollback. At REPEATABLE READ and above it may instead fail with a
    /// transient error ([`Error::is_transient`]): retry the whole transaction.
    ///
    /// ```no_run
    /// # #[cfg(feature = "tokio-postgres")]
    /// # async fn example(client: &mut tokio_postgres::Client) -> Result<(), postrider::Error> {
    /// use postrider::{Enqueued, NewJob, Recorder, Unique};
    /// let arguments = serde_json::json!({"customer": 7});
    /// let job = NewJob::new("report.refresh")?.arguments(&arguments)?;
    /// let job = job.unique(Unique::by_arguments());
    /// match Recorder::default().enqueue(client, &job).await? {
    ///     Enqueued::Inserted(id) => println!("enqueued job {id}"),
    ///     other => println!("job {} already exists", other.job_id()),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// - [`ErrorKind::UndeclaredKind`] (`PR007`) if its kind is not declared, or the name belongs
    ///   to a subscription.
    /// - [`ErrorKind::Invalid`] (`PR002`) if an option is invalid.
    /// - [`ErrorKind::TooLarge`] (`PR003`) if the arguments exceed `data_bytes_max`, which is 256
    ///   KiB by default.
    /// - Those of [every call](Recorder#errors).
    pub async fn enqueue<T: Transaction>(
        &self,
        transaction: &mut T,
        job: &NewJob,
    ) -> Result<Enqueued, Error> {
        self.enqueue_one(transaction, job, &Headers::new()).await
    }

    async fn enqueue_one<T: Transaction>(
        &self,
        transaction: &mut T,
        job: &NewJob,
        headers: &Headers,
    ) -> Result<Enqueued, Error> {
        let texts = TextParams::of(job)?;
        let headers = headers_to_send(headers).as_ref().map(to_json).transpose()?;

        let job_options = calls::JobOptions {
            kind: Some(job.kind.as_str()),
            arguments: Some(job.arguments.get()),
            run_at: texts.run_at.as_deref(),
            delay: texts.delay.as_deref(),
            priority: job.priority.map(postrider_core::Priority::as_str),
            max_attempts: texts.max_attempts.as_deref(),
            tenant: Some(&job.tenant),
            key: job.key.as_deref(),
            unique_by: texts.unique_by.as_deref(),
            unique_states: texts.unique_states.as_deref(),
            unique_for: texts.unique_for.as_deref(),
            debounce: texts.debounce.as_deref(),
            debounce_max: texts.debounce_max.as_deref(),
        };

        let call = match headers.as_deref() {
            None => calls::Enqueue { job_options }.into(),
            headers => calls::EnqueueWithHeaders { job_options, headers }.into(),
        };
        let result = self.call(transaction, call).await?;
        Enqueued::parse(&result.unwrap_or_default())
    }

    /// Enqueues up to 10,000 jobs in order, all or none, and returns the results in the same order.
    ///
    /// Without unique jobs, this is several times faster than single calls.
    ///
    /// # Errors
    /// See [`Recorder::enqueue`]. The message gives the job's position in the batch, from 1.
    pub async fn enqueue_many<T: Transaction>(
        &self,
        transaction: &mut T,
        jobs: &[NewJob],
    ) -> Result<Vec<Enqueued>, Error> {
        let none = Headers::new();
        let json = jobs_json(jobs.iter().map(|job| ListedJob::of(job, &none, Map::new())))?;
        self.enqueue_json(transaction, &json).await
    }

    /// Enqueues one job as [`Recorder::enqueue`] does, with the headers, deadline or group of a
    /// [`JobRequest`].
    ///
    /// # Errors
    /// Those of [`Recorder::enqueue`]. Also [`ErrorKind::Invalid`] (`PR002`) if the job's group has
    /// finished or was cancelled.
    pub async fn enqueue_request<T: Transaction>(
        &self,
        transaction: &mut T,
        request: &JobRequest,
    ) -> Result<Enqueued, Error> {
        if request.options.is_empty() {
            return self.enqueue_one(transaction, &request.job, &request.headers).await;
        }

        let mut enqueued =
            self.enqueue_requests(transaction, std::slice::from_ref(request)).await?;
        enqueued.pop().map_or_else(|| Enqueued::parse(""), Ok)
    }

    /// Enqueues up to 10,000 jobs as [`Recorder::enqueue_many`] does, with the headers, deadlines
    /// or groups of their [`JobRequest`]s.
    ///
    /// # Errors
    /// See [`Recorder::enqueue_request`]. The message gives the job's position in the batch, from
    /// 1.
    pub async fn enqueue_requests<T: Transaction>(
        &self,
        transaction: &mut T,
        requests: &[JobRequest],
    ) -> Result<Vec<Enqueued>, Error> {
        let jobs =
            requests.iter().map(|new| ListedJob::of(&new.job, &new.headers, new.options.clone()));
        let json = jobs_json(jobs)?;
        self.enqueue_json(transaction, &json).await
    }

    async fn enqueue_json<T: Transaction>(
        &self,
        transaction: &mut T,
        json: &str,
    ) -> Result<Vec<Enqueued>, Error> {
        let result = self.call(transaction, calls::EnqueueMany { jobs: Some(json) }.into()).await?;
        result.unwrap_or_default().split_terminator(',').map(Enqueued::parse).collect()
    }
}

#[cfg(feature = "engine")]
impl JobRequest {
    /// Writes the job as an element of what `enqueue_many` reads.
    pub(crate) fn into_json(self) -> Result<Box<RawValue>, Error> {
        let job = ListedJob::of(&self.job, &self.headers, self.options)?;
        super::from_json(Some(&to_json(&job)?))
    }
}

/// Writes jobs as `enqueue_many` reads them. An error gets the position of its job.
fn jobs_json<'a>(
    jobs: impl Iterator<Item = Result<ListedJob<'a>, Error>>,
) -> Result<String, Error> {
    let numbered = |(job, position): (Result<ListedJob<'a>, Error>, usize)| {
        job.map_err(|error| {
            let message = format!("job {position} of the batch: {error}");
            Error::new(error.kind(), message).with_field(error.field().unwrap_or("jobs"))
        })
    };
    to_json(&jobs.zip(1..).map(numbered).collect::<Result<Vec<_>, _>>()?)
}

/// The optional parts of a job, as text parameters for the SQL function.
#[derive(Default)]
struct TextParams {
    run_at: Option<String>,
    delay: Option<String>,
    max_attempts: Option<String>,
    unique_by: Option<String>,
    unique_states: Option<String>,
    unique_for: Option<String>,
    debounce: Option<String>,
    debounce_max: Option<String>,
}

impl TextParams {
    fn of(job: &NewJob) -> Result<Self, Error> {
        job.check()?;

        let mut texts = Self {
            run_at: job.run_at_text()?,
            delay: job.delay.map(interval),
            max_attempts: job.max_attempts.map(|attempts| attempts.to_string()),
            ..Self::default()
        };

        if let Some(unique) = &job.unique {
            let debounced = unique.debounced();
            texts.unique_by = Some(array(unique.names().iter().map(String::as_str)));
            texts.unique_states = Some(array(states(unique)));
            texts.unique_for = unique.period().map(interval);
            texts.debounce = debounced.map(|(wait, _)| interval(wait));
            texts.debounce_max = debounced.map(|(_, longest)| interval(longest));
        }
        Ok(texts)
    }
}

/// One job in the argument of `enqueue_many`, with that function's field names.
#[derive(Serialize)]
struct ListedJob<'a> {
    kind: &'a str,
    arguments: &'a RawValue,
    #[serde(skip_serializing_if = "str::is_empty")]
    tenant: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    headers: Option<Cow<'a, Headers>>,
    #[serde(flatten)]
    options: Map<String, Value>,
}

impl<'a> ListedJob<'a> {
    fn of(
        job: &'a NewJob,
        headers: &'a Headers,
        mut options: Map<String, Value>,
    ) -> Result<Self, Error> {
        let texts = TextParams::of(job)?;

        let mut put = |name: &str, value: Option<Value>| {
            options.extend(value.map(|value| (name.to_owned(), value)));
        };
        put("run_at", texts.run_at.map(Into::into));
        put("delay", texts.delay.map(Into::into));
        put("priority", job.priority.map(|priority| priority.as_str().into()));
        put("max_attempts", job.max_attempts.map(Into::into));
        put("key", job.key.as_deref().map(Into::into));
        put("unique_by", job.unique.as_ref().map(|unique| unique.names().into()));
        let named = |unique: &Unique| states(unique).collect::<Vec<_>>().into();
        put("unique_states", job.unique.as_ref().map(named));
        put("unique_for", texts.unique_for.map(Into::into));
        put("debounce", texts.debounce.map(Into::into));
        put("debounce_max", texts.debounce_max.map(Into::into));

        Ok(Self {
            kind: &job.kind,
            arguments: &job.arguments,
            tenant: &job.tenant,
            headers: headers_to_send(headers),
            options,
        })
    }
}

fn states(unique: &Unique) -> impl Iterator<Item = &'static str> {
    unique.states().iter().map(|state| state.as_str())
}

/// Formats a duration as a PostgreSQL interval.
pub(super) fn interval(span: Duration) -> String {
    format!("{} microseconds", span.as_micros())
}

/// Formats strings as a PostgreSQL array literal.
fn array<'a>(texts: impl Iterator<Item = &'a str>) -> String {
    let quoted =
        texts.map(|text| format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"")));
    format!("{{{}}}", quoted.collect::<Vec<_>>().join(","))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_and_backslashes_in_names_of_arguments_are_escaped() {
        assert_eq!(array(["a\\", "b\"c", "d,}"].into_iter()), r#"{"a\\","b\"c","d,}"}"#);
        assert_eq!(array([].into_iter()), "{}");
    }

    #[test]
    fn an_unparsable_result_is_reported_as_a_bug() {
        assert_eq!(Enqueued::parse("7 exists").expect("known"), Enqueued::Exists(7));
        for odd in ["", "7", "x exists", "7 eaten"] {
            assert_eq!(Enqueued::parse(odd).expect_err(odd).kind(), ErrorKind::Bug);
        }
    }
}
