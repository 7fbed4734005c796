//! Processes that start at the same moment on an empty database, half of them through a pooler
//! in transaction mode.

use postrider_testkit::Pooler;

use crate::program::{Program, end};

/// Enough to meet in each step.
const ROUNDS: usize = 5;

/// Migrates with eight processes at once; returns the steps that each says it applied.
async fn eight_at_once(program: &Program, pooler: &Pooler) -> Vec<String> {
    let processes: Vec<_> = (0..8)
        .map(|n| {
            let mut command = program.command(&["migrate", "--json"]);
            if n % 2 == 1 {
                command.env("DATABASE_URL", pooler.url_through(&program.db.url()));
            }
            tokio::spawn(end(command))
        })
        .collect();
    let mut applied = Vec::new();
    for process in processes {
        let ended = process.await.unwrap().code(0);
        let steps = ended.json()["applied"].as_array().unwrap().clone();
        applied.extend(steps.iter().map(|step| step.as_str().unwrap().to_owned()));
    }
    applied.sort();
    applied
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn eight_processes_that_migrate_at_once_half_of_them_through_a_pooler_all_succeed() {
    for _ in 0..ROUNDS {
        let program = Program::empty().await;
        let pooler = Pooler::start(&program.db.url(), 2, 0).await;
        let applied = eight_at_once(&program, &pooler).await;
        let steps = "select applied_version::bigint from postrider.function_set";
        let steps = program.count(steps).await;
        assert!(steps > 1);
        // Each step once, and the functions once.
        assert_eq!(applied.len(), usize::try_from(steps).unwrap() + 1, "{applied:?}");
        let mut once = applied.clone();
        once.dedup();
        assert_eq!(once, applied);
        // Behind by its functions: one replaces them, the others find it done.
        let behind = "update postrider.function_set set revision = 0";
        program.client.batch_execute(behind).await.unwrap();
        assert_eq!(eight_at_once(&program, &pooler).await.len(), 1);
        program.ok(&["migrate", "--status"]).await.says("up to date");
    }
}
