//! A database in which tests run the engine's statements one by one, without an engine.

use postrider::{Schema, for_tests};
use tokio_postgres::types::Type;

use crate::fixture::Fixture;

/// Claims up to nine jobs of the kind `k` for the session `a`.
pub(crate) const CLAIM: &str =
    "execute claim_jobs(md5('a')::uuid, '{1}', 9, 0, '{epoch,epoch,epoch,epoch}')";
/// The same for jobs in lanes.
pub(crate) const CLAIM_IN_LANES: &str = "execute lanes_drain_calls('{1}', 1e6, 'epoch', 'epoch');
    execute claim_lanes(md5('a')::uuid, '{1}', 9, 1e6, 'epoch', 9)";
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
    for (name, text, types) in for_tests::statements(&Schema::default()) {
        if ["claim", "settle", "rescue", "lanes"].iter().any(|start| name.starts_with(start)) {
            let types: Vec<_> = types.iter().map(Type::name).collect();
            let types = if types.is_empty() { "text".into() } else { types.join(", ") };
            fixture.sql(&format!("prepare {name}({types}) as {text}")).await;
        }
    }
    fixture
}

/// Returns the ids of the running jobs.
pub(crate) async fn running(fixture: &Fixture) -> Vec<String> {
    fixture.texts("select id::text from job where state = 'running' order by job.id").await
}
