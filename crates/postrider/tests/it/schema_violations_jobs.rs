//! Statements that violate the constraints on enqueued jobs, periodic jobs, watches and the inbox.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_JOBS: &[(&str, &str, &str)] = &[
    ("subscription", "source_is_known", "update postrider.subscription set source = 'thin air'"),
    (
        "subscription",
        "a_kind_filters_nothing",
        "update postrider.subscription set source = 'enqueue', globs = '{}',
         declared_globs = '{}', tenant = 'acme'",
    ),
    (
        "subscription",
        "a_kind_filters_nothing",
        "update postrider.subscription set source = 'enqueue', globs = '{}',
         declared_globs = '{}', coalesces = true",
    ),
    ("subscription", "globs_are_few", "update postrider.subscription set source = 'enqueue'"),
    (
        "job",
        "a_job_is_well_formed",
        "update postrider.job set arguments = '{}', event_seq = 1, event_occurred_at = now()",
    ),
    (
        "job",
        "a_job_is_well_formed",
        "update postrider.job set arguments = '{}', origin = 'test', event_seq = 1,
         event_occurred_at = now()",
    ),
    (
        "retention_rule",
        "retention_rule_pkey",
        "insert into postrider.retention_rule values ('a', 'a', '1 day'), ('a', 'a', '2 days')",
    ),
    (
        "retention_rule",
        "retention_is_bounded",
        "insert into postrider.retention_rule values ('a', 'a', '1 hour')",
    ),
    (
        "day_inventory",
        "day_inventory_pkey",
        "insert into postrider.day_inventory values ('epoch', '{}'), ('epoch', '{}')",
    ),
    (
        "day_inventory",
        "a_copy_has_its_progress",
        "insert into postrider.day_inventory (day, types, copying) values ('epoch', '{}', '{a}')",
    ),
    ("job", "a_job_is_well_formed", "update postrider.job set key = ''"),
    ("job", "a_job_is_well_formed", "update postrider.job set key = repeat('k', 1025)"),
    (
        "unique_key",
        "unique_key_pkey",
        "insert into postrider.unique_key select * from postrider.unique_key",
    ),
    ("unique_key", "hash_is_sha256", "update postrider.unique_key set hash = '\\x00'"),
    (
        "periodic",
        "periodic_pkey",
        "insert into postrider.periodic (id, name, kind, cron, time_zone, arguments, catch_up,
         catch_up_max, version, declared_at) overriding system value
         select id, 'other', kind, cron, time_zone, arguments, catch_up, catch_up_max, version,
           declared_at from postrider.periodic",
    ),
    (
        "periodic",
        "periodic_name_is_unique",
        "insert into postrider.periodic (name, kind, cron, time_zone, arguments, catch_up,
         catch_up_max, version, declared_at)
         select name, kind, cron, time_zone, arguments, catch_up, catch_up_max, version,
           declared_at from postrider.periodic",
    ),
    (
        "schedule",
        "schedule_pkey",
        "insert into postrider.schedule (id, tenant, kind, key, time_zone, catch_up, arguments)
         overriding system value
         select 1, '', 'k', n::text, 'UTC', 'once', '{}' from generate_series(1, 2) n",
    ),
    (
        "schedule",
        "a_key_has_one_schedule",
        "insert into postrider.schedule (tenant, kind, key, time_zone, catch_up, arguments)
         select '', 'k', 'a', 'UTC', 'once', '{}' from generate_series(1, 2)",
    ),
    (
        "schedule",
        "a_schedule_catches_up_in_a_known_way",
        "insert into postrider.schedule (tenant, kind, key, time_zone, catch_up, arguments)
         values ('', 'k', 'a', 'UTC', 'twice', '{}')",
    ),
    ("periodic", "name_is_well_formed", "update postrider.periodic set name = 'a b'"),
    ("periodic", "cron_is_short", "update postrider.periodic set cron = ''"),
    ("periodic", "cron_is_short", "update postrider.periodic set cron = repeat('*', 256)"),
    ("periodic", "time_zone_is_short", "update postrider.periodic set time_zone = ''"),
    ("periodic", "priority_is_known", "update postrider.periodic set priority = 5"),
    ("periodic", "catch_up_is_known", "update postrider.periodic set catch_up = 'twice'"),
    ("periodic", "catch_up_is_bounded", "update postrider.periodic set catch_up_max = 0"),
    ("periodic", "catch_up_is_bounded", "update postrider.periodic set catch_up_max = 1001"),
    ("periodic", "version_is_positive", "update postrider.periodic set version = 0"),
    ("periodic", "a_result_has_a_job", "update postrider.periodic set last_state = 'completed'"),
    (
        "periodic_tick",
        "a_tick_is_enqueued_once",
        "insert into postrider.periodic_tick select * from postrider.periodic_tick",
    ),
    (
        "periodic_tick",
        "periodic_tick_periodic_id_fkey",
        "insert into postrider.periodic_tick values (-1, now(), 1)",
    ),
    (
        "watch",
        "watch_pkey",
        "insert into postrider.watch (id, schema_name, table_name, type, subject, tenant, columns,
         include) overriding system value select id, schema_name, 'other', type, subject, tenant,
         columns, include from postrider.watch",
    ),
    (
        "watch",
        "a_table_is_watched_once_for_a_type",
        "insert into postrider.watch (schema_name, table_name, type, subject, tenant, columns,
         include) select schema_name, table_name, type, subject, tenant, columns, include
         from postrider.watch",
    ),
    ("watch", "a_timer_has_a_kind", "update postrider.watch set timer = '{}'"),
    (
        "watch",
        "a_kind_has_one_timer",
        "insert into postrider.watch (schema_name, table_name, type, subject, tenant, columns,
         include, timer) select schema_name, t, 'timer:k', subject, tenant, columns, include, '{}'
         from postrider.watch, unnest('{one,two}'::text[]) t",
    ),
    ("watch", "include_is_known", "update postrider.watch set include = 'some'"),
    ("watch", "columns_are_some", "update postrider.watch set columns = '{}'"),
    (
        "watch",
        "columns_are_some",
        "update postrider.watch set columns = array_fill('a'::text, '{1601}')",
    ),
    (
        "setting",
        "inbox_outlives_redelivery",
        "update postrider.setting set event_retention = '24 days'",
    ),
    (
        "setting",
        "inbox_outlives_redelivery",
        "update postrider.setting set idempotency_window = '31 days'",
    ),
    (
        "inbox",
        "an_event_is_first_once",
        "insert into postrider.inbox select * from postrider.inbox",
    ),
    ("inbox_consumer", "consumer_is_well_formed", "update postrider.inbox set consumer = 'a b'"),
    ("inbox_replay", "replay_is_short", "update postrider.inbox set replay = repeat('r', 129)"),
];
