//! Statements that violate the constraints on fleets.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_FLEETS: &[(&str, &str, &str)] = &[
    ("fleet_join", "fleet_join_pkey", "insert into postrider.fleet_join values ('a'), ('a')"),
    (
        "fleet_lease",
        "fleet_lease_pkey",
        "insert into postrider.fleet_lease
         select 's', gen_random_uuid() from generate_series(1, 2)",
    ),
    (
        "fleet_process",
        "fleet_process_pkey",
        "insert into postrider.fleet_process
         select md5('')::uuid, 's', 'n', now(), 0, '', '[]', '{}'
         from generate_series(1, 2)",
    ),
];
