//! The only database handle that handlers and pages get.
//!
//! To offer another operation of [`Admin`], add its line to a `forward!`. That compiles only if
//! its result is [`Redact`](super::redact::Redact), so somebody has to decide what a viewer may
//! read of it. Plain text is not `Redact`: an operation that returns some goes into a
//! `forward_plain_text!`, with the reason why no job wrote it. An operation that selects by a job's
//! text belongs in `searches.rs`.

use std::collections::HashMap;
use std::time::Duration;

use postrider::EndReason;
use postrider::admin::{
    Admin, Alert, AlertLimits, Attention, BacklogLimit, BacklogScope, BulkAction, BulkDone,
    Cancelled, Count, DeclaredType, DueJobs, Erased, Erasure, ErrorGroups, EventDetail, EventRef,
    EventState, EventTrail, FleetOverview, GroupCancelled, GroupDetail, GroupFilter, GroupSummary,
    HeldKey, Holder, JobDetail, JobStep, JobSteps, JobSummary, JobTotals, JobView, KeyRef,
    KeyReleased, KindDeclared, Left, ListedToken, Names, NearMiss, NewPullWorker, NewReplay,
    NewToken, Overview, Page, PageAfter, PeriodicDeclared, PeriodicInfo, PeriodicRun, QueueInfo,
    QueueStatus, Rate, Receipt, ReceiptStatus, Refusal, Release, Replay, ReplayAction,
    ReplayChanged, ReplayFilter, ReplayPreview, RequestKey, Requeued, Retention, RetentionSet,
    Retried, RetryPreview, ScheduleFilter, Since, Skipped, Sources, StateCount, StreamOwner,
    SubscriptionInfo, SubscriptionRate, Throughput, Timeline, TimelineFilter, TimerReport,
    TokenInfo, TypeInfo, Via, Waiting, WorkerInfo,
};
use postrider::fields::Values;
use postrider::webhook::Webhooks;
use postrider::{
    Enqueued, Error, EventType, Glob, Invalid, JobRequest, Kind, LogPage, NewEvent, Periodic,
    ScheduleInfo, SinkType, Subscription, Uuid,
};
use serde_json::value::RawValue;
use time::OffsetDateTime;

use super::jobs::{ShownJob, ShownLog, masked_arguments};
use super::redact::{forward, forward_plain_text, redacted};
use super::visibility::{CallerVisibility, Judge};
use super::{MASK, Redaction};
// tidy: circle — only `caller` can make the proof of a role that this handle demands.
use crate::caller::Clearance;

/// An [`Admin`] whose results are redacted for one caller.
#[derive(Clone)]
pub struct RedactedAdmin {
    pub(super) unredacted: Admin,
    pub(super) visibility: CallerVisibility,
}

/// A handle without a caller shows no payload and no text of a job.
impl From<Admin> for RedactedAdmin {
    fn from(unredacted: Admin) -> Self {
        Self { unredacted, visibility: CallerVisibility::nothing() }
    }
}

impl RedactedAdmin {
    /// Returns the handle of an authenticated caller.
    pub(crate) fn seen_with(&self, clearance: Clearance, rules: &Redaction) -> Self {
        Self { visibility: CallerVisibility::of(clearance.role(), rules), ..self.clone() }
    }

    /// Returns a handle for a search that lists only names, and so need not inspect any job.
    pub(crate) fn without_text(&self) -> Self {
        let mut visibility = CallerVisibility::nothing();
        visibility.may_search = self.visibility.may_search;
        Self { visibility, ..self.clone() }
    }

    /// Returns the same caller's handle to another database of the fleet, or with other rights.
    pub(crate) fn with(&self, unredacted: Admin) -> Self {
        Self { unredacted, visibility: self.visibility.clone() }
    }

    /// See [`Admin::read_only`].
    pub(crate) fn read_only(&self) -> Self {
        self.with(self.unredacted.read_only())
    }

    /// See [`Admin::flush_counts`].
    pub(crate) async fn flush_counts(&self) {
        self.unredacted.flush_counts().await;
    }

    /// See [`Admin::on_behalf_of`].
    pub(crate) fn on_behalf_of(&self, actor: &str, via: Via) -> Self {
        self.with(self.unredacted.on_behalf_of(actor, via))
    }

    pub(super) fn judge(&self) -> Option<Judge<'_>> {
        self.visibility.judge(&self.unredacted)
    }

    /// Returns whether nothing is masked for the caller.
    pub(crate) fn shows_everything(&self) -> bool {
        self.judge().is_none()
    }

    /// Returns whether something was masked in a document that this handle has returned.
    pub fn has_masked(&self, json: &RawValue) -> bool {
        !self.shows_everything() && json.get().contains(MASK)
    }

    /// See [`Admin::sinks`].
    pub fn sinks(&self) -> &[SinkType] {
        self.unredacted.sinks()
    }

    /// Returns the handle to the sources, which keep nothing of the requests that they refuse.
    pub(crate) fn sources(&self, webhooks: &Webhooks) -> Sources {
        self.unredacted.sources(webhooks)
    }

    /// Returns all parts of a job, or `None` if there is no such job.
    pub async fn job_with_parts(&self, id: i64) -> Result<Option<ShownJob>, Error> {
        let Some(detail) = self.unredacted.job(id).await? else { return Ok(None) };
        let context = self.unredacted.job_context(&detail).await?;
        let steps = self.unredacted.job_steps(id).await?;

        redacted(Some(ShownJob { detail, context, steps }), self.judge()).await
    }

    /// Returns one step with its whole result, or `None` if there is no such job.
    pub async fn job_step(&self, id: i64, name: &str) -> Result<Option<JobStep>, Error> {
        let Some(detail) = self.unredacted.job(id).await? else { return Ok(None) };
        let context = self.unredacted.job_context(&detail).await?;
        let mut steps = JobSteps::default();
        steps.steps.push(self.unredacted.job_step(id, name).await?);

        let shown = redacted(Some(ShownJob { detail, context, steps }), self.judge()).await?;
        Ok(shown.and_then(|mut job| job.steps.steps.pop()))
    }

    /// Returns the entries of a job's log after a number, or `None` if there is no such job.
    pub async fn job_log(&self, id: i64, after: i32) -> Result<Option<LogPage>, Error> {
        let log =
            self.unredacted.job_log(id, after).await?.map(|page| ShownLog { job_id: id, page });
        Ok(redacted(log, self.judge()).await?.map(|log| log.page))
    }

    /// Returns the arguments of listed jobs, as JSON by job id. Large ones are omitted.
    pub async fn job_arguments(&self, jobs: &[JobSummary]) -> Result<HashMap<i64, String>, Error> {
        let enqueued = jobs.iter().filter(|job| job.event_seq.is_none());
        let ids = Vec::from_iter(enqueued.map(|job| job.id));
        if ids.is_empty() {
            return Ok(HashMap::new());
        }

        let mut stored = self.unredacted.job_arguments(&ids).await?;
        let shown = jobs.iter().filter_map(|job| {
            let mut arguments = stored.remove(&job.id)?;
            if let Some(judge) = self.judge() {
                arguments = masked_arguments(judge.rules, &job.subscription, &arguments);
            }
            Some((job.id, arguments.get().to_owned()))
        });
        Ok(shown.collect())
    }

    /// Changes some settings of a periodic job, and keeps the others, including masked arguments.
    pub async fn update_periodic(
        &self,
        name: &str,
        changes: &Values,
    ) -> Result<PeriodicDeclared, Error> {
        let missing = || Invalid::new("name", format!("there is no periodic job `{name}`"));
        let stored = self.unredacted.periodic_job(name).await?.ok_or_else(missing)?;
        self.declare_periodic(&stored.values().with(changes).into_periodic()?).await
    }
}

/// Events and jobs.
impl RedactedAdmin {
    forward! {
        fn record(events: &[NewEvent]) -> Vec<Uuid>;
        fn event(event: EventRef) -> Option<EventDetail>;
        fn event_trail(event: EventRef) -> Option<EventTrail>;
        fn event_counts() -> Vec<(EventState, Count)>;
        fn requeue_event(event: EventRef) -> Requeued;
        fn skip_event(event: EventRef) -> Skipped;

        fn enqueue_request(request: &JobRequest, key: Option<&RequestKey>) -> Enqueued;
        fn enqueue_requests(requests: &[JobRequest]) -> Vec<Enqueued>;
        fn job(id: i64) -> Option<JobDetail>;
        fn timeline(filter: &TimelineFilter) -> Timeline;
        fn log_length(id: i64) -> i32;
        fn job_counts(subscription: Option<&str>, queue: Option<&str>) -> Vec<StateCount>;
        fn job_counts_for_workers(subscription: Option<&str>, queue: Option<&str>)
            -> Vec<StateCount>;
        fn due_jobs() -> Vec<DueJobs>;
        fn job_reasons(jobs: &[i64]) -> HashMap<i64, EndReason>;
        fn reason_counts() -> HashMap<EndReason, i64>;
        fn job_totals(subscription: Option<&str>) -> JobTotals;
        fn subscription_errors(name: &str, state: JobView) -> ErrorGroups;
        fn waiting(jobs: &[i64]) -> HashMap<i64, Waiting>;
        fn near_misses(job: i64) -> Vec<NearMiss>;
        fn preview_retry(id: i64, from_step: Option<&str>) -> Option<RetryPreview>;
        fn retry_job(id: i64) -> Retried;
        fn retry_job_from(id: i64, step: &str) -> Retried;
        fn preview_retry_past_event(id: i64, wait: &str) -> Option<RetryPreview>;
        fn retry_job_past_event(id: i64, wait: &str) -> Retried;
        fn cancel_job(id: i64) -> Cancelled;
        fn allow_job(id: i64) -> bool;
        fn change_jobs_by_id(action: BulkAction, ids: &[i64]) -> BulkDone;

        fn groups(filter: &GroupFilter) -> Page<GroupSummary>;
        fn group(id: i64) -> Option<GroupDetail>;
        fn cancel_group(id: i64) -> GroupCancelled;
        fn close_group(name: &str, event_type: &str, tenant: &str) -> ();

        fn held_keys(subscription: Option<&str>) -> Vec<HeldKey>;
        fn held_key_page(name: Option<&str>, after: Option<&str>, limit: i64) -> PageAfter<HeldKey>;
        fn pause_key(key: KeyRef<'_>, reason: &str) -> ();
        fn release_key(key: KeyRef<'_>, release: Release) -> KeyReleased;

        fn replays(filter: &ReplayFilter) -> Page<Replay>;
        fn replay(id: i64) -> Replay;
        fn preview_replay(new: &NewReplay, within: Duration) -> ReplayPreview;
        fn start_replay(new: &NewReplay) -> Replay;
        fn change_replay(id: i64, action: ReplayAction) -> ReplayChanged;

        fn preview_erasure(erasure: &Erasure, time_limit: Duration) -> Erased;
        fn erase(erasure: &Erasure, time_limit: Duration) -> Erased;
    }

    forward_plain_text! {
        /// A sentence of Postrider's own, with a count.
        fn retry_warning(ids: &[i64]) -> Option<String>;
        /// A sentence of Postrider's own, with a count or a job's id.
        fn release_warning(released: &KeyReleased) -> Option<String>;
    }
}

/// Declarations and settings.
impl RedactedAdmin {
    forward! {
        fn type_page(after: Option<&str>, limit: i64) -> PageAfter<TypeInfo>;
        fn declare_types(types: &[EventType]) -> Vec<DeclaredType>;

        fn subscriptions() -> Vec<SubscriptionInfo>;
        fn subscriptions_at_a_glance() -> Vec<SubscriptionInfo>;
        fn subscription_page(after: Option<&str>, limit: i64) -> PageAfter<SubscriptionInfo>;
        fn subscription(name: &str) -> Option<SubscriptionInfo>;
        fn create_subscription_from(new: &Subscription, from: Option<Since>) -> SubscriptionInfo;
        fn pause_subscription(name: &str) -> ();
        fn resume_subscription(name: &str) -> ();
        fn delete_subscription(name: &str) -> ();
        fn declare_kind(kind: Kind<impl Send>) -> KindDeclared;

        fn periodic_jobs() -> Vec<PeriodicInfo>;
        fn periodic_page(after: Option<&str>, limit: i64) -> PageAfter<PeriodicInfo>;
        fn periodic_job(name: &str) -> Option<PeriodicInfo>;
        fn next_ticks(periodic: &Periodic) -> Vec<OffsetDateTime>;
        fn declare_periodic(new: &Periodic) -> PeriodicDeclared;
        fn run_periodic(name: &str) -> PeriodicRun;
        fn run_periodic_once(name: &str, key: &RequestKey) -> PeriodicRun;
        fn pause_periodic(name: &str) -> ();
        fn resume_periodic(name: &str) -> ();
        fn delete_periodic(name: &str) -> ();
        fn schedules(filter: &ScheduleFilter) -> Page<ScheduleInfo>;
        fn delete_schedule(id: i64) -> ();
        fn timers() -> Vec<TimerReport>;

        fn queues() -> Vec<QueueInfo>;
        fn queue_statuses() -> Vec<QueueStatus>;
        fn limit_queue(name: &str, running_max: Option<i32>) -> ();
        fn pause_queue(name: &str, pause: bool) -> ();
        fn drain(subscription: Option<&str>, queue: Option<&str>, timeout: Duration) -> Left;

        fn backlog_limits() -> Vec<BacklogLimit>;
        fn limit_backlog(scope: BacklogScope, name: &str, backlog_max: i32) -> BacklogLimit;
        fn remove_backlog_limit(scope: BacklogScope, name: &str) -> ();

        fn retention() -> Retention;
        fn estimate_retention(changes: &[(Glob, Duration)]) -> Retention;
        fn set_retention(glob: &Glob, retention: Duration) -> RetentionSet;
        fn delete_retention(glob: &Glob) -> ();

        fn search_names(text: &str, limit: i64) -> Names;
    }
}

/// Monitoring.
impl RedactedAdmin {
    forward! {
        fn now() -> OffsetDateTime;
        fn overview() -> Overview;
        fn fleet_overview() -> FleetOverview;
        fn workers() -> Vec<WorkerInfo>;
        fn stream_owner(name: &str) -> Option<StreamOwner>;

        fn attention() -> Attention;
        fn subscription_attention(name: Option<&str>) -> Attention;
        fn alerts(cleared: bool) -> Vec<Alert>;
        fn alert_page(cleared: bool, before: Option<i64>, limit: i64) -> Page<Alert>;
        fn alert_limits() -> AlertLimits;
        fn set_alert_limits(limits: &AlertLimits) -> ();

        fn rates(span: Duration, step: Duration) -> Vec<Rate>;
        fn subscription_rates(name: &str, span: Duration) -> Vec<SubscriptionRate>;
        fn throughput() -> Vec<Throughput>;
    }
}

/// The answers of pull clients. Only `pulls.rs` fetches their jobs.
impl RedactedAdmin {
    forward! {
        fn open_worker(new: &NewPullWorker, may_handle: impl Fn(&str) -> bool) -> Uuid;
        fn acknowledge_with(
            receipts: &[Receipt],
            outputs: &[Option<Box<RawValue>>],
        ) -> Vec<ReceiptStatus>;
        fn refuse(receipts: &[Receipt], refusal: &Refusal) -> Vec<ReceiptStatus>;
        fn snooze(receipts: &[Receipt], delay: Duration) -> Vec<ReceiptStatus>;
        fn extend(receipts: &[Receipt], lease: Duration) -> Vec<ReceiptStatus>;
        fn return_unseen(receipts: &[Receipt]) -> Vec<ReceiptStatus>;
    }
}

/// Tokens, sessions and idempotency keys.
impl RedactedAdmin {
    forward! {
        fn access_is_open() -> bool;
        fn tokens(before: Option<i64>, limit: i64) -> Page<TokenInfo>;
        fn tokens_with_handles(before: Option<i64>, limit: i64) -> Page<ListedToken>;
        fn create_worker_token(new: &NewToken, handles: &[String]) -> TokenInfo;
        fn revoke_token(name: &str) -> ();
        fn holder_of_token(hash: &[u8; 32]) -> Option<Holder>;

        fn admit_person(person: &NewToken) -> Option<Holder>;
        fn revoke_person(hash: &[u8; 32], name: &str) -> ();
        fn holder_of_session(hash: &[u8; 32]) -> Option<Holder>;
        fn sign_in(hash: &[u8; 32], holder: &Holder, lifetime: Duration) -> Option<OffsetDateTime>;
        fn sign_out(hash: &[u8; 32]) -> ();
        fn portal_generation(tenant: &str) -> i64;
        fn revoke_portal_links(tenant: &str) -> ();
        fn note(action: &'static str, target: &str) -> ();

        fn free_key(key: &RequestKey, token_id: i32) -> ();
        fn event_ids(by_name: Vec<Uuid>, by_token: Vec<Uuid>, token_id: i32) -> Vec<Uuid>;
        fn created_with_keys(event_ids: &[Uuid], job_keys: &[[u8; 32]]) -> (Vec<i64>, Vec<i64>);
    }
}

/// Names and URLs, which people have chosen.
impl RedactedAdmin {
    forward_plain_text! {
        /// The URLs of endpoints, by id.
        fn held_endpoint_urls(keys: &[HeldKey]) -> HashMap<i64, String>;

        /// The URLs of endpoints, by id.
        fn endpoint_urls(ids: &[i64]) -> HashMap<i64, String>;

        /// The name of a tenant.
        fn schedule_tenant(id: i64) -> Option<String>;

        /// The names of tenants.
        fn receipt_tenants(receipts: &[Receipt]) -> Vec<String>;

        /// The names of subscriptions and job kinds, by token id.
        fn token_handles(ids: &[i32]) -> HashMap<i32, Vec<String>>;
    }
}
