//! Statements that violate the constraints on lanes.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_LANES: &[(&str, &str, &str)] = &[
    ("subscription", "batch_is_bounded", "update postrider.subscription set batch_max = 1001"),
    (
        "subscription",
        "pipelining_is_of_ordered_batches",
        "update postrider.subscription set is_pipelined = true",
    ),
    (
        "subscription",
        "batches_are_of_events_without_limits",
        "update postrider.subscription set batch_max = 2, lane_by = 'key', lane_running_max = 1",
    ),
    (
        "subscription",
        "lane_by_is_known",
        "update postrider.subscription set lane_by = 'colour', lane_running_max = 1",
    ),
    ("subscription", "lanes_have_a_limit", "update postrider.subscription set lane_by = 'key'"),
    (
        "subscription",
        "lanes_have_a_limit",
        "update postrider.subscription set lane_running_max = 1",
    ),
    (
        "subscription",
        "lanes_have_a_limit",
        "update postrider.subscription set lane_by = 'key', lane_running_max = 1001",
    ),
    (
        "subscription",
        "order_is_by_key_and_one_at_a_time",
        "update postrider.subscription set lane_by = 'key', lane_running_max = 2,
         lane_on_failure = 'skip'",
    ),
    (
        "subscription",
        "order_is_by_key_and_one_at_a_time",
        "update postrider.subscription set lane_by = 'tenant', lane_running_max = 1,
         lane_on_failure = 'skip'",
    ),
    (
        "subscription",
        "order_is_by_key_and_one_at_a_time",
        "update postrider.subscription set lane_by = 'key', lane_running_max = 1,
         lane_on_failure = 'skip', coalesces = true",
    ),
    (
        "subscription",
        "lane_on_failure_is_known",
        "update postrider.subscription set lane_by = 'key', lane_running_max = 1,
         lane_on_failure = 'weep'",
    ),
    (
        "subscription",
        "a_rate_is_whole",
        "update postrider.subscription set lane_by = 'key', lane_running_max = 1,
         lane_rate_jobs = 1",
    ),
    (
        "subscription",
        "a_rate_is_whole",
        "update postrider.subscription set lane_rate_jobs = 1, lane_rate_per_ms = 1",
    ),
    ("job", "a_job_is_well_formed", "update postrider.job set place = 1"),
    ("lane", "lane_pkey", "insert into postrider.lane (id, subscription_id) values (1, 1)"),
    (
        "lane",
        "a_run_in_order_is_short",
        "update postrider.lane set in_order = true, running = array(select generate_series(1, 17))",
    ),
    (
        "lane",
        "running_is_bounded",
        "update postrider.lane set running = array(select generate_series(1, 10001))",
    ),
    ("lane", "limit_is_sane", "update postrider.lane set running_max = 0"),
    ("lane", "a_rate_is_whole", "update postrider.lane set rate_jobs = 5"),
    ("lane", "a_rate_is_whole", "update postrider.lane set rate_jobs = 0, rate_per_ms = 5"),
    (
        "lane",
        "what_is_held_has_a_name",
        "update postrider.lane set held = 'paused', held_at = now()",
    ),
    ("lane", "what_is_held_has_a_name", "update postrider.lane set held_until = now()"),
    (
        "fanout_failure",
        "what_is_behind_waits",
        "update postrider.fanout_failure set is_behind = true",
    ),
    ("queue", "queue_pkey", "insert into postrider.queue select * from postrider.queue"),
    ("queue", "queue_is_well_formed", "update postrider.queue set name = 'a b'"),
    ("queue", "limit_is_sane", "update postrider.queue set running_max = 0"),
    (
        "queue_share",
        "a_session_has_one_share",
        "insert into postrider.queue_share select * from postrider.queue_share",
    ),
    ("queue_share", "places_are_counted", "update postrider.queue_share set places = -1"),
    (
        "queue_share",
        "queue_share_queue_fkey",
        "update postrider.queue_share set queue = 'of nobody'",
    ),
    (
        "queue_share",
        "queue_share_session_id_fkey",
        "update postrider.queue_share set session_id = gen_random_uuid()",
    ),
];
