//! Every hot statement uses the index that it names, on filled, newly created and emptied tables,
//! under generic and custom plans.

use std::collections::BTreeSet;

use postrider::for_tests;
use serde_json::Value;
use tokio_postgres::Client;

use crate::fixture::Fixture;
use crate::plans_fill::{ANALYZE, FILL};
use crate::statement::Statement;

/// A statement, its named arguments, and the indexes that its plan must use on filled tables; `*`
/// stands for the day of a partition.
type Case = (&'static str, &'static str, &'static [&'static str]);

const SESSION: &str = "00000000-0000-0000-0000-000000000001";

const CASES: &[Case] = &[
    (
        "fanout_single",
        "above => 100000, session => '{S}', subscriptions => '{1,2,3}'",
        &["owed_pkey", "event_*_pkey", "a_type_routes_once"],
    ),
    (
        "fanout_owed",
        "above => 100000, checkpoint => '{100000}', events_max => 200, session => null",
        &["owed_pkey"],
    ),
    ("fanout_behind", "keys_max => 1000, events_max => 200", &["fanout_failure_behind"]),
    (
        "fanout_retry",
        "seq => 7, attempt => 1, checkpoint => '{100000}'",
        &["fanout_failure_pkey", "event_*_pkey", "a_type_routes_once"],
    ),
    (
        "claim_jobs",
        "session => '{S}', subscriptions => '{1,2,3}', jobs_max => 50,
         scan_bounds => '{-infinity,-infinity,epoch,epoch}'",
        &["job_next"],
    ),
    (
        "lanes_drain_wake_ups",
        "subscriptions => '{8,9}', wake_up_scan_bound => 'epoch', turn_scan_bound => 'epoch'",
        &["lane_call_due", "lane_pkey"],
    ),
    (
        "claim_lanes",
        "session => '{S}', subscriptions => '{8,9}', jobs_max => 50, scan_bound => 'epoch',
         prefetch_depth => 8",
        &["lane_turn", "lane_pkey", "job_due_in_lane", "job_place_in_lane", "job_pkey"],
    ),
    ("batch_split", "ids => '{1,2}', tokens => '{1,1}', together => true", &[]),
    (
        "claim_batches",
        "session => '{S}', subscriptions => '{8,9}', jobs_max => 50, surplus => 0,
         scan_bound => 'epoch', may_pipeline => '{8}'",
        &["lane_turn"],
    ),
    (
        "stream_jobs",
        "session => '{S}', subscriptions => '{8}', last_tokens => '{7}'",
        &["lease_pkey", "job_pkey"],
    ),
    ("lease_batches", "token => 7, with_keys => true", &["job_pkey"]),
    ("pull_behind", "job_ids => '{70}', tokens => '{7}'", &["lease_pkey", "job_pkey"]),
    ("pull_jobs_together", "tokens => '{7}'", &["lease_pkey"]),
    ("lease_jobs", "token => 7, with_policies => true", &["job_pkey", "event_*_pkey"]),
    ("lease_jobs_any_age", "token => 7, with_policies => true", &["job_pkey"]),
    ("lease_jobs_enqueued", "token => 7", &["job_pkey"]),
    ("lease_lanes", "tokens => '{1,2,3}'", &[]),
    (
        "lease_payloads",
        "token => 7, ids => '{70,71}', bytes_max => 1000000",
        &["job_pkey", "event_*_pkey"],
    ),
    ("lanes_lock", "lanes => '{1,2,3}'", &["lane_pkey"]),
    (
        "lanes_fail",
        "lanes => '{1}', heads => '{7}', causes => '{parked}', errors => '{x}'",
        &["lane_pkey", "job_pkey"],
    ),
    ("lanes_free", "lanes => '{1,2,3}'", &["lane_pkey", "job_pkey"]),
    (
        "settle_batches",
        "ids => '{1,5}', tokens => '{1,1}', sizes => '{4,4}', session => '{S}'",
        &["job_pkey"],
    ),
    (
        "settle_completed",
        "ids => '{1,2,3}', tokens => '{1,1,1}', session => '{S}', emptied_tokens => '{1}'",
        &["job_pkey"],
    ),
    (
        "settle_with_output",
        "ids => '{1,2,3}', tokens => '{1,1,1}', session => '{S}', emptied_tokens => '{1}',
         outputs => '{null,null,null}'",
        &["job_pkey"],
    ),
    (
        "settle_discarded",
        "ids => '{1,2}', tokens => '{1,1}', states => '{discarded,cancelled}',
         reasons => '{failed,cancelled}',
         errors => '{x,null}', session => '{S}', reports => '{null,null}'",
        &["job_pkey"],
    ),
    (
        "settle_pending",
        "ids => '{1,2}', tokens => '{1,1}', delays_us => '{0,5}', outcomes => '{retry,snoozed}',
         reasons => '{failed,snoozed}',
         errors => '{x,null}', session => '{S}', reports => '{null,null}'",
        &["job_pkey"],
    ),
    (
        "endpoint_expand",
        "events_max => 200, endpoints_max => 50, scan_from => '{-infinity,-infinity,epoch,epoch}'",
        &["job_next", "event_*_pkey", "a_glob_matches_a_type_once", "an_endpoint_has_a_glob_once"],
    ),
    ("endpoint_read", "ids => '{1,2}'", &[]),
    ("endpoint_failed", "id => 1, error => 'x'", &[]),
    ("endpoint_recovered", "id => 1, kind_id => 1", &[]),
    ("lease_release", "tokens => '{1,2,3}'", &["job_pkey"]),
    ("unreached_since", "ids => '{1,2,3}'", &["job_pkey"]),
    ("jobs_announce", "id_min => 1", &[]),
    ("owed_any", "above => 100000", &["owed_pkey"]),
    ("fanout_announce", "payload => 'fanned', above => 100000", &["owed_pkey"]),
    (
        "engine_poll",
        "subscriptions => '{1,2,8}', sinks => '{}', watermark => 100000,
         ended_within_us => 120000000",
        &["job_next", "owed_pkey", "lane_turn", "lane_call_due"],
    ),
    ("idle_check", "subscriptions => '{1,2,8}'", &["job_next", "lane_turn", "lane_call_due"]),
    ("rescue_check", "ended_within_us => 120000000", &[]),
    ("rescue_jobs", "leases_max => 50, ended_within_us => 120000000", &["job_pkey"]),
    ("session_renew", "session => '{S}', lease_us => 15000000", &["job_to_stop"]),
    (
        "session_expire",
        "renewing_since => now(), renewing_min_us => 15000000, renewed_at => now(),
         renewed_max_us => 7500000",
        &[],
    ),
    ("silent_end", "lost_sessions => '{}'", &[]),
    ("session_close", "session => '{S}'", &[]),
    ("session_others", "session => '{S}', lease_us => 15000000", &[]),
    (
        "session_open",
        "id => '{S}', name => 'n', version => 'v', runs_relay => true, lease_us => 15000000,
         master_key_ids => null, host => 'h', sinks => '{}', is_piped => false",
        &[],
    ),
    ("session_live", "session => '{S}'", &[]),
    (
        "failure_claim",
        "base_delay_us => 2000000, tried_seqs => '{9}'",
        &["fanout_failure_due", "fanout_failure_pkey", "fanout_failure_behind"],
    ),
    (
        "failure_suspect",
        "after => 100000, first_delay_us => 2000000",
        &["owed_pkey", "event_*_pkey"],
    ),
    (
        "failure_note",
        "seq => 7, attempt => 1, error => 'x', attempts_max => 5",
        &["fanout_failure_pkey"],
    ),
    ("failure_refund", "seqs => '{7,8}'", &["fanout_failure_pkey"]),
    ("watermark_probe", "", &[]),
    ("watermark_snapshot", "watermark => 100000", &["owed_pkey"]),
    (
        "watermark_search",
        "after_seq => 100000, last_seq => 350000, rows_max => 10000",
        &["owed_pkey"],
    ),
    ("watermark_table_scan", "first_page => 0, end_page => 2000, watermark => 100000", &[]),
    ("watermark_save", "session => '{S}', checkpoint => '{100000}'", &[]),
    ("watermark_load", "", &[]),
    (
        "handled",
        "event_id => '{S}', subscription => 's1'",
        &["event_*_id_idx", "fanout_*_pkey", "job_pkey", "job_completed_*_pkey"],
    ),
    ("fanned_out", "event_ids => '{{S}}'", &["event_*_id_idx", "fanout_*_pkey"]),
    ("deleted_cancel", "jobs_max => 1000", &["job_next", "job_pkey"]),
    ("job_end", "id => 77", &["job_pkey", "job_completed_*_pkey"]),
    (
        "unique_key_forget",
        "rows_max => 1000, scan_bound => null",
        &["unique_key_looked", "unique_key_pkey", "job_pkey", "job_completed_*_pkey"],
    ),
    (
        "pull_check",
        "name => 's1', scan_bounds => '{epoch,epoch,epoch,epoch}', worker => '{S}'",
        &["job_next", "lane_turn", "lane_call_due"],
    ),
    // Not hot, but asked for with millions of jobs: what waits is counted up to a limit, by index.
    (
        "subscription_lag",
        "leased_max => 10000, subscriptions => '{1,2,3}', count_max => 2000",
        &["job_next"],
    ),
    (
        "subscription_due",
        "leased_max => 10000, subscriptions => '{1,2,3}', count_max => 2000",
        &["job_next"],
    ),
    ("job_reasons", "ids => '{1,2,3}'", &["job_pkey"]),
    ("queue_running", "count_max => 10000", &["job_pkey"]),
    (
        "session_work",
        "count_max => 10000, sessions => '{{S}}', names_max => 1000, jobs_max => 20",
        &["job_pkey"],
    ),
    ("alert_stalled", "limit => 100, subscription => null", &["job_next", "lane_held"]),
    (
        "job_counts",
        "count_max => 10000, subscription => 's1', queue => null, for_workers => true, \
         states => null, scan_max => 2000",
        &["job_next", "job_completed_*_pkey"],
    ),
    (
        "subscription_errors",
        "subscription => 's1', discarded => false, jobs_max => 500",
        &["job_next"],
    ),
    ("event_counts", "count_max => 1001", &["owed_pkey", "fanout_*_pkey"]),
    ("delivery_counts", "endpoint_id => 1, tenant => '', count_max => 1001", &["job_of_endpoint"]),
    ("endpoint_health", "id => 1, count_max => 1000", &["job_due_in_lane"]),
    (
        "endpoint_run_now",
        "kind_id => 1, tenant => '', key => '1', limit => 10000",
        &["job_due_in_lane", "job_pkey"],
    ),
    ("job_waiting", "ids => '{1,2,3}'", &["job_pkey", "lane_pkey", "job_place_in_lane"]),
    (
        "pull_renew",
        "session => '{S}', pull_version => 'pull', lease_us => 30000000, grace_us => 5000000",
        &["job_pkey"],
    ),
    (
        "pull_open",
        "id => '{S}', name => 'n', pull_version => 'pull', lease_us => 30000000, worker => null,
         client => null, subscription_ids => '{}'",
        &[],
    ),
    ("worker_leases", "worker => '{S}', old_after_us => 30000000", &["job_pkey"]),
    ("worker_renew", "worker => '{S}', lease_us => 30000000", &[]),
    (
        "pull_leased",
        "job_ids => '{1,2}', tokens => '{1,1}', sessions => '{{S},{S}}', pull_version => 'pull'",
        &["job_pkey"],
    ),
    (
        "trail_endpoints",
        "seq => 7, occurred_at => now(), settings_at => now(), endpoint_id => null,
         candidates_max => 501",
        &["job_of_endpoint"],
    ),
    ("trail_jobs", "job_ids => '{1,2}'", &["job_pkey"]),
    (
        "trail_subscriptions",
        "seq => 7, occurred_at => now(), routing_version => 1",
        &["fanout_*_pkey"],
    ),
    (
        "step_forget",
        "rows_max => 1000, scan_bound => null",
        &["job_step_to_check", "job_pkey", "job_completed_*_pkey"],
    ),
    ("listed_event_forget", "rows_max => 1000, scan_bound => null", &["listed_event_age"]),
    ("group_forget", "rows_max => 1000, scan_bound => null", &["a_job_joins_a_group_once"]),
    ("step_list", "job_id => 7, bytes_max => 1000000, only => null", &["a_step_is_stored_once"]),
    ("steps_reset", "job_id => 7, name => 'a'", &["a_step_is_stored_once"]),
    ("children_retry", "group_id => 7, after_id => 0", &["a_job_joins_a_group_once"]),
    ("step_children", "job_id => 7, members_max => 1000, named_max => 5", &["job_pkey"]),
    ("wait_near_misses", "job_id => 7, scan_max => 10000", &["listed_event_pkey", "event_*_pkey"]),
    ("groups_of_job", "job_id => 7, rows_max => 20", &["group_member_of_job"]),
    (
        "group_list",
        "id => null, tenant => null, name => null, below_id => null, only_unfinished => false,
         with_children => false, rows_max => 51, members_max => 1000, named_max => 0",
        &["a_job_joins_a_group_once", "job_pkey"],
    ),
    ("alert_held_jobs", "count_max => 10000, limit => 100", &["job_step_held"]),
    ("record_scan", "subscriptions => null, after_id => 0", &["job_pkey"]),
    ("job_rehearsed", "id => 1", &["job_pkey"]),
    ("alert_wait_cycles", "limit => 100", &["job_pkey"]),
    (
        "alert_waits",
        "includes_unwoken => false, members_max => 1000",
        &["a_job_joins_a_group_once", "job_pkey"],
    ),
    (
        "record_key_forget",
        "rows_max => 1000, scan_bound => null",
        &["record_key_age", "record_key_pkey"],
    ),
    (
        "subscription_sample_add",
        "subscription_ids => '{1}', from_now_us => '{0}', completed => '{1}', failed => '{0}',
         discarded => '{0}', timed => '{1}', total_us => '{9}', longest_us => '{9}'",
        &[],
    ),
    ("subscription_sample_take", "always => false", &["job_next"]),
    (
        "subscription_sample_list",
        "name => 's1', steps => 60, step_us => 60000000, delay_us => 0",
        &["subscription_sample_pkey"],
    ),
    ("subscription_sample_recent", "delay_us => 0", &["subscription_sample_age"]),
    ("subscription_sample_thin", "rows_max => 1000", &["subscription_sample_age"]),
    (
        "subscription_sample_forget",
        "rows_max => 9",
        &["subscription_sample_age", "subscription_sample_pkey"],
    ),
];

/// A statement, an index that it names, and another that may take its place from PostgreSQL 18 on.
/// There a scan can skip over the values of an index's first column, which for the samples costs
/// two buffers for each subscription.
const SKIP_SCANS: [(&str, &str, &str); 1] =
    [("subscription_sample_recent", "subscription_sample_age", "subscription_sample_pkey")];

/// Statements that are not asked for each event or job, so that a plan for them proves nothing:
/// changes of subscriptions, what a person asks, and the maintenance that reads a small table or
/// the catalog.
const NOT_HOT: &[&str] = &[
    "stream_bid",
    "stream_owner",
    "stream_release",
    "alert_discarded",
    "alert_endpoints",
    "alert_survey",
    "alert_limits",
    "alert_adoptions",
    "fleet_beat",
    "fleet_compare",
    "fleet_declarations",
    "fleet_inserts",
    "fleet_join",
    "fleet_name",
    "fleet_processes",
    "fleet_standing",
    "fleet_take",
    "fleet_visit",
    "engine_outlook",
    "engine_untaken",
    "alert_limits_set",
    "alert_list",
    "alert_move",
    "alert_note",
    "alert_page",
    "applied_list",
    "applied_put",
    "alert_pinned",
    "alert_enqueue",
    "backlog_limit_list",
    "backlog_limit_put",
    "backlog_measure",
    "erasure_mentions",
    "erasure_mentions_possible",
    "erasure_next",
    "erasure_stalled",
    "access_is_open",
    "access_key",
    "adoption_begin",
    "adoption_discard",
    "adoption_find",
    "adoption_finish",
    "adoption_list",
    "adoption_parts",
    "adoption_plan",
    "adoption_rows",
    "adoption_step",
    "adoption_undo",
    "audit_endpoints",
    "audit_insert",
    "audit_list",
    "audit_mark",
    "behind_part",
    "notify",
    "bulk_cancel",
    "bulk_count_retryable",
    "bulk_count_finished",
    "bulk_count_unfinished",
    "bulk_run_now",
    "bulk_move",
    "bulk_purge",
    "bulk_retry",
    "bulk_split",
    "bulk_split_completed",
    "claims_return",
    "clock",
    "delivery_again",
    "delivery_of_event",
    "delivery_owner",
    "delivery_page",
    "delivery_put_off",
    "delivery_subject",
    "doctor_backlog",
    "doctor_connections",
    "doctor_horizon",
    "doctor_inbox",
    "doctor_indexes",
    "doctor_locks",
    "doctor_master_keys",
    "doctor_moved",
    "session_discard_checkpoints",
    "doctor_outages",
    "doctor_partitions",
    "doctor_server",
    "doctor_sessions",
    "doctor_vacuum",
    "drain_left",
    "endpoint_at_url",
    "endpoint_is_former",
    "portal_generation",
    "portal_revoke",
    "doctor_full_sources",
    "doctor_tenantless",
    "endpoint_delete",
    "endpoint_disable",
    "endpoint_enable",
    "endpoint_expand_put_off",
    "endpoint_failing",
    "endpoint_globs_known",
    "endpoint_globs_put",
    "endpoint_jobs_end",
    "endpoint_list",
    "endpoint_lock",
    "endpoint_number",
    "endpoint_quota_lock",
    "endpoint_put",
    "endpoint_rewrap",
    "endpoint_expiring",
    "endpoint_sealed",
    "endpoint_secret_put",
    "endpoint_types_put",
    "endpoint_urls",
    "endpoint_warn",
    "event_day_drop",
    "event_errors_cut",
    "event_find",
    "event_jobs",
    "event_kept_forget",
    "event_kept_scan",
    "event_scan_bound",
    "event_page_any",
    "event_page_error",
    "event_page_failed",
    "event_page_owed",
    "event_read",
    "event_requeue",
    "event_skip",
    "filter_error",
    "filter_problem",
    "filter_same",
    "function_find",
    "bulk_retry_risks",
    "retry_risks",
    "step_attempts",
    "step_can_resume",
    "steps_keep",
    "group_cancel",
    "group_close",
    "group_find",
    "history_day_drop",
    "inbox_forget",
    "job_attempt_reasons",
    "job_attempts",
    "job_cancel",
    "job_context",
    "job_errors",
    "job_run_now",
    "job_last_id",
    "job_scan_bound",
    "job_one",
    "job_page",
    "timeline_deliveries",
    "timeline_events",
    "timeline_jobs",
    "timeline_keyed_jobs",
    "timeline_waiting_jobs",
    "trail_waits",
    "job_arguments",
    "job_payloads",
    "job_reason_counts",
    "job_retry",
    "job_skip_parked",
    "lane_held",
    "lane_hold",
    "lane_list",
    "lane_put",
    "lane_release",
    "lanes_change",
    "lanes_changed",
    "lanes_forget",
    "lanes_known",
    "partitions_admit",
    "partitions_make",
    "partitions_old",
    "privileges_missing",
    "master_keys_in_use",
    "pull_end",
    "pull_tenants",
    "version_served",
    "doctor_pulled_types",
    "doctor_unseen_steps",
    "subscription_idle",
    "token_expiring",
    "token_handles",
    "queue_list",
    "queue_leave",
    "queue_put",
    "queues_known",
    "queues_lock",
    "queues_share",
    "periodic_delete",
    "periodic_due",
    "periodic_fire",
    "periodic_list",
    "periodic_note",
    "periodic_unnoted",
    "periodic_pause",
    "periodic_put",
    "periodic_resume",
    "periodic_run",
    "jobs_expire",
    "log_append",
    "log_length",
    "log_read",
    "schedule_delete",
    "schedule_list",
    "schedule_tenant",
    "schedules_due",
    "schedules_fire",
    "app_declare",
    "app_dropped",
    "app_pause_dropped",
    "app_register",
    "app_take_from",
    "conditions_unwatched",
    "waits_missing_tenant",
    "record_count_discarded",
    "registration_put",
    "registration_versions",
    "registration_sinks",
    "session_unopened_sinks",
    "backlog_measure_unattended",
    "doctor_replicated",
    "lanes_with_rates",
    "owed_uncommitted",
    "replay_advance",
    "replay_cancel",
    "replay_cancel_jobs",
    "replay_forget",
    "replay_insert",
    "replay_list",
    "replay_of_jobs",
    "replay_pause",
    "replay_preview",
    "request_key_find",
    "request_key_forget",
    "request_key_keep",
    "request_key_results",
    "request_key_take",
    "retention_delete",
    "retention_growth",
    "retention_list",
    "retention_put",
    "retention_storage",
    "role_statements",
    "schema_owner",
    "route_clear",
    "route_insert",
    "routing_bump",
    "routing_history_trim",
    "routing_lock",
    "routing_share",
    "routing_version",
    "sample_list",
    "sample_take",
    "sample_thin",
    "web_session_find",
    "session_forget",
    "web_session_sign_in",
    "web_session_sign_out",
    "subscription_delete",
    "subscription_globs",
    "subscription_insert",
    "subscription_lanes_left",
    "subscription_list",
    "subscription_pause",
    "step_has_next_event",
    "subscription_former_names",
    "subscription_rename",
    "subscription_reseal",
    "subscription_reserve_name",
    "watch_table",
    "subscription_update",
    "token_event_ids",
    "engine_downtime",
    "session_mark_single_run",
    "token_find",
    "token_insert",
    "token_key_free",
    "token_list",
    "token_person_put",
    "token_person_release",
    "token_person_revoke",
    "token_revoke",
    "trail_routing",
    "type_declare",
    "type_external",
    "type_list",
    "type_page",
    "type_summaries",
    "names_find",
    "source_count",
    "source_delete",
    "source_list",
    "source_put_change",
    "source_put_new",
    "source_read",
    "source_record",
    "rehearsal_dropped",
    "rehearsal_event",
    "rehearsal_payloads",
    "rehearsal_plain_jobs",
    "rehearsal_schedules",
    "rehearsal_waits",
    "session_timers",
    "session_timers_put",
    "timer_altered",
    "timer_clear",
    "timer_compare",
    "timer_sweep",
    "timer_end",
    "timer_preview",
    "timer_put",
    "watch_again",
    "watch_allowed",
    "watch_end",
    "watch_end_snapshot",
    "watch_list",
    "watch_piece",
    "watch_preview",
    "watch_put",
];

/// Hot statements that call a function, whose plans `explain` does not show.
const CALLS: &[&str] = &[
    "lease_events",
    "stream_events",
    "stream_floors",
    "children_continue",
    "children_results",
    "children_start",
    "groups_finish",
    "hold_begin",
    "holds_release",
    "job_predecessors",
    "job_overlap",
    "settle_contended",
    "race_end",
    "record_keep",
    "output_dropped",
    "run_end",
    "step_fail",
    "step_delay",
    "step_unseen",
    "step_pass_over",
    "steps_handled",
    "step_check",
    "step_load",
    "step_progress",
    "step_save",
    "steps_save",
    "steps_uncommitted",
    "wait_begin",
    "wait_leave",
    "wait_ended_at",
    "wait_review",
    "waits_wake",
];

/// Tables that grow with what is recorded: reading one as a whole is never right.
fn grows(table: &str) -> bool {
    let whole = ["owed", "job", "lane", "lane_call", "record_key", "unique_key", "fanout_failure"];
    let days = [
        "event_2",
        "event_default",
        "fanout_2",
        "fanout_default",
        "job_completed",
        "job_discarded",
        "job_attempt",
    ];
    whole.contains(&table) || days.iter().any(|prefix| table.starts_with(prefix))
}

/// Indexes that cover most of a queue, each with its first column. A scan without a condition on
/// that column reads the whole index.
const QUEUE_INDEXES: [(&str, &str); 8] = [
    ("job_pkey", "id"),
    ("job_next", "subscription_id"),
    ("job_due_in_lane", "lane_id"),
    ("job_place_in_lane", "lane_id"),
    ("job_of_endpoint", "lane_id"),
    ("lane_pkey", "id"),
    ("lane_turn", "subscription_id"),
    ("lane_call_due", "subscription_id"),
];

/// What a plan reads: tables read as a whole, and indexes.
#[derive(Debug, Default)]
struct Reads {
    whole: BTreeSet<String>,
    whole_indexes: BTreeSet<&'static str>,
    indexes: BTreeSet<String>,
}

impl Reads {
    fn add(&mut self, node: &Value) {
        if node["Node Type"] == "Seq Scan" {
            self.whole.extend(node["Relation Name"].as_str().map(str::to_owned));
        }
        for (index, first) in QUEUE_INDEXES {
            let condition = node["Index Cond"].as_str().unwrap_or_default();
            if node["Index Name"] == index && !condition.contains(&format!("({first} ")) {
                self.whole_indexes.insert(index);
            }
        }
        self.indexes.extend(node["Index Name"].as_str().map(str::to_owned));
        for child in node["Plans"].as_array().into_iter().flatten() {
            self.add(child);
        }
    }

    /// Returns whether the plan has the skip scan that may replace `index` in `statement`.
    fn skips_instead(&self, statement: &str, index: &str) -> bool {
        SKIP_SCANS.iter().any(|&(of, replaced, replacement)| {
            of == statement && replaced == index && self.uses(replacement)
        })
    }

    fn uses(&self, index: &str) -> bool {
        let (start, end) = index.split_once('*').unwrap_or((index, ""));
        match index.contains('*') {
            true => self.indexes.iter().any(|used| used.starts_with(start) && used.ends_with(end)),
            false => self.indexes.contains(index),
        }
    }
}

/// The plan of a statement that was prepared with its declared types.
async fn plan(client: &Client, statement: &Statement, named: &str, mode: &str) -> (Reads, String) {
    let prepare = format!("set plan_cache_mode = {mode}; {}", statement.prepare_as("p"));
    client.batch_execute(&prepare).await.unwrap();

    let explain = format!("explain (format json) execute p{}", statement.arguments(named));
    let rows = client.query(&explain, &[]).await.unwrap();
    client.batch_execute("deallocate p").await.unwrap();
    let plan: Value = rows[0].get(0);
    let mut reads = Reads::default();
    reads.add(&plan[0]["Plan"]);
    (reads, format!("{plan:#}"))
}

/// Checks every case with the settings of the engine's own connections, and again with sequential
/// scans, which are allowed behind a pooler.
async fn check_with_and_without_scans(client: &Client, filled: bool) {
    for_tests::set_up(client).await.unwrap();
    check(client, filled).await;
    client.batch_execute("reset enable_seqscan").await.unwrap();
    check(client, filled).await;
}

/// Checks every case; `filled` tells whether the indexes must be used too.
pub(crate) async fn check(client: &Client, filled: bool) {
    let version = "select current_setting('server_version_num')::int >= 180000";
    let can_skip: bool = client.query_one(version, &[]).await.unwrap().get(0);

    let mut problems = Vec::new();
    for (name, arguments, indexes) in CASES {
        let arguments = arguments.replace("{S}", SESSION);
        for mode in ["force_generic_plan", "force_custom_plan"] {
            let (reads, plan) = plan(client, Statement::named(name), &arguments, mode).await;
            let tables = reads.whole.iter().map(String::as_str).filter(|table| grows(table));
            let whole: Vec<_> = tables.chain(reads.whole_indexes.iter().copied()).collect();
            let is_used =
                |index: &str| reads.uses(index) || can_skip && reads.skips_instead(name, index);
            let unused: Vec<_> = indexes.iter().filter(|index| filled && !is_used(index)).collect();
            if !whole.is_empty() || !unused.is_empty() {
                let used = &reads.indexes;
                problems.push(format!(
                    "{name} under {mode} reads all of {whole:?}, does not use {unused:?}, \
                     uses {used:?}"
                ));
                if std::env::var_os("POSTRIDER_SHOW_PLANS").is_some() {
                    problems.push(plan);
                }
            }
        }
    }
    assert!(
        problems.is_empty(),
        "set POSTRIDER_SHOW_PLANS to see the plans:\n{}",
        problems.join("\n")
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn on_filled_tables_every_hot_statement_uses_its_indexes() {
    let fixture = Fixture::new().await;
    fixture.client.batch_execute(FILL).await.unwrap();
    fixture.client.batch_execute(ANALYZE).await.unwrap();
    check_with_and_without_scans(&fixture.client, true).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn right_after_a_migration_no_hot_statement_reads_a_growing_table_as_a_whole() {
    let fixture = Fixture::new().await;
    check_with_and_without_scans(&fixture.client, false).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_statement_can_be_prepared_with_the_types_that_it_declares() {
    let fixture = Fixture::new().await;
    for statement in Statement::all() {
        let for_tests::Statement { name, text, types, .. } = &**statement;
        let prepared = fixture.client.prepare_typed(text, types).await;
        let prepared = prepared.unwrap_or_else(|error| panic!("{name}: {error:?}"));
        assert_eq!(prepared.params(), *types, "{name}");
    }
    let known: BTreeSet<&str> = Statement::all().iter().map(|statement| statement.name).collect();
    let sorted: BTreeSet<&str> =
        CASES.iter().map(|(name, ..)| *name).chain([NOT_HOT, CALLS].concat()).collect();
    assert_eq!(known, sorted, "each statement is a case here, or is named as not hot");
}

/// The scans of tables of ours in the current transaction, which the functions made.
const SCANS: &str = "
    select relname::text, seq_scan, coalesce(idx_scan, 0) from pg_stat_xact_user_tables
    where schemaname = 'postrider' and (seq_scan > 0 or idx_scan > 0)";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn the_functions_find_what_they_look_up_by_an_index() {
    let fixture = Fixture::new().await;
    for filled in [false, true] {
        if filled {
            fixture.client.batch_execute(FILL).await.unwrap();
            fixture.client.batch_execute(ANALYZE).await.unwrap();
        } else {
            fixture.declare(&["a.t1"]).await;
        }
        fixture.client.batch_execute("begin").await.unwrap();
        // More often than the five times after which PL/pgSQL may keep a generic plan.
        let record = "select postrider.record('a.t1', n::text, id => case n % 2 when 0 then
              ('00000000-0000-4000-8000-' || lpad((n / 4)::text, 12, '0'))::uuid end)
            from generate_series(1, 3) n";
        for _ in 0..8 {
            let taken = fixture.client.batch_execute("savepoint s").await;
            taken.unwrap();
            fixture.client.batch_execute(record).await.unwrap();
        }
        fixture.client.batch_execute("select postrider.complete(10, 1)").await.err();
        let scans = "rollback to savepoint s";
        fixture.client.batch_execute(scans).await.unwrap();
        let rows = fixture.client.query(SCANS, &[]).await.unwrap();
        fixture.client.batch_execute("rollback; truncate postrider.event_type").await.unwrap();
        let mut seen = BTreeSet::new();
        for row in &rows {
            let table: String = row.get(0);
            let whole: i64 = row.get(1);
            let by_index: i64 = row.get(2);
            assert!(
                whole == 0 || !grows(&table) && table != "event_type",
                "{table} was read as a whole"
            );
            if by_index > 0 {
                seen.insert(table);
            }
        }
        assert!(seen.contains("event_type") && seen.contains("record_key"), "{seen:?}");
    }
}
