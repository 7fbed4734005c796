//! Statements that violate the constraints on steps, waits and groups.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_STEPS: &[(&str, &str, &str)] = &[
    (
        "job_step",
        "a_step_is_stored_once",
        "insert into postrider.job_step (job_id, started_at, finished_at, check_at, name, tenant)
         select 1, now(), now(), now(), 'a', ''
         from generate_series(1, 2) n",
    ),
    (
        "job_step",
        "only_a_wait_is_unfinished",
        "insert into postrider.job_step (job_id, started_at, finished_at, check_at, name, tenant)
         select 1, now(), null, now(), 'a', ''",
    ),
    (
        "job_step",
        "versions_are_positive",
        "insert into postrider.job_step (job_id, started_at, finished_at, check_at, name, tenant,
           first_version)
         select 1, now(), now(), now(), '', '', 1",
    ),
    (
        "subscription",
        "cancel_event_is_a_type",
        "update postrider.subscription set cancel_event = 'postrider.own'",
    ),
    (
        "log_entry",
        "an_entry_is_numbered_once",
        "insert into postrider.log_entry (job_id, at, number, attempt, bytes_so_far, dropped)
         select 1, now(), 1, 1, 0, 1 from generate_series(1, 2)",
    ),
    (
        "log_entry",
        "an_entry_is_a_value_or_a_gap",
        "insert into postrider.log_entry (job_id, at, number, attempt, bytes_so_far, dropped)
         values (1, now(), 1, 1, 0, 0)",
    ),
    (
        "awaited_type",
        "awaited_type_pkey",
        "insert into postrider.awaited_type values ('a', now()), ('a', now())",
    ),
    (
        "listed_event",
        "listed_event_pkey",
        "insert into postrider.listed_event values (1, now(), 1), (1, now(), 1)",
    ),
    (
        "wait_feed",
        "wait_feed_pkey",
        "insert into postrider.wait_feed overriding system value
         select 1, now(), now(), now(), '{}' from generate_series(1, 2)",
    ),
    (
        "wait_call",
        "wait_call_pkey",
        "insert into postrider.wait_call (id, subject_hash)
         overriding system value values (1, 1), (1, 2)",
    ),
    (
        "job_group",
        "job_group_pkey",
        "insert into postrider.job_group (id, tenant, name)
         overriding system value values (1, '', 'a'), (1, '', 'b')",
    ),
    (
        "job_group",
        "a_group_name_is_unique",
        "insert into postrider.job_group (tenant, name) values ('', 'a'), ('', 'a')",
    ),
    (
        "job_group",
        "a_closed_group_has_a_type",
        "insert into postrider.job_group (tenant, name, closed_at) values ('', 'a', now())",
    ),
    (
        "group_member",
        "a_job_joins_a_group_once",
        "insert into postrider.group_member values (1, 1, null, false), (1, 1, null, true)",
    ),
    (
        "group_call",
        "group_call_pkey",
        "insert into postrider.group_call overriding system value values (1, 1), (1, 2)",
    ),
    (
        "group_call",
        "a_call_names_a_group_or_a_job",
        "insert into postrider.group_call (group_id, job_id) values (1, 1)",
    ),
    (
        "scan_position",
        "scan_position_pkey",
        "insert into postrider.scan_position overriding system value
         values (1, 'q', '{}'), (1, 'q', '{}')",
    ),
    (
        "subscription",
        "discard_event_is_a_type",
        "update postrider.subscription set discard_event = 'postrider.x'",
    ),
];
