//! The privileges that an engine's role needs, and the behaviour when they are missing.

use std::collections::BTreeSet;
use std::time::Duration;

use postrider::{Database, Engine, EngineBuilder, ErrorKind, Part, Schema, migrate};
use tokio_postgres::Client;

use crate::fixture::Fixture;
use crate::health::{wait_ill, wait_well};
use crate::statement::Statement;
use crate::support::{Seen, eager};

/// A privilege as a grant names it: `select on table "postrider".event`.
type Privilege = String;

/// Every privilege that could be granted on what is in the schema.
const ALL: &str = r#"
    select p || ' on ' || case c.relkind when 'S' then 'sequence ' else 'table ' end
      || '"postrider".' || quote_ident(c.relname)
    from pg_class c cross join unnest(case c.relkind when 'S' then array['usage', 'select']
      else array['select', 'insert', 'update', 'delete'] end) p
    where c.relnamespace = 'postrider'::regnamespace and c.relkind in ('r', 'p', 'S')
      and c.relname !~ '_[0-9]{8}$'
    union all
    select 'execute on function "postrider".' || quote_ident(p.proname)
      || '(' || pg_get_function_identity_arguments(p.oid) || ')' from pg_proc p
    where p.pronamespace = 'postrider'::regnamespace
    order by 1"#;

/// Privileges that no plan shows a need for.
const BESIDE: [&str; 16] = [
    // For the check of the schema version, for handlers that settle in their transaction, and for a
    // default.
    "select on table \"postrider\".migration",
    "select on table \"postrider\".function_set",
    "execute on function \"postrider\".complete(job_id bigint, token bigint, output jsonb)",
    "usage on sequence \"postrider\".job_id_seq",
    "execute on function \"postrider\".complete_many(job_ids bigint[], token bigint)",
    "execute on function \"postrider\".save_step(job_id bigint, token bigint, name text, \
     output jsonb, duration interval)",
    // Used inside the functions for streams.
    "delete on table \"postrider\".stream",
    "insert on table \"postrider\".stream",
    // Used inside the replay functions, which run with the caller's privileges.
    "insert on table \"postrider\".replay_job",
    "execute on function \"postrider\".is_stuck(lane_id bigint, at timestamp with time zone)",
    "execute on function \"postrider\".replay_recount(r postrider.replay, \
     at timestamp with time zone)",
    "execute on function \"postrider\".replay_days(r postrider.replay)",
    "execute on function \"postrider\".replay_batch_end(r postrider.replay)",
    "execute on function \"postrider\".replay_events(r postrider.replay, batch_end bigint, \
     most bigint)",
    "execute on function \"postrider\".replay_step(r postrider.replay, \
     at timestamp with time zone)",
    "execute on function \"postrider\".replay_send(r postrider.replay, most bigint, \
     at timestamp with time zone)",
];

/// The functions that those for batches and lanes call with the caller's privileges.
const CALLED_INSIDE: [&str; 21] = [
    "choose_by_key",
    "divide_batch",
    "events_at",
    "first_jobs",
    "first_pending_place",
    "has_running_jobs",
    "is_left_to_owner",
    "judge_keys",
    "keys_apart",
    "lane_floor",
    "lease_to_owner",
    "lock_claims",
    "lock_head",
    "may_lease_stream",
    "part_labels",
    "raise_lane_floor",
    "running_keys_of",
    "scattered_events",
    "set_apart",
    "shares_lanes",
    "split_batch",
];

/// The functions that only the statements of version 0.3.0 call, whose engines may share the role.
const OF_RELEASE: [&str; 5] =
    ["cancel_unfinished", "claim_batches", "key_hash", "key_hashes_of_events", "review_wait"];

/// Whether the current role may not run one of the prepared statements. They come as one text, and
/// the server stops at the first that it refuses: a hundred privileges are taken away in turn.
async fn is_denied(client: &Client, explains: &str) -> bool {
    let Err(error) = client.batch_execute(explains).await else { return false };
    assert_eq!(error.code().unwrap().code(), "42501", "{error:?}");
    true
}

/// Prepares every statement whose name does not begin so, and returns a text that explains each of
/// them.
async fn explains(client: &Client, but: &[&str]) -> String {
    client.batch_execute("set plan_cache_mode = force_generic_plan").await.unwrap();
    let mut explains = String::new();
    for statement in Statement::all() {
        let name = statement.name;
        if !but.iter().any(|beginning| name.starts_with(beginning)) {
            client.batch_execute(&statement.prepare_as(name)).await.unwrap();
            explains += &format!("explain execute {name}{};", statement.nulls());
        }
    }
    explains
}

/// Those of the HTTP server are run by no engine, and those of `apply` and of watched tables only
/// by the owner.
const OF_SERVER: [&str; 26] = [
    "access_",
    "adoption_",
    "applied_",
    "audit_",
    "backlog_limit_put",
    "endpoint_is_former",
    "erasure_mentions",
    "erasure_next",
    "fleet_declarations",
    "fleet_join",
    "group_cancel",
    "group_close",
    "portal_",
    "retention_delete",
    "retention_put",
    "source_delete",
    "source_put_",
    "step_pass_over",
    "steps_reset",
    "timer_",
    "token_",
    "watch_again",
    "watch_end",
    "watch_p",
    "web_session_",
    "schedule_delete",
];

/// A role that may use the schema and nothing else; it goes with the database's name.
async fn role(fixture: &Fixture) -> String {
    let role = format!("engine_{}", fixture.db.name());
    fixture
        .sql(&format!(
            "create role {role} login password 'p'; grant usage on schema postrider to {role}"
        ))
        .await;
    role
}

async fn forget(fixture: &Fixture, role: &str) {
    fixture.sql(&format!("reset role; drop owned by {role}; drop role {role}")).await;
}

/// What an engine of `role` would say that it lacks.
async fn lacking(client: &Client) -> BTreeSet<Privilege> {
    let rows = Statement::named("privileges_missing").query(client, "role_kind => 'engine'").await;
    let of = |row: &tokio_postgres::Row| {
        let object: String = row.get(0);
        let privileges: String = row.get(1);
        privileges.split(", ").map(|p| format!("{p} on {object}")).collect::<Vec<_>>()
    };
    rows.iter().flat_map(of).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn an_engine_asks_for_exactly_the_privileges_that_its_statements_need() {
    let fixture = Fixture::new().await;
    let client = &fixture.client;
    let role = role(&fixture).await;
    // Argument types are then qualified for both roles, even if the owner has the schema's name.
    fixture.sql("set search_path = public").await;
    let all = fixture.texts(ALL).await;
    assert!(all.len() > 80, "only {} privileges were looked at", all.len());
    let explains = explains(client, &OF_SERVER).await;
    let as_role = format!("set role {role}");
    fixture.sql(&as_role).await;
    let asked = lacking(client).await;
    for privilege in &asked {
        assert!(all.contains(privilege), "{privilege}");
        fixture.sql(&format!("reset role; grant {privilege} to {role}; {as_role}")).await;
    }
    client.batch_execute(&explains).await.expect("the privileges suffice");
    let mut needed: BTreeSet<Privilege> = BESIDE.map(str::to_owned).into();
    for name in CALLED_INSIDE.into_iter().chain(OF_RELEASE) {
        needed.extend(all.iter().filter(|one| one.contains(&format!(".{name}("))).cloned());
    }
    for privilege in &asked {
        // Behind a pooler, statements run through the frequent functions.
        if privilege.contains(".frequent_") {
            needed.insert(privilege.clone());
            continue;
        }
        fixture.sql(&format!("reset role; revoke {privilege} from {role}; {as_role}")).await;
        if is_denied(client, &explains).await {
            needed.insert(privilege.clone());
        }
        fixture.sql(&format!("reset role; grant {privilege} to {role}; {as_role}")).await;
    }
    forget(&fixture, &role).await;
    assert_eq!(asked, needed);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_may_run_every_statement_but_those_of_watched_and_adopted_tables() {
    let fixture = Fixture::new().await;
    let role = role(&fixture).await;
    let arguments = format!("role_kind => 'operator', role => '{role}'");
    for row in Statement::named("role_statements").query(&fixture.client, &arguments).await {
        fixture.sql(row.get(0)).await;
    }
    let explains = explains(&fixture.client, &["adoption_", "timer_", "watch_"]).await;
    fixture.sql(&format!("set role {role}")).await;
    fixture.client.batch_execute(&explains).await.unwrap();
    forget(&fixture, &role).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_migration_gives_a_role_what_the_new_version_needs() {
    let mut fixture = Fixture::new().await;
    let role = role(&fixture).await;
    // What an earlier release needed, and functions of that time.
    fixture
        .sql(&format!(
            "grant select, insert, delete on postrider.lease to {role};
             update postrider.function_set set revision = 0"
        ))
        .await;
    migrate::apply(&mut fixture.client, &Schema::default()).await.unwrap();
    fixture.sql(&format!("set role {role}")).await;
    let lacking = lacking(&fixture.client).await;
    forget(&fixture, &role).await;
    assert!(lacking.is_empty(), "{lacking:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_role_that_may_only_save_steps_may_still_save_them_after_a_migration() {
    let mut fixture = Fixture::new().await;
    let role = role(&fixture).await;
    fixture.sql(&format!("grant execute on function postrider.save_step to {role}")).await;
    fixture.sql("update postrider.function_set set revision = 0").await;
    migrate::apply(&mut fixture.client, &Schema::default()).await.unwrap();

    let granted = format!(
        "select proname::text from pg_proc where pronamespace = 'postrider'::regnamespace
         and has_function_privilege('{role}', oid, 'execute') order by 1"
    );
    let granted = fixture.texts(&granted).await;
    forget(&fixture, &role).await;
    assert_eq!(granted, ["save_step", "save_step_text"]);
}

/// An engine that connects as `role`.
fn engine_of(fixture: &Fixture, role: &str, seen: &Seen) -> EngineBuilder {
    let url = fixture.db.url();
    let (_, place) = url.split_once('@').unwrap();
    let database = Database::new(&format!("postgres://{role}:p@{place}")).unwrap().pool_size(16);
    Engine::builder(database)
        .poll_interval(Duration::from_millis(100))
        .subscribe(eager("s", &["a.b"], 3), seen.handler())
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_privileges_are_named_and_losing_one_loses_no_event() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let role = role(&fixture).await;
    let seen = Seen::default();
    let looks = "grant select on postrider.migration, postrider.function_set";
    fixture.sql(&format!("{looks} to {role}")).await;
    let refused = engine_of(&fixture, &role, &seen).start().await.err().unwrap();
    assert_eq!(refused.kind(), ErrorKind::Configuration);
    assert!(refused.to_string().contains("insert, update, delete on table"), "{refused}");
    let hint = refused.hint().unwrap();
    fixture.sql(hint.split_once("run: ").unwrap().1).await;
    // Python's and Node's apps ask for the migration by default, and there is nothing to migrate.
    let engine = engine_of(&fixture, &role, &seen).migrate_on_start().start().await.unwrap();
    fixture.record("a.b", "x1").await;
    seen.wait_for(1).await;
    fixture.sql(&format!("revoke insert on postrider.job from {role}")).await;
    fixture.record("a.b", "x2").await;
    let why = wait_ill(&engine, Part::Relay).await;
    assert!(why.contains("permission denied for table job"), "{why}");
    let used = "select coalesce(max(attempts), 0)::bigint from postrider.fanout_failure";
    fixture.wait_count(used, 0).await;
    fixture.sql(&format!("grant insert on postrider.job to {role}")).await;
    seen.wait_for(2).await;
    wait_well(&engine).await;
    engine.shutdown().await;
    assert_eq!(seen.subjects("s"), ["x1", "x2"]);
    forget(&fixture, &role).await;
}
