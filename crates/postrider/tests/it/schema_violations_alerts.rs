//! Statements that violate the constraints on alerts, samples, backlog limits and erasures.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_ALERTS: &[(&str, &str, &str)] = &[
    ("setting", "alert_limits_are_sane", "update postrider.setting set alert_owed_max = -1"),
    ("setting", "alert_limits_are_sane", "update postrider.setting set alert_owed_age_max_s = -1"),
    (
        "setting",
        "alert_limits_are_sane",
        "update postrider.setting set alert_discarded_max = 10001",
    ),
    ("setting", "alert_limits_are_sane", "update postrider.setting set alert_held_max_s = -1"),
    (
        "setting",
        "alert_limits_are_sane",
        "update postrider.setting set alert_notifications_max_percent = 101",
    ),
    ("setting", "alert_limits_are_sane", "update postrider.setting set alert_pinned_max = 10001"),
    (
        "alert",
        "alert_pkey",
        "insert into postrider.alert (id, cause, about, details, raised_at, seen_at)
         overriding system value select id, cause, 'other', details, raised_at, seen_at
         from postrider.alert",
    ),
    ("alert", "cause_is_known", "update postrider.alert set cause = 'bad weather'"),
    ("alert", "told_is_known", "update postrider.alert set told = 'whispered'"),
    ("alert", "details_are_an_object", "update postrider.alert set details = '[]'"),
    (
        "alert",
        "an_alert_is_seen_before_it_is_cleared",
        "update postrider.alert set cleared_at = seen_at - interval '1 s'",
    ),
    (
        "alert",
        "alert_is_raised_once",
        "insert into postrider.alert (cause, about, details, raised_at, seen_at)
         select cause, about, details, raised_at, seen_at from postrider.alert",
    ),
    ("sample", "sample_pkey", "insert into postrider.sample select * from postrider.sample"),
    (
        "subscription_sample",
        "subscription_sample_pkey",
        "insert into postrider.subscription_sample values ('epoch', 1), ('epoch', 1)",
    ),
    (
        "backlog_limit",
        "backlog_limit_pkey",
        "insert into postrider.backlog_limit values ('type', 'a', 1), ('type', 'a', 2)",
    ),
    (
        "backlog_limit",
        "scope_is_known",
        "insert into postrider.backlog_limit values ('key', 'a', 1)",
    ),
    (
        "backlog_limit",
        "backlog_limit_is_sane",
        "insert into postrider.backlog_limit values ('type', 'a', 0)",
    ),
    (
        "erasure",
        "erasure_pkey",
        "insert into postrider.erasure overriding system value values (1, 'a'), (1, 'b')",
    ),
    (
        "erasure",
        "a_selection_has_one_erasure",
        "insert into postrider.erasure (selection_hash) values ('a'), ('a')",
    ),
];
