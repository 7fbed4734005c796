//! Commands, API, panel and metrics show why a job has ended, and offer no retry of one that is
//! meant not to run.

use serde_json::json;

use crate::http::{Served, read_json};

/// Starts a server on which job 1 has failed and job 2 has expired.
async fn with_ended_jobs() -> Served {
    let served = Served::start().await;
    let program = &served.program;
    program.ok(&["jobs", "declare", "code", "--sink", "pull", "--max-attempts", "1"]).await;
    program.ok(&["jobs", "enqueue", "code"]).await;

    let (_, pulled) = read_json(served.post("/v1/kinds/code/pull", "", &json!({})).await).await;
    let refusal = json!({ "receipts": [pulled[0]["receipt"]], "error": "no network" });
    let (status, answer) = read_json(served.post("/v1/pull/refuse", "", &refusal).await).await;
    assert!(status.is_success(), "{answer}");

    let late = "select postrider.enqueue('code', expires_at => '2020-01-01Z')";
    program.client.batch_execute(late).await.unwrap();
    program
        .wait_for_count("both have ended", "select count(*) from postrider.job_history", 2)
        .await;
    served
}

async fn text(served: &Served, path: &str) -> String {
    served.get(path, "").await.text().await.unwrap()
}

#[tokio::test]
async fn each_interface_shows_the_reason_and_filters_by_it() {
    let served = with_ended_jobs().await;
    let program = &served.program;

    for (id, reason) in [(1, "failed"), (2, "expired")] {
        let printed = program.ok(&["jobs", "list", "--reason", reason, "--json"]).await.json();
        let (_, sent) = read_json(served.get(&format!("/v1/jobs?reason={reason}"), "").await).await;
        for page in [printed, sent] {
            let [job] = &page["items"].as_array().unwrap()[..] else { panic!("{page}") };
            assert_eq!((&job["id"], &job["reason"]), (&json!(id), &json!(reason)));
        }

        let line = format!("postrider_jobs_ended{{reason=\"{reason}\"}} 1.0\n");
        assert!(text(&served, "/metrics").await.contains(&line), "{line}");
    }

    let printed = program.ok(&["jobs", "show", "1", "--json"]).await.json();
    for job in [printed, read_json(served.get("/v1/jobs/1", "").await).await.1] {
        assert_eq!([&job["reason"], &job["attempts"][0]["reason"]], ["failed"; 2], "{job}");
    }
    program.ok(&["jobs", "show", "2"]).await.says("expired: it had not started by its deadline");
    program.ok(&["jobs", "counts"]).await.says("1 failed");

    let page = text(&served, "/jobs?reason=expired").await;
    assert!(page.contains("discarded: expired") && !page.contains("no network"), "{page}");
    assert_eq!(served.get("/v1/jobs?reason=bored", "").await.status(), 400);
}

#[tokio::test]
async fn only_its_id_retries_an_expired_job_and_that_warns() {
    let served = with_ended_jobs().await;
    let program = &served.program;
    assert!(text(&served, "/jobs/1").await.contains("/jobs/1/retry"));
    assert!(!text(&served, "/jobs/2").await.contains("/jobs/2/retry"));
    assert!(text(&served, "/jobs?reason=failed").await.contains("Retry selected"));
    assert!(!text(&served, "/jobs?reason=expired").await.contains("Retry selected"));

    let doctor = program.run(&["doctor"]).await;
    doctor.says("code: 1 job was discarded: no network");
    let bulk = program.ok(&["jobs", "bulk", "retry", "--state", "discarded"]).await;
    bulk.says("retry: 1 job").complains("the retry leaves out 1 job");

    let retried = program.ok(&["jobs", "retry", "2"]).await;
    retried.says("job 2 is pending again").complains("the deadline of this job has passed");
}

#[tokio::test]
async fn the_count_of_discarded_jobs_is_red_only_while_one_has_failed() {
    let served = with_ended_jobs().await;
    let is_red = async || text(&served, "/jobs").await.contains("count bad-text");
    assert!(is_red().await);

    served.program.ok(&["jobs", "bulk", "purge", "--id", "1"]).await;
    assert!(!is_red().await);
}
