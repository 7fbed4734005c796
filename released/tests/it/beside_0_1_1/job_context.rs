//! Headers and idempotency keys of jobs, which schema 56 does not know.

use super::RELEASE;
use crate::release::Restored;

#[tokio::test]
async fn it_discards_and_retries_a_job_without_losing_its_context() {
    let restored = Restored::migrated(RELEASE).await;
    let Some(released) = restored.released_program() else { return };
    let current = restored.program();
    current.ok(&["jobs", "declare", "k"]).await;
    let job = current.ok(&["jobs", "enqueue", "k", "--header", "locale: de", "--json"]).await;
    let id = job.json()["job_id"].to_string();
    let context = async || {
        let shown = current.ok(&["jobs", "show", &id, "--json"]).await.json();
        (shown["headers"]["locale"].to_string(), shown["idempotency_key"].to_string())
    };
    let first = context().await;
    assert_eq!(first.0, r#""de""#);

    let worker = released.start(&["tail", "--kind", "k", "--exec", "exit 65"]);
    let discarded = format!("select id::text from postrider.job_discarded where id = {id}");
    postrider_testkit::wait_until("the job is discarded", crate::programs::TIMEOUT, async || {
        restored.texts(&discarded).await.pop().ok_or_else(|| "it is not".to_owned())
    })
    .await;
    worker.stop().await;
    assert_eq!(context().await, first);

    released.ok(&["jobs", "retry", &id]).await;
    assert_eq!(context().await, first);
}

#[tokio::test]
async fn migrating_repairs_an_enqueue_that_it_installed_again() {
    let restored = Restored::migrated(RELEASE).await;
    let Some(released) = restored.released_program() else { return };
    restored.client.batch_execute("update postrider.function_set set revision = 0").await.unwrap();
    released.ok(&["migrate"]).await;

    restored.program().ok(&["migrate"]).await;
    let enqueue = "select result from postrider.enqueue('report.build')";
    assert_eq!(restored.texts(enqueue).await, ["inserted"]);
}
