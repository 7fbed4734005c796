//! A database in which tests run the engine's statements one by one, without an engine.

use crate::fixture::Fixture;
use crate::statement::Statement;

/// Claims up to nine jobs of the kind `k` for the session `a`.
pub(crate) const CLAIM: &str = "execute claim_jobs(session => md5('a')::uuid,
    subscriptions => '{1}', jobs_max => 9, scan_bounds => '{epoch,epoch,epoch,epoch}')";
/// Claims up to nine jobs in lanes for the session `a`.
pub(crate) const CLAIM_IN_LANES: &str = "
    execute lanes_drain_wake_ups(subscriptions => '{1}', clock_shift => 1e6,
      wake_up_scan_bound => 'epoch', turn_scan_bound => 'epoch');
    execute claim_lanes(session => md5('a')::uuid, subscriptions => '{1}', jobs_max => 9,
      clock_shift => 1e6, scan_bound => 'epoch', prefetch_depth => 9)";
/// Gives the kind a lane for each key, with five slots.
pub(crate) const LANES: &str = "update subscription set lane_by = 'key', lane_running_max = 5";
/// Gives the kind an ordered lane for each key.
pub(crate) const IN_ORDER: &str =
    "update subscription set lane_by = 'key', lane_running_max = 1, lane_on_failure = 'park'";

/// Ids and tokens start at 1.
const SETUP: &str = "set search_path = postrider;
    alter table lease disable trigger stamp;
    insert into subscription (name, source, globs, declared_globs, backoff, created_routing_version)
      values ('k', 'enqueue', '{}', '{}', '{}', 1);
    insert into session select md5(n)::uuid, n, '1', true, now(), now() + interval '1 day'
      from unnest('{a,b}'::text[]) n";

/// Creates the job kind `k` and the sessions `a` and `b`, and prepares the statements whose names
/// begin with `claim`, `settle`, `rescue` or `lanes`.
pub(crate) async fn prepared() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.sql(SETUP).await;
    for statement in Statement::all() {
        let name = statement.name;
        if ["claim", "settle", "rescue", "lanes"].iter().any(|start| name.starts_with(start)) {
            fixture.sql(&statement.prepare_as(name)).await;
        }
    }
    fixture
}

/// Returns the ids of the running jobs.
pub(crate) async fn running(fixture: &Fixture) -> Vec<String> {
    fixture.texts("select id::text from job where state = 'running' order by job.id").await
}
