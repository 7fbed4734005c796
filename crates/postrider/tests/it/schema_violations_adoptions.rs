//! Statements that violate the constraints on adoptions and snapshots.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_ADOPTIONS: &[(&str, &str, &str)] = &[
    (
        "watch_snapshot",
        "watch_snapshot_pkey",
        "insert into postrider.watch_snapshot values (9), (9)",
    ),
    (
        "watch_snapshot",
        "watch_snapshot_watch_id_fkey",
        "insert into postrider.watch_snapshot values (9)",
    ),
    (
        "watch_snapshot",
        "a_finished_snapshot_keeps_no_key",
        "insert into postrider.watch_snapshot values (9, '', '{1}', '1', 1, 1, now(), now())",
    ),
    (
        "watch_layout",
        "watch_layout_pkey",
        "insert into postrider.watch_layout select 9, 1, '{}', '{}', '{}'
         from generate_series(1, 2)",
    ),
    (
        "watch_layout",
        "watch_layout_watch_id_fkey",
        "insert into postrider.watch_layout values (9, 1, '{}', '{}', '{}')",
    ),
    (
        "watch_layout",
        "each_column_is_whole",
        "insert into postrider.watch_layout values (9, 1, '{1}', '{id}', '{}')",
    ),
    (
        "adoption",
        "adoption_pkey",
        "insert into postrider.adoption select 1, 's', 't', '{}', 'copying', 0, now()
         from generate_series(1, 2)",
    ),
    (
        "adoption",
        "phase_is_known",
        "insert into postrider.adoption values (1, 's', 't', '{}', 'other', 0, now())",
    ),
    (
        "adoption_row",
        "adoption_row_pkey",
        "insert into postrider.adoption_row (id, adoption_id, is_new, source, occurred_at, tenant)
         select 1, 1, true, '{}', now(), '' from generate_series(1, 2)",
    ),
];
