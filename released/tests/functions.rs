//! An upgrade replaces a release's SQL functions, and keeps what users have built on them.

use postrider_testkit::TestDatabase;

use crate::programs::Program;
use crate::release::{RELEASES, Restored, release};

/// The oldest release whose engines the schema admits. Its functions stay in upgraded databases.
const ADMITTED: i32 = 80;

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

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_upgrade_drops_the_functions_that_only_a_locked_out_release_needs() {
    let fresh = TestDatabase::create().await;
    Program::on(&fresh.url()).ok(&["migrate"]).await;
    let rows = fresh.client().await.query(CALLS, &[]).await.unwrap();

    let mut needed: Vec<String> = rows.iter().map(|row| row.get(0)).collect();
    needed.extend(Restored::untouched(&release(ADMITTED).dump(), 0).await.texts(CALLS).await);

    for release in RELEASES {
        let mut left = Restored::migrated(release).await.texts(CALLS).await;
        left.retain(|call| !needed.contains(call));
        assert!(left.is_empty(), "drop these of schema {}: {left:#?}", release.schema);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn grants_and_objects_that_depend_on_enqueue_outlast_its_new_parameter() {
    let restored = Restored::untouched(&release(56).dump(), 0).await;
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

/// An earlier release installs its functions again on a schema that was loaded without its rows.
#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_earlier_enqueue_that_is_back_beside_its_renamed_self_is_dropped() {
    let restored = Restored::migrated(release(56)).await;
    let reinstall = "truncate postrider.migration, postrider.function_set;
        do $$ begin
          execute replace(pg_get_functiondef('postrider.enqueue_without_headers'::regproc),
            'enqueue_without_headers', 'enqueue');
        end $$";
    restored.client.batch_execute(reinstall).await.unwrap();

    restored.program().ok(&["migrate"]).await;
    let enqueue = "select result from postrider.enqueue('report.build')";
    assert_eq!(restored.texts(enqueue).await, ["inserted"]);
}
