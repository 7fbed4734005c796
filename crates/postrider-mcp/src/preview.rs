//! Works out what a destructive tool would do, without changing anything.
//!
//! A change that cannot succeed fails here, before anyone is asked. Invariant: the text quotes no
//! stored payload, subject or error, because a person decides by it and third parties write those.

use axum::http::Uri;
use postrider::admin::{BulkAction, JobView};
use postrider_http::Delegate;
use rmcp::model::JsonObject;
use serde_json::Value;

use crate::api::{Call, Failure, encode};
use crate::argument::integer;

/// The change to preview.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Preview {
    AllowJob,
    CancelGroup,
    CancelJob,
    ChangeJobs,
    DisableEndpoint,
    PauseSubscription,
    Recover,
    Redeliver,
    RunPeriodic,
    SkipEvent,
}

/// What a call would do.
#[derive(Debug)]
pub(crate) struct Plan {
    /// The effect, without counts, which change by the second.
    pub(crate) effect: String,
    /// How many jobs or events it affects, if it can affect many.
    pub(crate) count: Option<Count>,
    /// The id of the latest audit entry about the object, or for many jobs, by the caller.
    pub(crate) version: i64,
}

/// The number of affected jobs or events.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Count {
    Exactly(i64),
    /// Counting stopped at a limit.
    AtLeast(i64),
}

impl Plan {
    /// Returns the highest count for which a confirmation of this plan holds. The margin lets a
    /// change go ahead while work keeps arriving.
    pub(crate) fn count_max(&self) -> i64 {
        match self.count {
            Some(Count::Exactly(count)) => count.saturating_add(count / 10),
            Some(Count::AtLeast(_)) | None => i64::MAX,
        }
    }

    /// Describes the plan to the person who decides.
    pub(crate) fn text(&self) -> String {
        let effect = &self.effect;
        let max = self.count_max();
        match self.count {
            Some(Count::Exactly(count)) => format!(
                "{effect} Affected now: {count}. If that rises above {max} first, nothing changes."
            ),
            Some(Count::AtLeast(count)) => {
                format!("{effect} Affected now: at least {count}, and possibly many more.")
            }
            None => effect.clone(),
        }
    }
}

/// An effect, its count, and the filter for the audit entries that concern it.
type Found = (String, Option<Count>, String);

impl Preview {
    /// Works out the plan for `call`, which was built from `arguments`.
    pub(crate) async fn plan(
        self,
        caller: &Delegate,
        arguments: &JsonObject,
        call: &Call,
    ) -> Result<Plan, Failure> {
        // An action on one object has that object's path, followed by a verb.
        let object = call.target.rsplit_once('/').map_or("", |(object, _)| object);
        let object = Call::get(object.to_owned());
        let (effect, count, changes) = match self {
            Self::AllowJob => allow_job(caller, object).await?,
            Self::CancelGroup => cancel_group(&object.read(caller, GROUP).await?)?,
            Self::CancelJob => cancel_job(&object.read(caller, JOB).await?)?,
            Self::ChangeJobs => change_jobs(caller, arguments, call.clone()).await?,
            Self::DisableEndpoint => disable_endpoint(caller, arguments, object).await?,
            Self::PauseSubscription => {
                pause_subscription(&object.read(caller, &["name", "paused_at"]).await?)?
            }
            Self::Recover => recover(caller, arguments, call.clone()).await?,
            Self::Redeliver => redeliver(&object.read(caller, JOB).await?)?,
            Self::RunPeriodic => run_periodic(&object.read(caller, &["name", "kind"]).await?),
            Self::SkipEvent => skip_event(&object.read(caller, &["seq", "state"]).await?)?,
        };

        let log = Call::get(format!("/v1/audit?limit=1&{changes}"));
        let version = log.read(caller, &["items"]).await?["items"][0]["id"].as_i64().unwrap_or(0);

        let effect = match caller.database() {
            Some(name) => format!("In the database {name}: {effect}"),
            None => effect,
        };
        Ok(Plan { effect, count, version })
    }
}

const GROUP: &[&str] = &["id", "state", "unfinished", "is_partial"];
const JOB: &[&str] = &["id", "state", "subscription", "event_seq", "event_type"];

fn word(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn target(name: &str) -> String {
    format!("target={}", encode(name))
}

async fn allow_job(caller: &Delegate, job: Call) -> Result<Found, Failure> {
    let steps = Call::get(format!("{}/steps", job.target));
    let job = job.read(caller, JOB).await?;
    let id = &job["id"];

    let steps = steps.read(caller, &["differences"]).await?;
    let last = steps["differences"].as_array().and_then(|all| all.last());
    let Some(held) = last.filter(|difference| difference["state"] == "held") else {
        return Err(Failure::conflict(&format!("job {id} is not held")));
    };

    // The names of steps may come from a payload, so only the kind of difference is quoted.
    let effect = format!(
        "Let job {id} of `{}` go on, although its code differs from its record ({}). It may repeat \
         finished work, or leave some out.",
        word(&job["subscription"]),
        word(&held["kind"]),
    );
    Ok((effect, None, target(&format!("job/{id}"))))
}

fn cancel_job(job: &Value) -> Result<Found, Failure> {
    let id = &job["id"];
    let subscription = word(&job["subscription"]);
    let consequence = match word(&job["state"]) {
        "running" => "It is running and is asked to stop; its work so far is not undone.",
        "pending" | "scheduled" | "retryable" => "It is waiting, and will not run unless retried.",
        state => return Err(Failure::conflict(&format!("job {id} is already {state}"))),
    };
    let effect = format!("Cancel job {id} of `{subscription}`. {consequence}");
    Ok((effect, None, target(&format!("job/{id}"))))
}

fn cancel_group(group: &Value) -> Result<Found, Failure> {
    let id = &group["id"];
    if group["state"] == "finished" && group["unfinished"] == 0 {
        return Err(Failure::conflict(&format!("group {id} has already finished")));
    }

    let count = count(&group["unfinished"], group["is_partial"] == false)?;
    let effect = format!(
        "Cancel group {id}. Its unfinished jobs are cancelled or asked to stop, and it refuses new \
         ones."
    );
    Ok((effect, Some(count), target(&format!("group/{id}"))))
}

fn redeliver(delivery: &Value) -> Result<Found, Failure> {
    let id = &delivery["id"];
    let seq = &delivery["event_seq"];
    let name = word(&delivery["event_type"]);
    let consequence = match word(&delivery["state"]) {
        "running" => return Err(Failure::conflict(&format!("delivery {id} is running"))),
        "completed" => "The receiver has already accepted it, and gets it a second time.",
        "discarded" | "cancelled" => "It was given up, and gets new attempts.",
        _ => "It is waiting, and is sent now.",
    };

    let effect = format!("Resend webhook delivery {id} of event {seq} (`{name}`). {consequence}");
    Ok((effect, None, target(&format!("job/{id}"))))
}

fn skip_event(event: &Value) -> Result<Found, Failure> {
    let seq = &event["seq"];
    let state = word(&event["state"]);
    if !matches!(state, "failing" | "poisoned") {
        let detail = format!("event {seq} is neither failing nor poisoned, but {state}");
        return Err(Failure::conflict(&detail));
    }
    let effect = format!("Skip event {seq}, whose fan-out failed. No recipient will get it.");
    Ok((effect, None, target(&format!("event/{seq}"))))
}

fn pause_subscription(subscription: &Value) -> Result<Found, Failure> {
    let name = word(&subscription["name"]);
    if !subscription["paused_at"].is_null() {
        return Err(Failure::conflict(&format!("`{name}` is already paused")));
    }
    let effect = format!("Pause `{name}`. Its jobs pile up, and none starts until it is resumed.");
    Ok((effect, None, target(&format!("subscription/{name}"))))
}

fn run_periodic(periodic: &Value) -> Found {
    let name = word(&periodic["name"]);
    let kind = word(&periodic["kind"]);
    let effect = format!("Run `{name}` now: enqueue one `{kind}` job in addition to its schedule.");
    (effect, None, target(&format!("periodic/{name}")))
}

/// Names an endpoint by its id and host. A tenant may have written the rest of its URL.
fn endpoint_name(endpoint: &Value) -> String {
    let url = word(&endpoint["url"]).split('/').take(3).collect::<Vec<_>>().join("/");
    let url = url.parse::<Uri>().unwrap_or_default();
    format!("endpoint {} at {}", endpoint["id"], url.host().unwrap_or("an unknown host"))
}

async fn disable_endpoint(
    caller: &Delegate,
    arguments: &JsonObject,
    endpoint: Call,
) -> Result<Found, Failure> {
    let health = Call::get(format!("{}/health", endpoint.target));
    let endpoint = endpoint.read(caller, &["id", "url", "state"]).await?;
    let name = endpoint_name(&endpoint);
    if endpoint["state"] == "disabled" {
        return Err(Failure::conflict(&format!("{name} is already disabled")));
    }

    let waiting = &health.read(caller, &["waiting"]).await?["waiting"];
    let count = count(&waiting["at_least"], waiting["exact"] == true)?;

    let reason = filters(arguments, &["id"]);
    let effect = format!(
        "Disable {name}{reason}. It gets no events until it is enabled, and its waiting deliveries \
         are discarded."
    );
    Ok((effect, Some(count), target(&format!("endpoint/{}", endpoint["id"]))))
}

async fn recover(
    caller: &Delegate,
    arguments: &JsonObject,
    mut call: Call,
) -> Result<Found, Failure> {
    call.body.insert("dry_run".to_owned(), true.into());
    let counted = call.read(caller, &["events", "unverified", "before_creation", "next"]).await?;
    let id = arguments.get("endpoint").and_then(integer).unwrap_or_default();
    let endpoint = Call::get(format!("/v1/endpoints/{id}")).read(caller, &["id", "url"]).await?;

    let which = match arguments.get("which").map(word) {
        Some("all") => "all its events, including those that it has accepted",
        Some("discarded") => "the events whose delivery was discarded",
        _ => "the events without a waiting or completed delivery",
    };

    let name = endpoint_name(&endpoint);
    let filters = filters(arguments, &["endpoint", "which"]);
    let count = count(&counted["events"], counted["next"].is_null())?;
    let mut effect = format!("Resend to {name} {which}{filters}.");
    if counted["unverified"] != 0 {
        effect.push_str(" Some may have been delivered already, too long ago to be on record.");
    }
    if counted["before_creation"] != 0 {
        effect.push_str(" Some are older than the endpoint, so it never missed them.");
    }
    Ok((effect, Some(count), target(&format!("endpoint/{id}"))))
}

async fn change_jobs(
    caller: &Delegate,
    arguments: &JsonObject,
    mut call: Call,
) -> Result<Found, Failure> {
    call.target.push_str("/preview");
    let counted = call.read(caller, &["jobs", "is_all", "warning"]).await?;

    let (verb, states) = match arguments.get("action").map_or("", word) {
        "retry" => ("Run now or retry", BulkAction::Retry.states()),
        "cancel" => ("Cancel", BulkAction::Cancel.states()),
        "purge" => ("Permanently delete", BulkAction::Purge.states()),
        "move" => ("Reschedule", &[JobView::Pending, JobView::Scheduled, JobView::Retryable][..]),
        _ => return Err(Failure::invalid("action", "expected retry, cancel, move or purge")),
    };

    let given = arguments.get("states").and_then(Value::as_array).filter(|all| !all.is_empty());
    let states: Vec<&str> = match given {
        Some(given) => given.iter().map(word).collect(),
        None => states.iter().map(|state| state.as_str()).collect(),
    };

    let has_subscription = arguments.contains_key("subscription");
    let scope = if has_subscription { "" } else { ", of every subscription and job kind" };

    let states = states.join(" or ");
    let filters = filters(arguments, &["action", "states"]);
    let count = count(&counted["jobs"], counted["is_all"] == true)?;
    let mut effect = format!("{verb} all {states} jobs{scope}{filters}.");
    if counted["warning"].is_string() {
        effect.push_str(" Some have recorded their discard event, and may have been compensated.");
    }
    Ok((effect, Some(count), format!("actor={}", encode(caller.actor()))))
}

fn count(number: &Value, is_exact: bool) -> Result<Count, Failure> {
    let number = number.as_i64().ok_or_else(Failure::unreadable)?;
    Ok(if is_exact { Count::Exactly(number) } else { Count::AtLeast(number) })
}

/// Lists the arguments that the sentence has not yet mentioned.
fn filters(arguments: &JsonObject, mentioned: &[&str]) -> String {
    let others = arguments.iter().filter(|(name, _)| !mentioned.contains(&name.as_str()));
    let others: Vec<String> = others.map(|(name, value)| format!("{name} = {value}")).collect();
    if others.is_empty() { String::new() } else { format!(" ({})", others.join(", ")) }
}
