//! Follows the page on fleets.

use postrider_testkit::wait_until;

use super::{Shell, blocks, page};
use crate::program::{PATIENCE, Program, Running};

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_database_that_is_added_to_the_list_takes_events_for_the_declared_subscribers() {
    let [prepare, serve, add, record] = blocks(&page("docs/operating/fleet.md"), "sh");
    let main = Program::empty().await;
    let acme = Program::empty().await;
    let globex = Program::empty().await;
    let shell = Shell::on(&main.db.url()).with("ACME_URL", &acme.db.url());
    shell.ok(&prepare).await;
    let shell = shell.with("POSTRIDER_FLEET", "fleet.txt").with("GLOBEX_URL", &globex.db.url());
    let serve = Running::spawn(shell.command(&format!("exec {serve}")));
    serve.wait_for("ready: ").await;
    shell.ok(&add).await;
    wait_until("the new database takes an event", PATIENCE * 2, async || {
        let ended = shell.run(&record).await;
        (ended.code == 0).then_some(()).ok_or(ended.out + &ended.err)
    })
    .await;
    globex.wait_for_count("mail has a job", "select count(*) from postrider.job", 1).await;
}
