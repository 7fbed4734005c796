//! `postrider jobs list`, `errors` and `counts`.
//!
//! Exits with code 1 if the subscription does not exist and has no jobs.

use std::process::ExitCode;

use postrider::EndReason;
use postrider::admin::{
    Admin, JobFilter, JobSearch, JobSummary, JobView, ListedState, Page, WaitReason, WithReason,
};
use time::OffsetDateTime;

use super::{WithWait, further_reason, parse_id, state_word, tries};
use crate::cli::context::Context;
use crate::cli::events::parse_since;
use crate::cli::failure::Failure;
use crate::cli::output::{Output, Table, error_line, safe, short, time};

/// The maximum number of jobs that one search reads.
const SCAN_MAX: i64 = 200_000;

pub(super) const LIST_HELP: &str = "\
A pending job that is due later is shown as scheduled or, after a failed
attempt, as retryable. DETAILS says what a job is waiting for, and its error.
A scheduled job that is suspended in a sleep or wait is shown as waiting; in
JSON it stays scheduled, and has `waiting.step`. A search for those jobs, or by
subject, arguments, error, reason or time, reads 200000 jobs at a time.

REASON says why a job or its last attempt has ended, unless it simply failed or
the state says as much. JSON always has it.

Examples:
  postrider jobs list --state discarded --subscription mail
  postrider jobs list --state discarded --since 12h
  postrider jobs list --reason expired
  postrider jobs list --subject order:42
  postrider jobs list --arguments '{\"order_id\": 42}'
  postrider jobs list --state retryable --json | jq -r '.items[].id'";

pub(super) const ERRORS_HELP: &str = "\
Examines the newest 1000 matching jobs; the state defaults to discarded. Errors
that differ only in numbers, ids and quoted values form one group. Discarded jobs
that expired, or were skipped or erased, are examined only with --reason.

Examples:
  postrider jobs errors
  postrider jobs errors --state retryable --subscription mail";

pub(super) const COUNTS_HELP: &str = "\
Counting stops early to stay fast; `+` marks a lower bound.

Example:
  postrider jobs counts --subscription mail";

/// Arguments of `jobs list` and `jobs errors`.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct ListArgs {
    /// Only this state: pending, scheduled, waiting, retryable, running, completed, discarded or
    /// cancelled.
    #[arg(long)]
    state: Option<ListedState>,
    /// Only this subscription or job kind.
    #[arg(long, visible_alias = "kind", value_name = "NAME")]
    subscription: Option<String>,
    /// Only this queue.
    #[arg(long)]
    queue: Option<String>,
    /// Only this tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// Only jobs whose event or wait has this subject, or that were enqueued with this key.
    #[arg(long)]
    subject: Option<String>,
    /// Leave out the jobs that a step has started as its children.
    #[arg(long)]
    no_children: bool,
    /// Only jobs whose arguments contain this JSON object, or this text (case-insensitive).
    #[arg(long, value_name = "TEXT")]
    arguments: Option<String>,
    /// Only jobs whose last error contains this text (case-insensitive).
    #[arg(long, value_name = "TEXT")]
    error: Option<String>,
    /// Only jobs that ended for this reason, or whose last attempt did: failed, timed_out, crashed,
    /// unreachable, snoozed, suspended, held, stopped, cancelled, expired, skipped, replaced,
    /// obsolete, disabled, deleted, moved or erased.
    #[arg(long)]
    #[expect(clippy::doc_markdown, reason = "the help shows the name as it is typed")]
    reason: Option<EndReason>,
    /// Only jobs that ended, or if unfinished were created, since this time: a timestamp, or an age
    /// such as 12h.
    #[arg(long, value_name = "WHEN", value_parser = parse_since)]
    since: Option<OffsetDateTime>,
    /// Only jobs that ended, or if unfinished were created, before this time.
    #[arg(long, value_name = "WHEN", value_parser = parse_since)]
    until: Option<OffsetDateTime>,
    /// Only jobs below this id, for paging.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    before: Option<i64>,
    /// Maximum number of results, 1 to 1000.
    #[arg(long, value_name = "N", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(i64).range(1..=1000))]
    limit: i64,
}

impl ListArgs {
    fn read(self) -> (JobFilter, JobSearch) {
        let listed = self.state.unwrap_or_default();
        let search = JobSearch::default()
            .subject(self.subject)
            .arguments(self.arguments)
            .error(self.error)
            .reason(self.reason)
            .waiting(listed.only_waiting)
            .no_children(self.no_children)
            .since(self.since)
            .until(self.until);
        let filter = JobFilter {
            state: listed.state,
            subscription: self.subscription,
            queue: self.queue,
            tenant: self.tenant,
            before: self.before,
            limit: self.limit,
            look_max: (!search.is_empty()).then_some(SCAN_MAX),
        };
        (filter, search)
    }
}

/// Arguments of `jobs counts`.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct CountArgs {
    /// Only this subscription or job kind.
    #[arg(long, visible_alias = "kind", value_name = "NAME")]
    subscription: Option<String>,
    /// Only this queue.
    #[arg(long)]
    queue: Option<String>,
    /// Only the jobs that are for workers: none of a sink, webhook or pull client, and no pending
    /// ones that are paused.
    #[arg(long)]
    for_workers: bool,
}

/// Rejects an unknown subscription. Jobs outlive a deleted one, so call this only if none matched.
async fn check_name(admin: &Admin, name: Option<&str>) -> Result<(), Failure> {
    if let Some(name) = name
        && admin.subscription(name).await?.is_none()
    {
        return Err(Failure::operation(format!("subscription `{name}` does not exist"))
            .hint("see: postrider subscriptions list"));
    }
    Ok(())
}

pub(super) async fn list(args: ListArgs, context: &Context) -> Result<ExitCode, Failure> {
    let (filter, search) = args.read();
    let admin = context.admin().await?;
    let Page { items, next } = admin.search_jobs(&filter, &search).await?;
    let JobFilter { state, subscription, queue, tenant, before, .. } = &filter;
    if items.is_empty() {
        check_name(&admin, subscription.as_deref()).await?;
    }

    let ids: Vec<i64> = items.iter().map(|job| job.id).collect();
    let mut waiting = admin.waiting(&ids).await?;
    let mut reasons = admin.job_reasons(&ids).await?;
    let items = items.into_iter().map(|item| WithWait {
        waiting: waiting.remove(&item.id),
        job: WithReason { reason: reasons.remove(&item.id), item },
    });
    let page = Page { items: items.collect(), next };

    let is_unfiltered = state.is_none()
        && before.is_none()
        && search.is_empty()
        && [subscription, queue, tenant].into_iter().all(Option::is_none);
    let empty = match next {
        Some(_) => "no matching jobs so far",
        None if is_unfiltered => "no jobs yet",
        None => "no matching jobs",
    };
    context.output.print(&page, |page| table(page, empty, context.output))?;
    Ok(ExitCode::SUCCESS)
}

fn table(page: &Page<WithWait<WithReason<JobSummary>>>, empty: &str, output: Output) -> String {
    let head = [
        "ID",
        "STATE",
        "REASON",
        "SUBSCRIPTION",
        "TRIES",
        "WHEN",
        "TYPE",
        "SUBJECT",
        "TENANT",
        "DETAILS",
    ];
    let mut table = Table::new(output, &head);

    for WithWait { job: WithReason { item: job, reason }, waiting } in &page.items {
        let state = state_word(job, waiting.as_ref());
        table.row([
            job.id.to_string(),
            state.to_owned(),
            further_reason(*reason, state).map(|reason| reason.to_string()).unwrap_or_default(),
            job.subscription.clone(),
            tries(job),
            // The due time of a job that waits for its children or a move is no deadline.
            match waiting.as_ref().map(|why| why.reason) {
                Some(WaitReason::Children | WaitReason::Move) => String::new(),
                _ => when(job),
            },
            job.event_type.clone().unwrap_or_default(),
            short(job.subject.as_deref().unwrap_or_default(), 40),
            job.tenant.clone(),
            match (job.unresolved_error().map(|error| error_line(error, 200)).as_deref(), waiting) {
                (Some(error), Some(waiting)) => format!("{error} ({waiting})"),
                (None, Some(waiting)) => waiting.to_string(),
                (error, None) => error.unwrap_or_default().to_owned(),
            },
        ]);
    }

    let mut text = table.fit_terminal().render(empty);
    if let Some(next) = page.next {
        text.push_str(&format!("\nmore: --before {next}\n"));
    }
    text
}

/// Formats the timestamp that is most relevant to the job's state.
fn when(job: &JobSummary) -> String {
    let (word, at) = match job.state {
        JobView::Pending | JobView::Scheduled | JobView::Retryable => ("due", job.due_at),
        JobView::Running => ("since", job.started_at),
        JobView::Completed | JobView::Discarded | JobView::Cancelled => ("ended", job.finished_at),
    };
    at.map(|at| format!("{word} {}", time(at))).unwrap_or_default()
}

pub(super) async fn errors(args: ListArgs, context: &Context) -> Result<ExitCode, Failure> {
    let (filter, search) = args.read();
    let admin = context.admin().await?;
    let filter = JobFilter { look_max: Some(SCAN_MAX), ..filter };
    let groups = admin.job_errors(&filter, &search).await?;
    if groups.items.is_empty() {
        check_name(&admin, filter.subscription.as_deref()).await?;
    }

    context.output.print(&groups, |groups| {
        let mut table =
            Table::new(context.output, &["JOBS", "SUBSCRIPTION", "LATEST JOB", "ERROR"]);
        for group in &groups.items {
            let jobs = group.jobs.to_string();
            let latest = group.job_id.to_string();
            table.row([jobs, group.subscription.clone(), latest, group.error.clone()]);
        }

        let state = filter.state.unwrap_or(JobView::Discarded);
        let mut text =
            table.fit_terminal().render(&format!("no matching {state} jobs with errors"));
        if groups.is_partial {
            text.push_str("\nonly the newest jobs were examined\n");
        }
        text
    })?;
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn counts(args: CountArgs, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let subscription = args.subscription.as_deref();
    let queue = args.queue.as_deref();

    let counts = if args.for_workers {
        admin.job_counts_for_workers(subscription, queue).await?
    } else {
        admin.job_counts(subscription, queue).await?
    };
    if counts.iter().all(|count| count.jobs.at_least == 0) {
        check_name(&admin, subscription).await?;
        if let Some(name) = queue
            && admin.queues().await?.iter().all(|known| known.name != name)
        {
            eprintln!("note: nothing uses the queue `{}`; see: postrider queues list", safe(name));
        }
    }

    context.output.print(&counts, |counts| {
        let mut table = Table::new(context.output, &["STATE", "JOBS", "OF WHICH"]);
        for count in counts {
            let waiting = count.waiting.filter(|jobs| jobs.at_least > 0);
            let failed = count.failed.filter(|jobs| *jobs != count.jobs);
            let part = waiting.map(|jobs| format!("{jobs} waiting"));
            let part = part.or(failed.map(|jobs| format!("{jobs} failed"))).unwrap_or_default();
            table.row([count.state.to_string(), count.jobs.to_string(), part]);
        }
        table.render("")
    })?;
    Ok(ExitCode::SUCCESS)
}
