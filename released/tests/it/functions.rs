//! The SQL interface: functions with their argument names, types and defaults, and the instance
//! settings.

use postrider_testkit::TestDatabase;

use crate::contract::Contract;
use crate::programs::Program;
use crate::release::{RELEASES, Restored, compatible, release};

/// The documented functions.
const FUNCTIONS: [&str; 35] = [
    "record",
    "record_many",
    "enqueue",
    "enqueue_many",
    "complete",
    "first_time",
    "lock_key",
    "watch",
    "unwatch",
    "rewatch",
    "make_partitions",
    "forget_inbox",
    "job_status",
    "cancel_job",
    "save_step",
    "close_group",
    "group_status",
    "complete_many",
    "snapshot_piece",
    "recorded",
    "enqueued",
    "advance_time",
    "clear_work",
    "require_test_database",
    "record_copies",
    "save_step_text",
    "cancel_group",
    "find_job",
    "job_log",
    "follow_jobs",
    "set_schedule",
    "delete_schedule",
    "list_schedules",
    "set_timer",
    "delete_timer",
];

/// Lists one fact about these functions per row. Overloads are distinguished by their required
/// argument types. `batch_position` is an internal argument.
const FACTS: &str = "
    with function as (
      select pronargs - pronargdefaults as needed, proargnames as names, prorettype as result,
        case when proretset then 'many' else 'one' end as many,
        coalesce(proallargtypes, proargtypes::oid[]) as types, proargmodes as modes,
        format('%s(%s)', proname, (
          select string_agg(format_type(type, null), ', ' order by n)
          from unnest(proargtypes) with ordinality a (type, n)
          where n <= pronargs - pronargdefaults)) as name
      from pg_proc
      where pronamespace = 'postrider'::regnamespace and proname = any ($1))
    select name, format('returns %s %s', many, format_type(result, null)) from function
    union all
    select function.name, case
        when modes[n] in ('o', 't') then format('returns %s, %s', names[n], format_type(type, null))
        else format('takes %s as argument %s, %s', names[n], n, format_type(type, null))
          || case when n > needed then ', or nothing' else '' end end
    from function, unnest(types) with ordinality a (type, n)
    where names[n] <> 'batch_position'";

/// The columns of the row that operators change.
const SETTINGS: &str = "
    select format('setting.%s', attname), format('is of type %s', format_type(atttypid, atttypmod))
    from pg_attribute
    where attrelid = 'postrider.setting'::regclass and attnum > 0 and not attisdropped";

/// Lists each way to call any function of Postrider, as its name and the types of the arguments.
/// The generated functions of watches, timers, adoptions and frequent statements are left out.
const CALLS: &str = r"
    select format('%s(%s)', proname, (
      select string_agg(format_type(type, null), ', ' order by n)
      from unnest(proargtypes) with ordinality a (type, n)
      where n <= given))
    from pg_proc, generate_series(pronargs - pronargdefaults, pronargs::integer) given
    where pronamespace = 'postrider'::regnamespace and proname !~ '^frequent_|_\d+(_|$)'
    order by 1";

/// The calls that version 0.3.0 has functions for, but never makes. Most served version 0.2.0.
const NEVER_MADE: [&str; 9] = [
    "admit_first_job(bigint, bigint)",
    "children_results(bigint, text, integer)",
    "finished_steps(bigint, bigint)",
    "lanes_to_claim(bigint, bigint)",
    "rows_at_once(bigint, bigint)",
    "set_first_jobs_apart(integer)",
    "start_children(bigint, bigint, text, jsonb, integer, boolean, interval)",
    "tenant_export(jsonb)",
    "tenant_list(jsonb)",
];

async fn sql_contract(restored: &Restored) -> Contract {
    let mut contract = Contract::default();
    let functions = restored.client.query(FACTS, &[&FUNCTIONS.as_slice()]).await.unwrap();
    let settings = restored.client.query(SETTINGS, &[]).await.unwrap();
    for row in functions.iter().chain(&settings) {
        contract.provides(row.get::<_, String>(0), row.get::<_, String>(1));
    }
    contract
}

#[tokio::test]
async fn sql_functions_keep_their_signatures() {
    for release in RELEASES {
        let then = Restored::untouched(release).await;
        let now = Restored::migrated(release).await;
        sql_contract(&then).await.assert_kept_by(&sql_contract(&now).await, "record(text, text)");
    }
}

/// A call that is under way during an upgrade goes on in the old function, with the old helpers.
#[tokio::test]
async fn an_upgrade_keeps_the_helpers_of_a_compatible_release() {
    for release in compatible() {
        let then = Restored::untouched(release).await.texts(CALLS).await;
        let now = Restored::migrated(release).await.texts(CALLS).await;

        let lost: Vec<_> = then.iter().filter(|call| !now.contains(call)).collect();
        assert_eq!(lost, NEVER_MADE, "`released/dropped.sql` must spare {}", release.version);
    }
}

#[tokio::test]
async fn an_upgrade_drops_the_functions_that_only_a_locked_out_release_needs() {
    let fresh = TestDatabase::create().await;
    Program::current(&fresh.url()).ok(&["migrate"]).await;
    let rows = fresh.client().await.query(CALLS, &[]).await.unwrap();

    let mut needed: Vec<String> = rows.iter().map(|row| row.get(0)).collect();
    for release in compatible() {
        needed.extend(Restored::untouched(release).await.texts(CALLS).await);
    }

    for release in RELEASES {
        let mut left = Restored::migrated(release).await.texts(CALLS).await;
        left.retain(|call| !needed.contains(call));
        assert!(left.is_empty(), "drop these of schema {}: {left:#?}", release.schema);
    }
}

#[tokio::test]
async fn grants_and_objects_that_depend_on_enqueue_outlast_its_new_parameter() {
    let restored = Restored::untouched(release(56)).await;
    // A predefined role, because a new one would outlive the test's database.
    let before = "
        grant usage on schema postrider to pg_monitor;
        grant execute on function postrider.enqueue to pg_monitor;
        create function build() returns text return (postrider.enqueue('report.build')).result;
        prepare build as select result from postrider.enqueue('report.build');
        execute build";
    restored.client.batch_execute(before).await.unwrap();
    restored.program().ok(&["migrate"]).await;

    assert_eq!(restored.texts("select build()").await, ["inserted"]);
    restored.client.batch_execute("execute build").await.unwrap();
    let may_call = "select has_function_privilege(
        'pg_monitor', 'postrider.enqueue'::regproc, 'execute')::text";
    assert_eq!(restored.texts(may_call).await, ["true"]);
}
