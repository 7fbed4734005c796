//! Statements that violate the constraints on endpoints, sources and objects created by plan files.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_ENDPOINTS: &[(&str, &str, &str)] = &[
    (
        "source",
        "name_is_a_segment",
        "insert into postrider.source values ('a.b', '', '{}', '', '')",
    ),
    (
        "source",
        "a_large_limit_is_over_4_mib",
        "insert into postrider.source (name, tenant, settings, key_id, sealed, large_body_bytes_max)
         values ('a', '', '{}', '', '', 1)",
    ),
    (
        "source",
        "source_pkey",
        "insert into postrider.source select 'a', '', '{}', '', '' from generate_series(1, 2)",
    ),
    (
        "former_endpoint",
        "former_endpoint_pkey",
        "insert into postrider.former_endpoint (id, hash) overriding system value
         values (1, 'a'), (1, 'b')",
    ),
    (
        "former_endpoint",
        "a_former_endpoint_is_noted_once",
        "insert into postrider.former_endpoint (hash) values ('a'), ('a')",
    ),
    (
        "portal_revocation",
        "portal_revocation_pkey",
        "insert into postrider.portal_revocation values ('a', 1), ('a', 2)",
    ),
    (
        "source_outcome",
        "source_outcome_pkey",
        "insert into postrider.source_outcome select 'a', 'b', 1, now(), now()
         from generate_series(1, 2)",
    ),
    (
        "source_outcome",
        "source_outcome_source_fkey",
        "insert into postrider.source_outcome values ('a', 'b', 1, now(), now())",
    ),
    (
        "endpoint",
        "endpoint_pkey",
        "insert into postrider.endpoint select * from postrider.endpoint",
    ),
    (
        "routing_history",
        "routing_history_pkey",
        "insert into postrider.routing_history overriding system value
         select 1, 'endpoint', '1', '{}', 1, now(), false from generate_series(1, 2)",
    ),
    ("endpoint", "url_fits", "update postrider.endpoint set url = ''"),
    (
        "endpoint",
        "description_fits",
        "update postrider.endpoint set description = repeat('x', 1025)",
    ),
    ("endpoint", "globs_are_few", "update postrider.endpoint set globs = '{}'"),
    (
        "endpoint",
        "subjects_are_few",
        "update postrider.endpoint set subjects = '{}', subject_patterns = '{}'",
    ),
    ("endpoint", "subjects_have_patterns", "update postrider.endpoint set subjects = '{a}'"),
    ("endpoint", "format_is_known", "update postrider.endpoint set format = 'xml'"),
    (
        "endpoint",
        "headers_are_sealed",
        "update postrider.endpoint set header_names = '{authorization}'",
    ),
    (
        "endpoint",
        "headers_are_sealed",
        "update postrider.endpoint set headers_sealed = '', header_names = '{a}'",
    ),
    ("endpoint", "oauth_is_whole", "update postrider.endpoint set oauth_token_url = 'a'"),
    ("endpoint", "label_fits", "update postrider.endpoint set label = repeat('a', 256)"),
    (
        "endpoint",
        "tenant_description_fits",
        "update postrider.endpoint set tenant_description = repeat('a', 1025)",
    ),
    ("endpoint", "running_is_bounded", "update postrider.endpoint set running_max = 0"),
    ("endpoint", "a_rate_is_whole", "update postrider.endpoint set rate_jobs = 1"),
    ("endpoint", "allowed_rate_is_sane", "update postrider.endpoint set allowed_per_minute = 0"),
    ("endpoint", "disabled_has_a_reason", "update postrider.endpoint set disabled_at = now()"),
    ("endpoint", "failing_has_a_last_time", "update postrider.endpoint set failing_since = now()"),
    ("endpoint", "failing_has_a_last_time", "update postrider.endpoint set failures = 1"),
    ("endpoint", "warned_is_known", "update postrider.endpoint set warned_percent = 70"),
    (
        "endpoint_glob",
        "an_endpoint_has_a_glob_once",
        "insert into postrider.endpoint_glob select * from postrider.endpoint_glob",
    ),
    (
        "endpoint_glob",
        "endpoint_glob_endpoint_id_fkey",
        "insert into postrider.endpoint_glob values ('', 'a', -1)",
    ),
    (
        "endpoint_type",
        "a_glob_matches_a_type_once",
        "insert into postrider.endpoint_type values ('a', 'a')",
    ),
    (
        "endpoint_secret",
        "endpoint_secret_pkey",
        "insert into postrider.endpoint_secret select * from postrider.endpoint_secret",
    ),
    (
        "endpoint_secret",
        "endpoint_secret_endpoint_id_fkey",
        "update postrider.endpoint_secret set endpoint_id = -1",
    ),
    (
        "endpoint_secret",
        "one_secret_is_current",
        "insert into postrider.endpoint_secret (endpoint_id, key_id, sealed, created_at)
         select endpoint_id, 'k', '', now() from postrider.endpoint_secret",
    ),
    (
        "endpoint_fanout",
        "endpoint_fanout_pkey",
        "insert into postrider.endpoint_fanout values (1, 2)",
    ),
    (
        "applied",
        "a_file_has_a_name_once",
        "insert into postrider.applied select * from postrider.applied",
    ),
    ("applied", "file_is_well_formed", "update postrider.applied set file = 'a b'"),
    ("applied", "it_is_one_thing", "update postrider.applied set endpoint_id = null"),
    ("applied", "it_is_one_thing", "update postrider.applied set watch_id = 1"),
    ("applied", "applied_endpoint_id_fkey", "update postrider.applied set endpoint_id = -1"),
    (
        "applied",
        "applied_subscription_id_fkey",
        "update postrider.applied set endpoint_id = null, subscription_id = -1",
    ),
    (
        "applied",
        "applied_periodic_id_fkey",
        "update postrider.applied set endpoint_id = null, periodic_id = -1",
    ),
    (
        "applied",
        "applied_watch_id_fkey",
        "update postrider.applied set endpoint_id = null, watch_id = -1",
    ),
];
