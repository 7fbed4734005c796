//! Every statement of the engine, rendered for one schema.
//!
//! How it fails: it does not. Invariants: SQL text lives in `sql/`, one file each, with the types
//! of its parameters here; a statement is the same text for every call, so that a prepared plan is
//! found again.

use tokio_postgres::types::Type;

use crate::Schema;

/// A statement and the types of its parameters.
#[derive(Debug)]
pub(crate) struct Statement {
    pub(crate) name: &'static str,
    pub(crate) text: String,
    pub(crate) types: &'static [Type],
}

macro_rules! statements {
    ($($(#[$doc:meta])* $name:ident: [$($file:literal),+] ($($type:ident),*);)+) => {
        /// The statements by name.
        #[derive(Debug)]
        pub(crate) struct Statements { $($(#[$doc])* pub(crate) $name: Statement,)+ }

        impl Statements {
            /// Renders all statements for `schema`.
            pub(crate) fn new(schema: &Schema) -> Self {
                Self { $($name: Statement {
                    name: stringify!($name),
                    text: schema.render(
                        concat!($(include_str!(concat!("../sql/queries/", $file, ".sql"))),+)),
                    types: { const TYPES: &[Type] = &[$(Type::$type),*]; TYPES },
                },)+ }
            }

            /// All of them, for tests that prepare each.
            pub(crate) fn all(&self) -> Vec<&Statement> {
                vec![$(&self.$name),+]
            }
        }
    };
}

statements! {
    alert_discarded: ["alert_discarded"] (INT8, INT4);
    alert_endpoints: ["alert_endpoints"] (INT8);
    alert_limits: ["alert_limits"] ();
    alert_limits_set: ["alert_limits_set"] (INT4, INT4, INT4, INT4, INT4, INT4);
    alert_list: ["alert_list"] (BOOL, INT8);
    alert_note: ["alert_note"] (TEXT_ARRAY, TEXT_ARRAY, JSONB_ARRAY, INT8);
    alert_page: ["alert_page"] (BOOL, INT8, INT8);
    alert_pinned: ["alert_pinned"] (INT8);
    alert_tell: ["alert_tell"] (TEXT, INT8, INT8, TEXT, TEXT);
    applied_list: ["applied_list"] (TEXT);
    applied_put: ["applied_put"] (TEXT, TEXT, TEXT, INT8);
    access_is_open: ["access_is_open"] ();
    access_key: ["access_key"] ();
    audit_endpoints: ["audit_endpoints"] (TEXT);
    audit_insert: ["audit_insert"] (TEXT, TEXT, TEXT, TEXT, INT8);
    audit_mark: ["audit_mark"] ();
    audit_list: ["audit_list"] (INT8, TEXT, TEXT, INT8);
    behind_part: ["behind_part"] (INT8);
    bell_ring: ["bell_ring"] (TEXT);
    bulk_cancel: ["bulk_unfinished", "bulk_cancel"]
        (INT8, INT8, INT8, INT8, TEXT, TEXT, TEXT, TIMESTAMPTZ, TEXT_ARRAY, TIMESTAMPTZ);
    /// As `bulk_count_finished`, of those that can come back.
    bulk_count_able: ["bulk_finished", "bulk_able", "bulk_count_able"]
        (INT8, INT8, INT8, INT8, TEXT, TEXT, TEXT, TIMESTAMPTZ, TEXT_ARRAY, TIMESTAMPTZ);
    bulk_count_finished: ["bulk_finished", "bulk_count"]
        (INT8, INT8, INT8, INT8, TEXT, TEXT, TEXT, TIMESTAMPTZ, TEXT_ARRAY, TIMESTAMPTZ);
    bulk_count_unfinished: ["bulk_unfinished", "bulk_count"]
        (INT8, INT8, INT8, INT8, TEXT, TEXT, TEXT, TIMESTAMPTZ, TEXT_ARRAY, TIMESTAMPTZ);
    bulk_hurry: ["bulk_unfinished", "bulk_hurry"]
        (INT8, INT8, INT8, INT8, TEXT, TEXT, TEXT, TIMESTAMPTZ, TEXT_ARRAY, TIMESTAMPTZ);
    bulk_move: ["bulk_unfinished", "bulk_move"]
        (INT8, INT8, INT8, INT8, TEXT, TEXT, TEXT, TIMESTAMPTZ, TEXT_ARRAY, TIMESTAMPTZ);
    bulk_purge: ["bulk_finished", "bulk_purge"]
        (INT8, INT8, INT8, INT8, TEXT, TEXT, TEXT, TIMESTAMPTZ, TEXT_ARRAY, TIMESTAMPTZ);
    bulk_revive: ["bulk_finished", "bulk_able", "bulk_revive"]
        (INT8, INT8, INT8, INT8, TEXT, TEXT, TEXT, TIMESTAMPTZ, TEXT_ARRAY, TIMESTAMPTZ);
    claims_return: ["claims_return"] (UUID, INT8_ARRAY, INT8);
    claim_jobs: ["claim_jobs"] (UUID, INT4_ARRAY, INT8, INT8, TIMESTAMPTZ_ARRAY);
    claim_lanes: ["claim_lanes"] (UUID, INT4_ARRAY, INT8, INT8, TIMESTAMPTZ, INT4);
    clock: ["clock"] (INT8);
    fanout_batch: [
        "fanout_claim", "fanout_interest", "fanout_plain", "fanout_jobs", "fanout_record_plain",
        "fanout_done", "fanout_answer"
    ] (INT8, INT4, INT8);
    /// As `fanout_batch`, where subscriptions filter, coalesce or have lanes.
    fanout_batch_special: [
        "fanout_claim_in_order", "fanout_interest", "fanout_wanted", "fanout_lanes", "fanout_jobs",
        "fanout_record", "fanout_done", "fanout_answer"
    ] (INT8_ARRAY, INT4, INT8);
    /// Events that were set aside behind others of their keys.
    fanout_behind: [
        "fanout_behind_claim", "fanout_interest", "fanout_wanted", "fanout_lanes", "fanout_jobs",
        "fanout_record", "fanout_done", "fanout_answer"
    ] (INT8, INT4, INT8);
    fanout_one: [
        "fanout_retry_claim", "fanout_interest", "fanout_wanted", "fanout_lanes", "fanout_jobs",
        "fanout_record", "fanout_done", "fanout_answer"
    ] (INT8, INT4, INT8, INT8_ARRAY);
    /// The one event that woke the relay, where everything is usual.
    fanout_single: ["fanout_single"] (INT8, INT8, UUID, INT4_ARRAY);
    fanout_start: [
        "fanout_claim", "fanout_interest", "fanout_plain", "fanout_start", "fanout_record_plain",
        "fanout_done", "fanout_started"
    ] (INT8, INT4, INT8, UUID, INT4_ARRAY, INT8);
    /// As `fanout_start`, where subscriptions filter, coalesce or have lanes.
    fanout_start_special: [
        "fanout_claim_in_order", "fanout_interest", "fanout_wanted", "fanout_lanes",
        "fanout_start", "fanout_record", "fanout_done", "fanout_started"
    ] (INT8_ARRAY, INT4, INT8, UUID, INT4_ARRAY, INT8);
    deleted_cancel: ["deleted_cancel"] (INT8, INT8);
    drain_left: ["floor_known", "drain_left"] (TEXT, TEXT, INT8, INT8, INT8);
    delivery_again: ["delivery_again"]
        (INT8, TIMESTAMPTZ, INT8, INT8, TEXT, BOOL, INT8, INT8, INT8, INT8);
    delivery_owner: ["delivery_owner"] (INT8);
    delivery_put_off: ["delivery_put_off"] (INT8, INT8);
    delivery_page: ["delivery_page"] (INT8, TEXT, TEXT_ARRAY, INT8, INT8, INT8);
    delivery_of_event: ["delivery_of_event"] (INT8, TIMESTAMPTZ, INT8);
    delivery_why: ["delivery_why"] (INT8, UUID);
    endpoint_delete: ["endpoint_delete"] (INT8, TEXT, INT8);
    endpoint_disable: ["endpoint_disable"] (INT8, TEXT, INT8, TEXT, BOOL);
    endpoint_enable: ["endpoint_enable"] (INT8, TEXT);
    endpoint_expand: ["endpoint_expand"] (INT8, INT8, INT8, TIMESTAMPTZ_ARRAY);
    endpoint_expand_put_off: ["endpoint_expand_put_off"] (TEXT, INT8);
    endpoint_failed: ["endpoint_failed"] (INT8, TEXT, INT8);
    endpoint_failing: ["endpoint_failing"] (INT8, INT8, INT8);
    endpoint_globs_known: ["endpoint_globs_known"] ();
    endpoint_globs_put: ["endpoint_globs_put"] (INT8, TEXT, TEXT_ARRAY);
    endpoint_jobs_end: ["endpoint_jobs_end"] (INT8, TEXT, TEXT, INT8, INT8);
    endpoint_list: ["endpoint_list"] (TEXT, INT8, INT8, INT8, INT8);
    endpoint_lock: ["endpoint_lock"] (INT8);
    endpoint_number: ["endpoint_number"] ();
    endpoint_room_lock: ["endpoint_room_lock"] (TEXT);
    endpoint_put: ["endpoint_put"]
        (INT8, TEXT, TEXT, TEXT, TEXT_ARRAY, TEXT_ARRAY, TEXT_ARRAY, TEXT, TEXT, TEXT_ARRAY, TEXT,
         BYTEA, INT2_ARRAY, INT4, INT4, INT8, BOOL, INT8, INT4);
    endpoint_read: ["endpoint_read"] (INT8_ARRAY, INT8);
    endpoint_rewrap: ["endpoint_rewrap"] (TEXT, INT8, BYTEA, TEXT, BYTEA);
    endpoint_sealed: ["endpoint_sealed"] (TEXT, INT8);
    endpoint_secret_put: ["endpoint_secret_put"] (INT8, INT8, TEXT, BYTEA, TEXT, INT8, INT8);
    endpoint_types_put: ["endpoint_types_put"] (TEXT_ARRAY, TEXT_ARRAY);
    endpoint_warn: ["endpoint_warn"] (INT8, INT2);
    endpoint_well: ["endpoint_well"] (INT8, INT4, INT8);
    event_day_drop: ["event_day_drop"] (DATE, INT4);
    event_kept_forget: ["event_kept_forget"] (INT8_ARRAY, TIMESTAMPTZ_ARRAY);
    event_kept_look: ["event_kept_look"] (INT8, INT8);
    failure_claim: ["failure_claim"] (INT8, INT8, INT8_ARRAY);
    failure_suspect: ["failure_suspect"] (INT8, INT8, INT8);
    failure_note: ["failure_note"] (INT8, INT4, TEXT, INT4, INT8);
    failure_refund: ["failure_refund"] (INT8_ARRAY);
    fanned_out: ["fanned_out"] (UUID_ARRAY);
    filter_error: ["filter_error"] (JSONB);
    filter_problem: ["filter_problem"] (TEXT, TEXT);
    function_find: ["function_find"] (TEXT);
    floor_keep: ["floor_keep"] (UUID, INT8_ARRAY);
    floor_load: ["floor_known", "floor_load"] ();
    floor_probe: ["floor_probe"] ();
    floor_search: ["floor_search"] (INT8, INT8, INT8);
    floor_settle: ["floor_settle"] (INT8);
    floor_walk: ["floor_walk"] (INT8, INT8, INT8);
    handled: ["handled"] (UUID, TEXT);
    history_day_drop: ["history_day_drop"] (TEXT, DATE);
    lane_held: ["lane_held"] (INT4, TEXT, TEXT);
    lane_hold: ["lane_hold"] (INT4, TEXT, TEXT, TEXT, TEXT, TIMESTAMPTZ);
    lane_list: ["lane_list"] (TEXT, INT8, INT8, TIMESTAMPTZ, INT8);
    lane_put: ["lane_put"] (INT4, TEXT, TEXT, INT4, INT4, INT8);
    lane_release: ["lane_release"] (INT4, TEXT, TEXT, TEXT, INT8);
    lanes_forget: ["lanes_forget"] (INT8);
    lanes_change: ["lanes_change"] (INT4, INT8, INT8);
    lanes_changed: ["lanes_changed"] (INT4, INT8);
    lanes_fail: ["lanes_fail"] (INT8_ARRAY, INT8_ARRAY, TEXT_ARRAY, TEXT_ARRAY);
    lanes_free: ["lanes_free"] (INT8_ARRAY, INT8);
    lanes_hear: ["lanes_hear"] (INT4_ARRAY, INT8, TIMESTAMPTZ, TIMESTAMPTZ);
    lanes_known: ["lanes_known"] (INT4_ARRAY);
    lanes_lock: ["lanes_lock"] (INT8_ARRAY);
    inbox_forget: ["inbox_forget"] (INT4, INT8);
    lease_jobs: ["lease_jobs"] (INT8, BOOL);
    lease_lanes: ["lease_lanes"] (INT8_ARRAY);
    lease_payloads: ["lease_payloads"] (INT8, INT8_ARRAY, INT8);
    lease_release: ["lease_release"] (INT8_ARRAY);
    request_key_find: ["request_key_find"] (BYTEA, BYTEA);
    request_key_forget: ["request_key_forget"] (INT8, INT8);
    request_key_keep: ["request_key_keep"] (BYTEA, INT8, TEXT);
    request_key_take: ["request_key_take"] (BYTEA, BYTEA, INT8);
    rescue_look: ["rescue_look"] (INT8);
    rescue_jobs: ["rescue_jobs"] (INT4, INT8, INT8);
    partitions_make: ["partitions_make"] (INT4, INT8);
    partitions_old: ["partitions_old"] (INT8);
    periodic_delete: ["periodic_delete"] (TEXT);
    periodic_due: ["periodic_due"] (INT8);
    periodic_fire: ["periodic_fire"] (INT4, TIMESTAMPTZ, TIMESTAMPTZ_ARRAY, TIMESTAMPTZ, INT8);
    periodic_list: ["periodic_list"] (TEXT, TEXT, INT8);
    periodic_unnoted: ["periodic_unnoted"] ();
    periodic_note: ["periodic_note"] ();
    periodic_pause: ["periodic_pause"] (TEXT);
    periodic_put: ["periodic_put"]
        (TEXT, TEXT, TEXT, TEXT, JSONB, INT2, TEXT, INT4, INT4, TIMESTAMPTZ, INT8);
    periodic_resume: ["periodic_resume"] (TEXT, TIMESTAMPTZ);
    periodic_run: ["periodic_run"] (TEXT, INT8);
    pull_end: ["pull_end"] (UUID_ARRAY);
    pull_held: ["pull_held"] (INT8_ARRAY, INT8_ARRAY, UUID_ARRAY, TEXT);
    pull_look: ["pull_look"] (TEXT, INT8, TIMESTAMPTZ_ARRAY);
    pull_renew: ["pull_renew"] (UUID, TEXT, INT8);
    queue_list: ["queue_list"] ();
    queue_leave: ["queue_leave"] (UUID, TEXT_ARRAY);
    queue_put: ["queue_put"] (TEXT, BOOL, INT4, BOOL);
    queues_known: ["queues_known"] (TEXT_ARRAY);
    queues_lock: ["queues_lock"] (TEXT_ARRAY);
    queues_share: ["queues_share"] (UUID, TEXT_ARRAY, INT4_ARRAY, INT8, TEXT);
    record_key_forget: ["record_key_forget"] (INT8, INT8);
    registration_put: ["registration_put"] (UUID, INT4, TEXT_ARRAY);
    registration_sinks: ["registration_sinks"] (UUID, INT4_ARRAY, TEXT_ARRAY);
    route_clear: ["route_clear"] (TEXT_ARRAY, INT4_ARRAY);
    route_insert: ["route_insert"] (TEXT_ARRAY, INT4_ARRAY);
    role_statements: ["privileges", "role_statements"] (TEXT, TEXT);
    schema_owner: ["schema_owner"] ();
    routing_bump: ["routing_bump"] ();
    routing_lock: ["routing_lock"] ();
    routing_share: ["routing_share"] (BOOL);
    sample_list: ["sample_list"] (TIMESTAMPTZ, INT8);
    sample_take: ["sample_take"] (INT8, INT8, INT8, INT8);
    sample_thin: ["sample_thin"] (INT8);
    routing_version: ["routing_version"] ();
    session_bury: ["session_bury"] (TIMESTAMPTZ, INT8, TIMESTAMPTZ, INT8);
    session_close: ["session_close"] (UUID);
    session_forget: ["session_forget"] ();
    session_live: ["session_live"] (UUID);
    session_open: ["session_open"] (UUID, TEXT, TEXT, BOOL, INT8);
    session_others: ["session_others"] (UUID, INT8);
    web_session_find: ["web_session_find"] (BYTEA, INT8);
    web_session_sign_in: ["web_session_sign_in"] (BYTEA, INT4, INT8, INT8);
    web_session_sign_out: ["web_session_sign_out"] (BYTEA);
    session_renew: ["session_renew"] (UUID, INT8);
    silent_end: ["silent_end"] (UUID_ARRAY);
    settle_completed: ["settle_gone", "settle_silent", "settle_completed"]
        (INT8_ARRAY, INT8_ARRAY, UUID, INT8, INT8_ARRAY);
    settle_with_output: ["settle_gone", "settle_output", "settle_completed"]
        (INT8_ARRAY, INT8_ARRAY, UUID, INT8, INT8_ARRAY, JSONB_ARRAY);
    settle_discarded: ["settle_discarded"]
        (INT8_ARRAY, INT8_ARRAY, TEXT_ARRAY, TEXT_ARRAY, UUID, INT8, JSONB_ARRAY);
    settle_pending: ["settle_pending"]
        (INT8_ARRAY, INT8_ARRAY, INT8_ARRAY, TEXT_ARRAY, TEXT_ARRAY, UUID, INT8, JSONB_ARRAY);
    subscription_delete: ["subscription_delete"] (TEXT);
    subscription_globs: ["subscription_globs"] (INT4, TEXT_ARRAY);
    subscription_insert: ["subscription_insert"]
        (TEXT, TEXT_ARRAY, TEXT, TEXT, TEXT, BOOL, TEXT, INT4, JSONB, INT8, INT2, INT4, TEXT, INT4,
         TEXT, INT4, INT8, JSONB);
    subscription_lanes_left: ["subscription_lanes_left"] (INT4, INT8, INT8);
    subscription_list: ["subscription_list"] ();
    subscription_pause: ["subscription_pause"] (TEXT, BOOL);
    subscription_reseal: ["subscription_reseal"] (INT4, JSONB, JSONB);
    subscription_update: ["subscription_update"]
        (INT4, TEXT_ARRAY, TEXT, TEXT, TEXT, BOOL, TEXT, INT4, JSONB, INT8, INT2, INT4, TEXT, INT4,
         TEXT, INT4, INT8, JSONB);
    doctor_backlog: ["floor_known", "doctor_backlog"] (INT8, INT8);
    doctor_connections: ["doctor_connections"] (TEXT);
    doctor_horizon: ["doctor_horizon"] ();
    doctor_inbox: ["doctor_inbox"] (INT8, INT8);
    doctor_locks: ["doctor_locks"] (TEXT);
    doctor_outages: ["doctor_outages"] (INT8, INT8);
    doctor_partitions: ["doctor_partitions"] (INT8);
    doctor_server: ["doctor_server"] ();
    doctor_sessions: ["doctor_sessions"] ();
    doctor_vacuum: ["doctor_vacuum"] ();
    event_find: ["event_find"] (UUID, INT8);
    event_jobs: ["event_jobs"] (INT8, TIMESTAMPTZ);
    privileges_missing: ["privileges", "privileges_missing"] (TEXT);
    event_look: ["event_look"] (INT8, INT8);
    event_page_any: ["event_list", "event_page"]
        (INT8, TEXT, TEXT, TEXT, TEXT, TIMESTAMPTZ, INT8, INT8);
    event_page_failed: ["event_list_failed", "event_page"]
        (INT8, TEXT, TEXT, TEXT, TEXT, TIMESTAMPTZ, INT8, INT8);
    event_page_owed: ["floor_known", "event_list_owed", "event_page"]
        (INT8, TEXT, TEXT, TEXT, TEXT, TIMESTAMPTZ, INT8, INT8);
    event_read: ["event_read"] (INT8, TIMESTAMPTZ);
    event_requeue: ["event_requeue"] (INT8, INT8);
    event_skip: ["event_skip"] (INT8, INT8);
    job_attempts: ["job_attempts"] (INT8, INT8);
    job_cancel: ["job_cancel"] (INT8, TEXT, INT8);
    job_end: ["job_end"] (INT8);
    job_hurry: ["job_hurry"] (INT8, INT8);
    job_last_id: ["job_last_id"] ();
    job_look: ["job_look"] (INT8, TEXT_ARRAY, INT8);
    job_payloads: ["job_payloads"] (INT8_ARRAY, INT4);
    job_one: ["job_one", "job_page"] (INT8, INT8);
    job_page: ["job_list", "job_page"]
        (INT8, INT8, TEXT_ARRAY, TEXT, BOOL, TEXT, TEXT, TEXT, INT8, INT8);
    job_revive: ["job_revive"] (INT8, INT8);
    subscription_lag: ["subscription_lag"] (INT8, INT8, INT4_ARRAY);
    time_at_rest: ["time_at_rest"] (TIMESTAMPTZ_ARRAY);
    token_event_ids: ["token_event_ids"] (UUID_ARRAY, UUID_ARRAY, INT4);
    token_find: ["token_find"] (BYTEA, INT8);
    token_insert: ["token_insert"] (TEXT, TEXT, BYTEA, INT8, INT8);
    token_key_free: ["token_key_free"] (BYTEA, INT4);
    token_list: ["token_list"] (INT8, INT8);
    token_revoke: ["token_revoke"] (TEXT, INT8);
    unique_key_forget: ["unique_key_forget"] (INT8, INT8);
    unreached_since: ["unreached_since"] (INT8_ARRAY, INT8);
    type_declare: ["type_declare"]
        (TEXT_ARRAY, TEXT_ARRAY, TEXT_ARRAY, INT4_ARRAY, JSONB_ARRAY, TEXT_ARRAY, JSONB_ARRAY);
    type_list: ["type_list"] ();
    type_page: ["type_page"] (TEXT, INT8);
    watch_again: ["watch_again"] (TEXT, TEXT);
    watch_end: ["watch_end"] (TEXT, TEXT);
    watch_list: ["watch_list"] ();
    watch_preview: ["watch_preview"] (TEXT, TEXT, TEXT, TEXT_ARRAY, TEXT, TEXT, TEXT, BOOL);
    watch_put: ["watch_put"] (TEXT, TEXT, TEXT, TEXT_ARRAY, TEXT, TEXT, TEXT, BOOL);
}
