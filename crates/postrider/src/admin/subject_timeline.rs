//! Gathers all that happened about a subject.
//!
//! Three searches go back independently: for its events, for the jobs with it as their key, and for
//! the jobs that wait for it. So the first page has a long-running job even if its events are far
//! beyond the scan. Deliveries and steps are on the page of their event or job.
//!
//! Invariant: a page that leaves something out has a `next` or a note.

use std::collections::{BTreeMap, HashSet};

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::Admin;
use crate::model::subject_timeline::{
    Timeline, TimelineCursor, TimelineEntry, TimelineFilter, TimelineKind,
};
use crate::store::subject_timeline::{Found, TimelineJob};
use crate::{Error, Invalid};

/// The most events on a page.
const LIMIT_MAX: i64 = 100;
/// The most deliveries of one event.
const DELIVERIES_MAX: u8 = 100;
/// The most jobs on a page whose steps are read.
const JOBS_WITH_STEPS_MAX: usize = 100;
/// The most steps of one job, beside its waits for the subject.
const STEPS_MAX: usize = 50;

impl Admin {
    /// Returns a page of a subject's timeline: its events with their deliveries, the jobs that have
    /// it as their key or wait for it, and the steps of all those jobs.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for an empty subject, a limit out of range, or a `before` that
    /// no page has given.
    pub async fn timeline(&self, filter: &TimelineFilter) -> Result<Timeline, Error> {
        check(filter)?;
        let from: TimelineCursor =
            filter.before.as_deref().map_or(Ok(TimelineCursor::NEWEST), str::parse)?;

        let store = &self.store;
        let (mut events, scanned_to) = store.timeline_events(filter, from.event_seq).await?;
        let (mut keyed, has_unread_jobs) =
            store.timeline_keyed_jobs(filter, from.keyed_job_id).await?;
        let mut waiting = store.timeline_waiting_jobs(filter, from.waiting_job_id).await?;

        let next = TimelineCursor {
            event_seq: end_page(&mut events, filter.limit, |event| event.event_seq),
            keyed_job_id: end_page(&mut keyed, filter.limit, |id| Some(*id)),
            waiting_job_id: end_page(&mut waiting, filter.limit, |id| Some(*id)),
        };
        let last_of_full_page =
            events.items.last().filter(|event| event.event_seq == Some(next.event_seq));
        let looked_back_to = last_of_full_page.map(|event| event.at).or(scanned_to);

        let is_indexed = events.is_indexed && waiting.is_indexed;
        let mut notes = reach(next, looked_back_to);
        let is_cut =
            events.down_to == Some(next.event_seq) || waiting.down_to == Some(next.waiting_job_id);
        if is_cut && !is_indexed {
            let advice = "to search everything at once, the schema's owner can run";
            notes.push(format!("{advice} `postrider timeline --index on`"));
        }
        if has_unread_jobs {
            notes.push(format!(
                "only {} jobs with this key were searched, which may not be the newest; \
                 `postrider jobs list --subject` lists all",
                filter.look_max
            ));
        }

        let mut ids = self.deliveries_of(&events.items, &mut notes).await?;
        ids.extend(&keyed.items);
        let own: HashSet<i64> = ids.iter().copied().collect();
        ids.extend(&waiting.items);

        let mut jobs = store.timeline_jobs(&ids).await?;
        // The job that creates an event's webhooks matters only until it has.
        jobs.retain(|job| job.entry.name != "webhook.fanout" || job.entry.state != "completed");
        self.mark_suspended(&mut jobs).await?;

        let steps = self.steps_of(&jobs, &filter.subject, &mut notes).await?;
        let mut items = events.items;
        items.reverse();
        items.extend(jobs.into_iter().rev().map(|job| describe(job, &own)));
        items.extend(steps);
        items.sort_by_key(|entry| entry.at);

        let next = (next != TimelineCursor::END).then(|| next.to_string());
        Ok(Timeline { items, next, looked_back_to, is_indexed, notes })
    }

    /// Returns the ids of the jobs that deliver some events.
    async fn deliveries_of(
        &self,
        events: &[TimelineEntry],
        notes: &mut Vec<String>,
    ) -> Result<Vec<i64>, Error> {
        let mut by_event = BTreeMap::<i64, Vec<i64>>::new();
        let rows_max = i64::from(DELIVERIES_MAX) + 1;
        let (deliveries, has_untried_endpoints) =
            self.store.timeline_deliveries(events, rows_max).await?;
        for (seq, job_id) in deliveries {
            by_event.entry(seq).or_default().push(job_id);
        }
        if has_untried_endpoints {
            notes.push("the tenant has so many endpoints that webhooks may be missing".to_owned());
        }

        let most = usize::from(DELIVERIES_MAX);
        if by_event.values().any(|ids| ids.len() > most) {
            notes.push(format!("only {most} deliveries of an event are shown; its trail has more"));
        }
        Ok(by_event.into_values().flat_map(|ids| ids.into_iter().take(most)).collect())
    }

    /// Marks the jobs that are suspended in a step, by the same rule as the lists of jobs.
    async fn mark_suspended(&self, jobs: &mut [TimelineJob]) -> Result<(), Error> {
        let scheduled = jobs.iter().filter(|job| job.has_steps && job.entry.state == "scheduled");
        let ids = Vec::from_iter(scheduled.map(|job| job.id));
        if ids.is_empty() {
            return Ok(());
        }

        let waiting = self.store.waiting(&ids).await?;
        for job in jobs {
            job.entry.is_suspended = waiting.get(&job.id).is_some_and(|why| why.step.is_some());
        }
        Ok(())
    }

    /// Returns the entries for the latest steps of the newest jobs.
    async fn steps_of(
        &self,
        jobs: &[TimelineJob],
        subject: &str,
        notes: &mut Vec<String>,
    ) -> Result<Vec<TimelineEntry>, Error> {
        let with_steps: Vec<&TimelineJob> = jobs.iter().filter(|job| job.has_steps).collect();
        if with_steps.len() > JOBS_WITH_STEPS_MAX {
            notes.push(format!("steps are shown only for the newest {JOBS_WITH_STEPS_MAX} jobs"));
        }

        let mut entries = Vec::new();
        for job in with_steps.into_iter().take(JOBS_WITH_STEPS_MAX) {
            let steps = self.store.steps_without_results(job.id).await?;
            let (earlier, latest) = steps.split_at(steps.len().saturating_sub(STEPS_MAX));
            let waits =
                earlier.iter().rev().filter(|step| step.subject.as_deref() == Some(subject));

            let shown_before = entries.len();
            entries.extend(waits.take(STEPS_MAX).chain(latest).map(|step| job.entry.of_step(step)));
            let shown = entries.len() - shown_before;
            if shown < steps.len() {
                let id = job.id;
                let all = steps.len();
                notes.push(format!("only {shown} of the {all} steps of job {id} are shown"));
            }
        }
        Ok(entries)
    }
}

fn check(filter: &TimelineFilter) -> Result<(), Invalid> {
    if filter.subject.is_empty() || filter.subject.contains('\0') {
        return Err(Invalid::new("subject", "expected a whole subject, such as order:42"));
    }
    if !(1..=LIMIT_MAX).contains(&filter.limit) {
        let problem = format!("{} is out of range, 1 to {LIMIT_MAX}", filter.limit);
        return Err(Invalid::new("limit", problem));
    }
    if filter.look_max < 1 {
        return Err(Invalid::new("look_max", "must be at least 1"));
    }
    Ok(())
}

/// Cuts what a search has found to a page. Returns the number below which it goes on, or 0.
fn end_page<T>(found: &mut Found<T>, limit: i64, number: impl Fn(&T) -> Option<i64>) -> i64 {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let is_full = found.items.len() > limit;
    found.items.truncate(limit);
    found.items.last().filter(|_| is_full).and_then(number).or(found.down_to).unwrap_or(0)
}

/// Says how far back each search that goes on has looked.
fn reach(next: TimelineCursor, looked_back_to: Option<OffsetDateTime>) -> Vec<String> {
    let time = looked_back_to.and_then(|at| at.replace_nanosecond(0).ok()?.format(&Rfc3339).ok());
    let jobs =
        |what: &str, id: i64| (id > 0).then(|| format!("{what} were searched back to job {id}"));
    let notes = [
        time.map(|time| format!("events were searched back to {time}")),
        jobs("jobs with this key", next.keyed_job_id),
        jobs("waits", next.waiting_job_id),
    ];
    notes.into_iter().flatten().collect()
}

/// Returns a job's entry. `own` has the jobs that are not listed merely for their waits.
fn describe(job: TimelineJob, own: &HashSet<i64>) -> TimelineEntry {
    let TimelineJob { id, mut entry, key, sink, attempt, timer, .. } = job;
    let mut details = Vec::new();

    if entry.name == "webhook.delivery" {
        entry.kind = TimelineKind::Webhook;
        entry.endpoint_id = key.and_then(|key| key.parse().ok());
        details.extend(entry.endpoint_id.map(|endpoint| format!("to endpoint {endpoint}")));
    } else if entry.event_seq.is_some() && own.contains(&id) {
        entry.kind = TimelineKind::Delivery;
        details.push(format!("to {sink}"));
    }

    details.extend(entry.event_seq.map(|seq| format!("of event {seq}")));
    details.extend(timer);
    details.extend((attempt > 1).then(|| format!("{attempt} attempts")));
    entry.detail = (!details.is_empty()).then(|| details.join(", "));
    entry
}
