//! The input for enqueuing a job, shared by the HTTP API, NDJSON lines and the command line.
//!
//! Errors name the invalid field. Invariant: arguments are passed on as text, so numbers keep their
//! precision.

use std::time::Duration;

use postrider::{Invalid, JobState, NewJob, Priority, Unique};
use serde::Deserialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use utoipa::ToSchema;

/// A job to enqueue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewJobBody {
    /// The kind; it must be declared.
    #[schema(example = "mail.receipt", max_length = 128)]
    pub kind: String,
    /// The arguments: an object. Numbers keep their precision.
    #[schema(value_type = Option<Object>)]
    pub arguments: Option<Box<RawValue>>,
    /// The earliest time to run the job. Defaults to now.
    #[serde(default, deserialize_with = "postrider::input::timestamp::optional")]
    pub run_at: Option<OffsetDateTime>,
    /// The minimum delay in milliseconds, as an alternative to `run_at`.
    pub delay_ms: Option<u64>,
    /// The job's priority. Defaults to the kind's priority.
    pub priority: Option<Priority>,
    /// The maximum number of attempts. Defaults to the kind's limit.
    #[schema(minimum = 1, maximum = 1000)]
    pub max_attempts: Option<i32>,
    /// The tenant that owns the job.
    pub tenant: Option<String>,
    /// The job's key, used for per-key ordering and limits.
    pub key: Option<String>,
    /// Enqueue the job only if no existing job has the same values for these arguments. `*`
    /// compares all arguments; an empty list allows one job of the kind.
    pub unique_by: Option<Vec<String>>,
    /// With `unique_by`: the states in which a job counts as a duplicate. Defaults to `pending`.
    pub unique_states: Option<Vec<JobState>>,
    /// With `unique_by`: how long after being enqueued a job counts as a duplicate, in
    /// milliseconds. Defaults to no limit.
    pub unique_for_ms: Option<u64>,
    /// With `unique_by`: the waiting job takes these arguments, and runs once no duplicate has been
    /// enqueued for this many milliseconds.
    pub debounce_ms: Option<u64>,
    /// With `debounce_ms`: the maximum delay after the first enqueue, in milliseconds.
    pub debounce_max_ms: Option<u64>,
}

impl NewJobBody {
    /// Validates the fields and builds the job.
    pub fn job(self) -> Result<NewJob, Invalid> {
        let unique = self.unique()?;
        let mut job = NewJob::new(self.kind)?;
        if let Some(arguments) = self.arguments {
            job.arguments = arguments;
        }
        job.run_at = self.run_at;
        job.delay = self.delay_ms.map(Duration::from_millis);
        job.priority = self.priority;
        job.max_attempts = self.max_attempts;
        job.tenant = self.tenant.unwrap_or_default();
        job.key = self.key;
        job.unique = unique;
        job.check().map_err(with_json_name)?;
        Ok(job)
    }

    /// Builds the uniqueness rule, if there is one.
    fn unique(&self) -> Result<Option<Unique>, Invalid> {
        let missing =
            |field, other: &str| Err(Invalid::new(field, format!("is required with {other}")));
        let Some(names) = &self.unique_by else {
            let given = [
                ("unique_states", self.unique_states.is_some()),
                ("unique_for_ms", self.unique_for_ms.is_some()),
                ("debounce_ms", self.debounce_ms.is_some()),
                ("debounce_max_ms", self.debounce_max_ms.is_some()),
            ];
            return match given.iter().find(|(_, is_given)| *is_given) {
                Some((name, _)) => missing("unique_by", name),
                None => Ok(None),
            };
        };
        let mut unique = Unique::by(names.iter().cloned());
        if let Some(states) = &self.unique_states {
            unique = unique.in_states(states.iter().copied());
        }
        if let Some(period) = self.unique_for_ms {
            unique = unique.within(Duration::from_millis(period));
        }
        match (self.debounce_ms, self.debounce_max_ms) {
            (Some(wait), Some(longest)) => {
                let (wait, longest) = (Duration::from_millis(wait), Duration::from_millis(longest));
                Ok(Some(unique.debounce(wait, longest)))
            }
            (None, None) => Ok(Some(unique)),
            // Without a maximum, a stream of duplicates would delay the job forever.
            (Some(_), None) => missing("debounce_max_ms", "debounce_ms"),
            (None, Some(_)) => missing("debounce_ms", "debounce_max_ms"),
        }
    }
}

/// Renames the field in an error to its name in this struct, where durations end in `_ms`.
fn with_json_name(invalid: Invalid) -> Invalid {
    let name = match invalid.field() {
        "delay" => "delay_ms",
        "unique_for" => "unique_for_ms",
        "debounce" => "debounce_ms",
        "debounce_max" => "debounce_max_ms",
        _ => return invalid,
    };
    let text = invalid.to_string();
    Invalid::new(name, text.split_once(": ").map_or(text.as_str(), |(_, problem)| problem))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job(json: &str) -> Result<NewJob, Invalid> {
        serde_json::from_str::<NewJobBody>(json).expect(json).job()
    }

    #[test]
    fn every_field_reaches_the_job() {
        let job = job(r#"{"kind": "k", "arguments": {"n": 1.10}, "tenant": "t", "key": "o:1",
            "priority": "low", "max_attempts": 3, "unique_by": ["n"],
            "unique_states": ["pending", "running"], "unique_for_ms": 1000, "debounce_ms": 50,
            "debounce_max_ms": 500}"#)
        .expect("valid");
        assert_eq!(job.arguments.get(), r#"{"n": 1.10}"#);
        assert_eq!((job.tenant.as_str(), job.key.as_deref()), ("t", Some("o:1")));
        assert_eq!((job.priority, job.max_attempts), (Some(Priority::Low), Some(3)));
        let ms = Duration::from_millis;
        let unique = Unique::by(["n"]).also_while_running().within(ms(1000));
        assert_eq!(job.unique, Some(unique.debounce(ms(50), ms(500))));
    }

    #[test]
    fn a_dependent_field_is_rejected_on_its_own() {
        for (json, field) in [
            (r#"{"kind": "k", "unique_states": ["running"]}"#, "unique_by"),
            (r#"{"kind": "k", "debounce_ms": 5}"#, "unique_by"),
            (r#"{"kind": "k", "unique_by": [], "debounce_ms": 5}"#, "debounce_max_ms"),
            (r#"{"kind": "k", "unique_by": [], "debounce_max_ms": 5}"#, "debounce_ms"),
            (r#"{"kind": "k", "unique_by": [], "unique_states": []}"#, "unique_states"),
        ] {
            assert_eq!(job(json).expect_err(json).field(), field, "{json}");
        }
    }

    #[test]
    fn an_excessive_duration_is_reported_under_its_json_name() {
        const LONG: u64 = 99_999_999_999;
        for (fields, field) in [
            (format!(r#""delay_ms": {LONG}"#), "delay_ms"),
            (format!(r#""unique_by": [], "unique_for_ms": {LONG}"#), "unique_for_ms"),
            (
                format!(r#""unique_by": [], "debounce_ms": 1, "debounce_max_ms": {LONG}"#),
                "debounce_max_ms",
            ),
        ] {
            let error = job(&format!(r#"{{"kind": "k", {fields}}}"#)).expect_err(field);
            assert_eq!(error.to_string(), format!("{field}: is longer than a year"));
        }
    }
}
