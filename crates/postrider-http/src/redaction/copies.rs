//! Redacts the copies of errors that other objects keep: held keys, concerns, alerts, periodic
//! jobs, subscriptions, replays and the audit log.

use std::slice;

use postrider::admin::{
    Alert, AuditEntry, Concern, Held, HeldKey, PeriodicInfo, Replay, ReplayChanged,
    SubscriptionInfo,
};
use postrider::{Error, ScheduleInfo};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Map, Value};

use super::redact::Redact;
use super::visibility::{Judge, foreign, withhold};
use super::{MASK, mask};

/// What precedes the error that a bulk action has searched for, in the audit log.
const SEARCHED_ERROR_PREFIX: &str = ", error with ";

/// Masks a sink's error in the details of an outage, and returns it. The error is always masked,
/// because the details do not say which job had it. The details of a source that refuses webhooks
/// name a sink too, but their reason stays, because Postrider wrote it.
fn take_outage_error(details: &mut Map<String, Value>) -> Option<Value> {
    let is_outage = details.contains_key("sink") && !details.contains_key("source");
    let reason = details.get_mut("reason").filter(|reason| is_outage && reason.is_string())?;
    Some(std::mem::replace(reason, MASK.into()))
}

/// Masks a sink's error in the sentence and the details of a concern or an alert.
fn mask_outage(sentence: &mut String, details: &mut Map<String, Value>) {
    if let Some(Value::String(error)) = take_outage_error(details) {
        *sentence = format!("{}{MASK}", sentence.strip_suffix(&error).unwrap_or_default());
    }
}

/// Masks a sink's error in the arguments of a job that sends an alert.
pub(super) fn masked_alert(arguments: &RawValue) -> Box<RawValue> {
    let Ok(mut alert) = serde_json::from_str::<Value>(arguments.get()) else { return mask() };
    if let Some(Value::Object(details)) = alert.get_mut("details") {
        take_outage_error(details);
    }
    to_raw_value(&alert).unwrap_or_else(|_| mask())
}

/// Returns the target of an audit entry without the error that it quotes, if it quotes one.
pub(super) fn masked_target(target: &str) -> Option<String> {
    let (selection, _) = target.split_once(SEARCHED_ERROR_PREFIX)?;
    Some(format!("{selection}{SEARCHED_ERROR_PREFIX}{MASK}"))
}

impl Redact for HeldKey {
    async fn redact(keys: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        let is_operators_reason = |key: &Self| key.held == Held::Paused && key.job_id.is_none();
        let of_jobs = keys.iter_mut().filter(|key| !is_operators_reason(key));
        let errors = Vec::from_iter(of_jobs.filter_map(|key| {
            Some((key.job_id, foreign(&key.subscription, key.reason.as_mut())?))
        }));
        judge.errors(errors).await
    }
}

impl Redact for Concern {
    async fn redact(concerns: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        let mut errors = Vec::new();
        for Self { about, found, details, job_id, error, .. } in concerns {
            mask_outage(found, details);
            errors.extend(foreign(about, error.as_mut()).map(|error| (*job_id, error)));
        }
        judge.errors(errors).await
    }
}

impl Redact for Alert {
    async fn redact(alerts: &mut [Self], _: &Judge<'_>) -> Result<(), Error> {
        for alert in alerts {
            mask_outage(&mut alert.found, &mut alert.details);
        }
        Ok(())
    }
}

impl Redact for PeriodicInfo {
    async fn redact(schedules: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        let mut errors = Vec::new();
        for Self { kind, arguments, last_job_id, last_error, .. } in schedules {
            *arguments = judge.rules.masked(arguments);

            let own_error = format!("the kind {kind} is not declared, so its ticks are skipped");
            let error = last_error.as_mut().filter(|error| **error != own_error);
            errors.extend(error.map(|error| (*last_job_id, error)));
        }
        judge.errors(errors).await
    }
}

/// Postrider writes a schedule's problem itself.
impl Redact for ScheduleInfo {
    async fn redact(schedules: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        for schedule in schedules {
            schedule.arguments = judge.rules.masked(&schedule.arguments);
        }
        Ok(())
    }
}

/// The error of a filter may quote any event.
impl Redact for SubscriptionInfo {
    async fn redact(subscriptions: &mut [Self], _: &Judge<'_>) -> Result<(), Error> {
        subscriptions.iter_mut().filter_map(|one| one.filter_error.as_mut()).for_each(withhold);
        Ok(())
    }
}

/// The error of a replay may quote any event.
impl Redact for Replay {
    async fn redact(replays: &mut [Self], _: &Judge<'_>) -> Result<(), Error> {
        for replay in replays {
            if let (Some(length), Some(reason)) =
                (replay.error().map(str::len), &mut replay.waiting)
            {
                reason.replace_range(reason.len() - length.., MASK);
            }
        }
        Ok(())
    }
}

impl Redact for ReplayChanged {
    async fn redact(changes: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        for Self::Done(replay) | Self::AlreadyFinished(replay) in changes {
            Replay::redact(slice::from_mut(replay), judge).await?;
        }
        Ok(())
    }
}

/// The panel selects similar jobs by the text of their error, and a bulk action logs its selection.
impl Redact for AuditEntry {
    async fn redact(entries: &mut [Self], _: &Judge<'_>) -> Result<(), Error> {
        for entry in entries {
            if let Some(masked) = masked_target(&entry.target) {
                entry.target = masked;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_job_that_sends_an_alert_hides_a_sinks_error_but_not_a_sources_reason() {
        let masked = |details: Value| {
            let arguments = to_raw_value(&json!({ "details": details })).unwrap();
            masked_alert(&arguments).get().contains(MASK)
        };
        assert!(masked(json!({ "sink": "redis", "reason": "unknown command with a@b.example" })));
        assert!(!masked(json!({ "sink": "incoming", "source": "shop", "reason": "too large" })));
        assert!(!masked(json!({ "url": "https://a.example", "reason": "it returned 500" })));
    }
}
