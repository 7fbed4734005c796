//! Statements that violate the constraints on adoptions.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_ADOPTIONS: &[(&str, &str, &str)] = &[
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
