//! Statements that violate the constraints on tokens, sessions and the audit log.

/// As `schema_violations::VIOLATIONS`.
pub(crate) const OF_ACCESS: &[(&str, &str, &str)] = &[
    ("access_key", "access_key_pkey", "insert into postrider.access_key default values"),
    (
        "access_key",
        "there_is_one_key",
        "insert into postrider.access_key (is_the_only_one) values (false)",
    ),
    ("access_key", "the_key_is_long", "update postrider.access_key set key = ''"),
    (
        "access_token",
        "access_token_pkey",
        "insert into postrider.access_token (id, name, role, hash, created_at, expires_at)
         overriding system value
         select id, 'b', role, sha256('b'), created_at, expires_at from postrider.access_token",
    ),
    (
        "access_token",
        "a_token_is_known_by_its_hash",
        "insert into postrider.access_token (name, role, hash, created_at, expires_at)
         select 'b', role, hash, created_at, expires_at from postrider.access_token",
    ),
    (
        "access_token",
        "token_name_is_unique",
        "insert into postrider.access_token (name, role, hash, created_at, expires_at)
         select name, role, sha256('b'), created_at, expires_at from postrider.access_token",
    ),
    ("access_token", "token_name_is_short", "update postrider.access_token set name = ''"),
    ("access_token", "role_is_known", "update postrider.access_token set role = 'guest'"),
    (
        "access_token",
        "only_a_consumer_names_handlers",
        "update postrider.access_token set role = 'viewer', handles = '{risk}'",
    ),
    ("access_token", "token_hash_is_sha256", "update postrider.access_token set hash = 'x'"),
    (
        "access_token",
        "a_token_expires",
        "update postrider.access_token set expires_at = 'infinity'",
    ),
    (
        "access_token",
        "a_token_expires",
        "update postrider.access_token set expires_at = created_at",
    ),
    (
        "web_session",
        "web_session_pkey",
        "insert into postrider.web_session select * from postrider.web_session",
    ),
    ("web_session", "web_session_token_id_fkey", "update postrider.web_session set token_id = -1"),
    ("web_session", "session_hash_is_sha256", "update postrider.web_session set hash = 'x'"),
    (
        "audit",
        "audit_pkey",
        "insert into postrider.audit (id, at, actor, via, action, target)
         overriding system value select id, at, actor, via, action, target from postrider.audit",
    ),
    ("audit", "actor_is_short", "update postrider.audit set actor = ''"),
    (
        "request_key",
        "request_key_pkey",
        "insert into postrider.request_key select * from postrider.request_key",
    ),
    ("request_key", "request_hashes_are_sha256", "update postrider.request_key set request = 'x'"),
    ("request_key", "result_is_known", "update postrider.request_key set result = 'lost'"),
    ("audit", "via_is_known", "update postrider.audit set via = 'fax'"),
    ("audit", "action_is_short", "update postrider.audit set action = ''"),
    ("audit", "target_is_short", "update postrider.audit set target = repeat('a', 4097)"),
];
