//! The text form of an event's trail: one line per recipient, with its details indented below.

use postrider::admin::{EndedWait, EventTrail, NoJobReason, Recipient, WaitReason};

use crate::cli::output::{Output, Table, counted, error_line, safe, short, time, time_or_none};

/// Renders the recipients. Those that subscribe to other events are only counted, unless `all`.
pub(super) fn render(trail: &EventTrail, all: bool, output: Output) -> String {
    let is_listed = |one: &&Recipient| all || !one.is_unrelated();
    let sections = [
        (&trail.subscriptions, ["SUBSCRIPTION", "URL", "STATE", "JOB", "TRIES", "FINISHED"]),
        (&trail.endpoints, ["ENDPOINT", "URL", "STATE", "DELIVERY", "TRIES", "FINISHED"]),
    ];

    let mut text = String::new();
    let mut omitted = 0;
    for (recipients, head) in sections {
        let listed: Vec<&Recipient> = recipients.iter().filter(is_listed).collect();
        omitted += recipients.len() - listed.len();
        if !listed.is_empty() {
            text.push('\n');
            text.push_str(&table(&listed, &head, output));
        }
    }

    if !trail.waits.is_empty() {
        text.push('\n');
        text.push_str(&waits(&trail.waits, output));
    }

    let mut notes: Vec<String> = trail.notes.iter().map(|note| safe(note)).collect();
    if omitted > 0 {
        let count = counted(omitted, "subscriber");
        notes.push(format!("not shown: {count} to other types or tenants; add --all"));
    }
    if trail.endpoints.iter().any(|one| one.job.is_some()) {
        notes.push("requests and responses: postrider deliveries show DELIVERY".to_owned());
    }

    if !notes.is_empty() {
        text.push_str(&format!("\n{}\n", notes.join("\n")));
    }
    text
}

fn waits(waits: &[EndedWait], output: Output) -> String {
    let mut table = Table::new(output, &["WAIT", "OF", "JOB", "ENDED"]);
    for wait in waits {
        table.row([
            short(&wait.step, 60),
            wait.subscription.clone().unwrap_or_default(),
            wait.job_id.to_string(),
            time(wait.ended_at),
        ]);
    }
    format!("{}\n", table.render("").trim_end())
}

fn table(recipients: &[&Recipient], head: &[&'static str], output: Output) -> String {
    let mut table = Table::new(output, head);
    for one in recipients {
        let (name, url) = match (one.endpoint_id, one.is_deleted) {
            (Some(id), false) => (id.to_string(), short(&one.name, 60)),
            (Some(id), true) => (id.to_string(), "(deleted)".to_owned()),
            (None, false) => (one.name.clone(), String::new()),
            (None, true) => (format!("{} (deleted)", one.name), String::new()),
        };
        let job = one.job.iter().flat_map(|job| {
            [job.id.to_string(), job.attempt.to_string(), time_or_none(job.finished_at)]
        });
        table.row([name, url, one.state().to_owned()].into_iter().chain(job));
    }

    let below = std::iter::once(Vec::new()).chain(recipients.iter().map(|one| details(one)));
    let mut text = String::new();
    for (line, details) in table.render("").lines().zip(below) {
        text.push_str(&format!("{line}\n"));
        text.extend(details.iter().map(|detail| format!("  {detail}\n")));
    }
    text
}

/// Returns the lines that say what went wrong and what happens next.
fn details(one: &Recipient) -> Vec<String> {
    let job = one.job.as_ref();
    let error = job.and_then(|job| job.last_error.as_deref());
    let retry = job.filter(|job| job.awaits_retry() && !one.is_deleted).map(|job| {
        let command = if one.endpoint_id.is_some() { "deliveries redeliver" } else { "jobs retry" };
        format!("no more retries; to try again: postrider {command} {}", job.id)
    });

    let reason = job.and_then(|job| job.reason).filter(|reason| reason.rules_out_retry());

    let try_now = job.and_then(|job| match (job.waiting.as_ref()?.reason, one.endpoint_id) {
        (WaitReason::FailingEndpoint, Some(id)) => Some(format!("endpoints retry {id}")),
        (WaitReason::Backoff | WaitReason::Unreachable, _) => {
            Some(format!("jobs retry {}", job.id))
        }
        _ => None,
    });

    let lines = [
        one.replay_id.map(|id| format!("sent by replay {id}")),
        one.why.as_ref().map(|why| why.sentence.clone()),
        one.coalesced_into.map(|seq| format!("coalesced into the job of event {seq}")),
        reason.map(|reason| format!("{reason}: {}", reason.words())),
        error.map(|error| format!("error: {}", error_line(error, 500))),
        job.and_then(|job| job.waiting.as_ref()).map(ToString::to_string),
        try_now.map(|command| format!("to try now: postrider {command}")),
        retry,
    ];
    lines.iter().flatten().map(|line| safe(line)).collect()
}

/// Renders the answer of `endpoints why`.
pub(in crate::cli) fn answer(one: &Recipient) -> String {
    use NoJobReason::{CreatedLater, Disabled, Internal};
    let mut lines = details(one);
    if let Some(job) = &one.job {
        let id = job.id;
        let state = job.state;
        lines.insert(0, format!("delivery {id} is {state}; see: postrider deliveries show {id}"));
    } else if let Some(id) = one.endpoint_id
        && matches!(one.reason(), Some(CreatedLater | Disabled | Internal))
    {
        let command = format!("postrider deliveries redeliver --endpoint {id} --since SPAN");
        lines.push(format!("to send missed events that match now: {command}"));
    }
    lines.join("\n")
}
