//! A compatible release moves a tenant on today's schema, and cannot undo a move.

use std::path::Path;

use crate::programs::{Program, run_to_end};
use crate::release::compatible;
use crate::users::instance;

const WORK: &str = "
    select postrider.record('a.b', 's', tenant => 'acme');
    select postrider.enqueue_many(jsonb_agg(jsonb_build_object(
      'kind', 'k', 'tenant', 'acme', 'group', 'g'))) from generate_series(1, 2);
    select postrider.cancel_job(1, 'acme')";
const ARRIVED: &str = "select format('%s owed, %s due, %s', (select count(*) from postrider.owed),
    (select count(*) from postrider.job where due_at <= now()),
    postrider.group_status('g', 'acme'))";

#[tokio::test]
async fn a_compatible_release_moves_a_tenant_and_cannot_revive_its_jobs() {
    for release in compatible() {
        let (main, new) = tokio::join!(instance(), instance());
        let Some(released) = Program::released(release, &main.url()) else { return };
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{}.txt", main.name()));
        std::fs::write(&file, format!("new {}", new.url())).unwrap();
        let run = async |line: &str| {
            let mut command = released.command(&Vec::from_iter(line.split(' ')));
            command.env("POSTRIDER_FLEET", &file);
            run_to_end(command).await.code(0)
        };
        for line in ["types declare a.b --in main", "jobs declare k --in main", "migrate"] {
            run(line).await;
        }
        let source = main.client().await;
        source.batch_execute(WORK).await.unwrap();

        run("tenants move acme --to new --run true").await;
        let arrived = new.client().await.query_one(ARRIVED, &[]).await.unwrap();
        assert_eq!(arrived.get::<_, &str>(0), "1 owed, 1 due, (open,2,1,0,0,1)");

        assert_eq!(released.run(&["jobs", "retry", "2"]).await.code, 1);
        let left = "select count(*)
            from (select from postrider.job union all select from postrider.event) r";
        assert_eq!(source.query_one(left, &[]).await.unwrap().get::<_, i64>(0), 0);
        std::fs::remove_file(file).unwrap();
    }
}
