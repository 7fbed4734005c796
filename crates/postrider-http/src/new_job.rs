//! What a job to enqueue is made of, for the HTTP API, for lines of NDJSON and for the command
//! line.
//!
//! How it fails: with the field that breaks a rule. Invariant: numbers in the arguments keep their
//! digits: they are passed on as text.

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
    /// The arguments: an object. Numbers keep their digits.
    #[schema(value_type = Option<Object>)]
    pub arguments: Option<Box<RawValue>>,
    /// From when on it may run. Defaults to at once.
    #[serde(default, deserialize_with = "postrider::input::timestamp::optional")]
    pub run_at: Option<OffsetDateTime>,
    /// How many milliseconds it waits at least, instead of `run_at`.
    pub delay_ms: Option<u64>,
    /// Which of two due jobs goes first. Defaults to what the kind says.
    pub priority: Option<Priority>,
    /// How often it is tried. Defaults to what the kind says.
    #[schema(minimum = 1, maximum = 1000)]
    pub max_attempts: Option<i32>,
    /// Its owner.
    pub tenant: Option<String>,
    /// What it is about.
    pub key: Option<String>,
    /// Enqueue it only if no job stands for it that has the same values of these arguments; `*` for
    /// all, none for one of the kind.
    pub unique_by: Option<Vec<String>>,
    /// The states in which a job stands for this one, beside `unique_by`. Defaults to `pending`.
    pub unique_states: Option<Vec<JobState>>,
    /// For how many milliseconds after it was enqueued a job stands for this one, beside
    /// `unique_by`. Defaults to no limit.
    pub unique_for_ms: Option<u64>,
    /// Beside `unique_by`: the job that waits gets these arguments, and runs when none was enqueued
    /// for so many milliseconds.
    pub debounce_ms: Option<u64>,
    /// Beside `debounce_ms`: so many milliseconds after the first one it runs in any case.
    pub debounce_max_ms: Option<u64>,
}

impl NewJobBody {
    /// The job, whose fields are checked.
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
        job.check().map_err(named_here)?;
        Ok(job)
    }

    /// By what it is unique, if it is.
    fn unique(&self) -> Result<Option<Unique>, Invalid> {
        let missing =
            |field, beside: &str| Err(Invalid::new(field, format!("is missing beside {beside}")));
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
            // Without an end the job would wait as long as others come.
            (Some(_), None) => missing("debounce_max_ms", "debounce_ms"),
            (None, Some(_)) => missing("debounce_ms", "debounce_max_ms"),
        }
    }
}

/// A refusal under the name that its field has here, where spans of time are numbers.
fn named_here(invalid: Invalid) -> Invalid {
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
    fn what_is_of_use_only_beside_another_field_is_refused_alone() {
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
    fn a_span_that_is_too_long_is_refused_by_the_name_that_it_has_here() {
        const LONG: u64 = 99_999_999_999;
        for (fields, field) in [
            (format!(r#""delay_ms": {LONG}"#), "delay_ms"),
            (format!(r#""unique_by": [], "unique_for_ms": {LONG}"#), "unique_for_ms"),
            (
                format!(r#""unique_by": [], "debounce_ms": 1, "debounce_max_ms": {LONG}"#),
                "debounce_max_ms",
            ),
        ] {
            let refused = job(&format!(r#"{{"kind": "k", {fields}}}"#)).expect_err(field);
            assert_eq!(refused.to_string(), format!("{field}: is longer than a year"));
        }
    }
}
