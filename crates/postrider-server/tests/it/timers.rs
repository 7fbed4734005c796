//! The commands for timers, and timers in a plan file.

use crate::plan::Written;
use crate::program::Program;

const TABLE: &str = "create table public.visits (id int primary key, starts_at timestamptz);
    insert into public.visits select n, '2090-01-09Z' from generate_series(1, 3) n";
const JOBS: &str = "select count(*) from postrider.job";

#[tokio::test]
async fn a_timer_is_set_listed_and_deleted() {
    let program = Program::migrated().await;
    program.client.batch_execute(TABLE).await.unwrap();
    let set = ["timers", "set", "remind", "public.visits", "starts_at", "--before", "1d"];
    program.run(&set).await.complains("remind is not declared");
    program.ok(&["jobs", "declare", "remind"]).await;

    program.ok(&[&set[..], &["--dry-run"]].concat()).await.says("create trigger");
    assert_eq!(program.count(JOBS).await, 0);
    program.ok(&set).await.says("existing rows: finished with 3 rows");
    program.ok(&["timers", "list"]).await.says("1d before starts_at");
    let listed = program.ok(&["timers", "list", "--json"]).await.json();
    assert_eq!([&listed[0]["before"], &listed[0]["state"]], ["1d", "active"]);
    program.ok(&["timeline", "visits:2", "--json"]).await.says("due 2090-01-08 00:00:00 UTC");

    program.ok(&["timers", "delete", "remind"]).await.says("cancelled 3 jobs");
    program.run(&["timers", "delete", "remind"]).await.code(1);
    assert_eq!(program.count(JOBS).await, 0);
}

fn plan_file(program: &Program, timer: &str) -> Written {
    Written::new(program, &format!("[kinds.remind]\n{timer}"))
}

#[tokio::test]
async fn a_plan_file_creates_changes_and_deletes_a_timer() {
    let mut program = Program::migrated().await;
    program.client.batch_execute(TABLE).await.unwrap();
    let timer = "[[timers]]\nkind = 'remind'\ntable = 'public.visits'\ncolumn = 'starts_at'";

    program
        .run(&["apply", plan_file(&program, timer).path()])
        .await
        .code(2)
        .complains("only the owner");
    program.has_operator = false;

    for (before, due) in [("24h", "2090-01-08Z"), ("0s", "2090-01-09Z")] {
        let file = plan_file(&program, &format!("{timer}\nbefore = '{before}'"));
        program.ok(&["apply", file.path()]).await.says("timers remind");
        assert_eq!(program.count(&format!("{JOBS} where due_at = '{due}'")).await, 3);
        program.ok(&["plan", file.path(), "--check"]).await;
    }

    for (wrong, reason) in [("before = 'soon'", "is not a duration"), (timer, "only one timer")] {
        let file = plan_file(&program, &format!("{timer}\n{wrong}"));
        program.run(&["apply", file.path()]).await.code(2).complains(reason);
    }

    let file = plan_file(&program, "");
    program.ok(&["apply", file.path(), "--delete"]).await.says("- timers remind");
    assert_eq!(program.count(JOBS).await, 0);
}
