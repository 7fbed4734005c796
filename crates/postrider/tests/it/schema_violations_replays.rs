//! Statements that violate the constraints on replays.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_REPLAYS: &[(&str, &str, &str)] = &[
    (
        "replay",
        "replay_pkey",
        "insert into postrider.replay (id, subscription_id, routing_version, last_seq)
         overriding system value select id, 2, 1, 1 from postrider.replay",
    ),
    (
        "replay",
        "one_replay_sends_at_a_time",
        "insert into postrider.replay (subscription_id, routing_version, last_seq)
         values (1, 1, 1)",
    ),
    ("replay", "phase_is_known", "update postrider.replay set phase = 'resting'"),
    ("replay", "an_end_iff_finished", "update postrider.replay set phase = 'completed'"),
    ("replay", "limits_are_sane", "update postrider.replay set rate = 0"),
    ("replay", "limits_are_sane", "update postrider.replay set backlog_max = 0"),
    (
        "replay_job",
        "a_replay_sends_an_event_once",
        "insert into postrider.replay_job values (1, 1, 1), (1, 1, 2)",
    ),
];
