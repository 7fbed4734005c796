//! Statements that violate the constraints on the declarations of apps.

/// What `schema.rs` runs beside the rest: table, rule, SQL.
pub(crate) const OF_APPS: &[(&str, &str, &str)] = &[
    (
        "subscription",
        "former_names_are_few",
        "update postrider.subscription set former_names = '{}'",
    ),
    (
        "app_declaration",
        "an_object_has_one_app",
        "insert into postrider.app_declaration (object, app_id, pauses)
         select 'watch 1', gen_random_uuid(), false from generate_series(1, 2)",
    ),
    (
        "app_declaration",
        "app_name_is_short",
        "insert into postrider.app_declaration (object, app_id, app_name, pauses)
         values ('watch 1', gen_random_uuid(), '', false)",
    ),
    (
        "app_session",
        "app_session_pkey",
        "insert into postrider.app_session
         select o.id, o.id, '{}' from postrider.session o, generate_series(1, 2)",
    ),
    (
        "app_session",
        "app_session_session_id_fkey",
        "insert into postrider.app_session values (gen_random_uuid(), gen_random_uuid(), '{}')",
    ),
];
