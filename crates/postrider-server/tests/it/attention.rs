//! What needs attention comes first in the panel, the commands and the API, and can be resolved.

use serde_json::json;

use crate::browser::Browser;
use crate::endpoints::{declare, deliveries, receiver};
use crate::http::{Served, read_json};
use crate::program::Program;

/// Jobs 1 to 6 of `mail` were discarded and 7 completed after an error; nothing handles job 8.
const JOBS: &str = "
    insert into postrider.job_history (id, finished_at, started_at, created_at, subscription_id,
        attempt, extra_attempts, state, origin, priority, tenant, arguments, last_error)
      select nextval('postrider.job_id_seq'), now(), now(), now(), s.id, 2, 0,
        (case n when 7 then 'completed' else 'discarded' end)::postrider.job_state, 'enqueue', 2,
        '', jsonb_build_object('order', n, 'email', 'eve@example.com'),
        case when n = 7 then 'long forgotten' when n > 4 then 'bounced from eve@example.com'
          else 'order ' || n || ' timed out' || repeat(' again', 20) || ' at last' end
      from postrider.subscription s, generate_series(1, 7) n where s.name = 'mail';
    insert into postrider.job (due_at, created_at, subscription_id, origin, priority, tenant,
        arguments)
      select now() - interval '3 h', now(), id, 'enqueue', 2, '', '{}'
      from postrider.subscription where name = 'report'";
const UNHANDLED: &str = "report: jobs have been due for 3 h, but no running process handles them";
const DISCARDED: &str = "select count(*) from postrider.job_history where state = 'discarded'";

async fn troubled(arguments: &[&str]) -> Served {
    let program = Program::migrated().await;
    for kind in ["mail", "report"] {
        program.ok(&["jobs", "declare", kind]).await;
    }
    program.client.batch_execute(JOBS).await.unwrap();
    Served::serve(program, arguments).await
}

async fn shows(browser: &Browser, css: &str, words: &str) {
    let text = browser.text(css).await.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(text.to_lowercase().contains(&words.to_lowercase()), "{css} lacks `{words}`: {text}");
}

async fn sidebar_counts_the_problems(browser: &Browser) {
    let script = "return parseInt(concerns.textContent) - needs.querySelectorAll('li').length";
    assert_eq!(browser.run(script).await, 0);
}

#[tokio::test]
async fn showing_a_subscription_reports_its_concerns() {
    let served = troubled(&[]).await;
    let program = &served.program;
    let shown = program.ok(&["subscriptions", "show", "mail"]).await;
    shown.says("failing").says("mail: 6 jobs were discarded");
    program.ok(&["subscriptions", "show", "report"]).await.says(UNHANDLED);
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn discarded_jobs_are_found_from_the_overview_and_retried_by_selection_or_error() {
    let served = troubled(&[]).await;
    let browser = Browser::start(&served.url).await;
    browser.open("/subscriptions/mail").await;
    shows(&browser, "#state", "failing").await;
    shows(&browser, "#lag", "Discarded 6").await;
    browser.open("/jobs/8").await;
    shows(&browser, "#waiting", "no running process handles report").await;
    browser.open("/").await;
    for words in [UNHANDLED, "mail: 6 jobs were discarded", "bounced from"] {
        shows(&browser, "#needs", words).await;
    }
    sidebar_counts_the_problems(&browser).await;
    browser.follow("View errors mail").await;
    shows(&browser, "#states", "Completed 1 Discarded 6").await;
    shows(&browser, "#errors tbody tr", "at last mail 4").await;
    browser.press("Retry selected").await;
    shows(&browser, ".said", "select some jobs first").await;
    for id in [1, 5] {
        browser.click(&format!("//input[@aria-label='Select job {id}']")).await;
    }
    // A live update keeps the ticks, even when the list has changed and lost focus.
    browser.run("document.activeElement.blur(); jobs.append('old'); return refresh()").await;
    browser.press("Retry selected").await;
    shows(&browser, ".said", "due now").await;
    shows(&browser, "#states [aria-current]", "Discarded 4").await;
    browser.follow("Retry…").await;
    browser.press("Retry 3 jobs").await;
    browser.follow("Back to the jobs").await;
    browser.fill("arguments", r#"{"order":6}"#).await;
    browser.press("Filter").await;
    assert!(!browser.text("main").await.contains("all…"), "it would ignore the search");
    browser.click("//input[@data-select-all]").await;
    browser.press("Delete selected").await;
    assert_eq!(served.program.count(DISCARDED).await, 1);
    browser.press("Delete permanently").await;
    assert_eq!(served.program.count(DISCARDED).await, 0);
    browser.open("/").await;
    assert!(!browser.text("#needs").await.contains("discarded"));
    sidebar_counts_the_problems(&browser).await;
    browser.run("concerns.textContent = 'old'; return refresh()").await;
    sidebar_counts_the_problems(&browser).await;
    browser.close().await;
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn a_failing_endpoint_is_tried_from_the_overview_and_brought_back_by_a_test() {
    let served = Served::start().await;
    let browser = Browser::start(&served.url).await;
    let (_receiver, url) = receiver(&served, &["--answer", "500", "--times", "6"]).await;
    declare(&served).await;
    let new = json!({ "url": url, "types": ["**"] });
    let (_, endpoint) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let record = "select postrider.record('order.placed', 'o' || n) from generate_series(1, 8) n";
    served.program.client.batch_execute(record).await.unwrap();
    let attempts = "select count(*) from postrider.job_attempt";
    served.program.wait_for_count("the endpoint is held", attempts, 5).await;
    served.program.ok(&["keys", "list"]).await.says(&url);
    served.program.ok(&["endpoints", "show", "1"]).await.says("next attempt");
    served.program.run(&["doctor"]).await.says("endpoints test 1").says("no matching type");
    let trail = served.program.ok(&["events", "show", "8"]).await;
    trail.says("to try now: postrider endpoints retry 1");
    browser.open("/events/8").await;
    shows(&browser, "#fanout form[action='/endpoints/1/retry']", "Try now").await;
    browser.open("/keys").await;
    shows(&browser, "#keys", &url).await;
    browser.open("/").await;
    shows(&browser, "#needs", "the receiver returned 500").await;
    // The failure is too recent for an alert.
    sidebar_counts_the_problems(&browser).await;
    browser.press("Try now 1").await;
    served.program.wait_for_count("one delivery is tried", attempts, 6).await;
    assert_eq!(browser.barriers("/endpoints/1").await, [""; 0]);
    shows(&browser, "#trouble", "8 deliveries are waiting; the next attempt is in").await;
    shows(&browser, "#states", "Delivered 0 Waiting 8 Running 0 Discarded 0").await;
    browser.press("Send a test").await;
    shows(&browser, ".said", "healthy again").await;
    deliveries(&served, &endpoint["id"], "completed", 8).await;
    browser.open("/endpoints/1").await;
    shows(&browser, "#states", "Delivered 8 Waiting 0").await;
    browser.open("/events").await;
    shows(&browser, "#states", "Owed 0 Failing 0 Poisoned 0 Fanned out 8 Skipped 0").await;
    browser.open("/events?subject=o1").await;
    shows(&browser, "#states", "Owed Failing Poisoned").await;
    served.program.ok(&["endpoints", "retry", "1"]).await.says("no delivery is waiting");
    browser.close().await;
}

#[tokio::test]
async fn the_commands_and_the_api_report_and_change_the_same_jobs() {
    let served = troubled(&[]).await;
    let run = async |line: &str| served.program.ok(&line.split(' ').collect::<Vec<_>>()).await;
    for line in ["alerts list", "jobs kinds", "subscriptions list"] {
        run(line).await.says(UNHANDLED).says("mail: 6 jobs were discarded");
    }
    // The exit code depends on the settings of the server.
    served.program.run(&["doctor"]).await.says(UNHANDLED).says("mail: 6 jobs were discarded");
    let listed = run("jobs list").await.says("at last").says("no running process handles report");
    assert!(!listed.out.contains("long forgotten"), "{}", listed.out);
    let get = async |path: &str| read_json(served.get(path, "").await).await.1;
    assert_eq!(get("/v1/attention").await["items"][0]["found"], UNHANDLED);
    assert_eq!(get("/v1/jobs/errors").await, run("jobs errors --json").await.json());
    assert_eq!(get("/v1/jobs/counts").await, run("jobs counts --json").await.json());
    assert_eq!(get("/v1/jobs/8/waiting").await, run("jobs show 8 --json").await.json()["waiting"]);
    assert_eq!(get("/v1/jobs/7/waiting").await["status"], 409);
    assert_eq!(get("/v1/jobs?error=timed").await["items"][0]["id"], 4);
    assert_eq!(run("jobs list --arguments 3 --json").await.json()["items"][0]["id"], 3);
    run("jobs bulk retry --id 1,2").await.says("2 jobs");
    run("jobs bulk purge --id 3,99 --dry-run").await.says("purge would change 1 job");
    assert_eq!(served.program.count(DISCARDED).await, 4);
    served.post("/v1/jobs/bulk/ids", "", &json!({ "action": "purge", "ids": [3] })).await;
    assert_eq!(served.program.count(DISCARDED).await, 3);
}

#[tokio::test]
async fn concerns_error_groups_and_searches_respect_redaction() {
    let served = troubled(&["--redact", "email"]).await;
    let token = served.token("vera", "viewer").await;
    let pages = ["/", "/alerts", "/subscriptions", "/subscriptions/mail", "/jobs?state=discarded"];
    for path in pages.into_iter().chain(["/v1/attention", "/v1/jobs/errors"]) {
        let text = served.get(path, &token).await.text().await.unwrap();
        assert!(text.contains("•••") && !text.contains("example.com"), "{path}: {text}");
    }
    for (redact, quotes) in [("", true), ("email", false)] {
        let mut doctor = served.program.command(&["doctor", "--json"]);
        doctor.env("POSTRIDER_REDACT", redact);
        assert_eq!(crate::program::end(doctor).await.out.contains("example.com"), quotes);
    }
    let (_, groups) = read_json(served.get("/v1/jobs/errors", &token).await).await;
    assert_eq!(groups["items"][0]["jobs"], 4);
    assert!(groups["items"][0]["common_text"].is_null(), "{groups}");
    for path in ["/jobs", "/v1/jobs", "/v1/jobs/errors"] {
        for filter in ["error", "arguments"] {
            let path = format!("{path}?{filter}=eve");
            assert_eq!(served.get(&path, &token).await.status(), 403, "{path}");
        }
    }
}

#[tokio::test]
async fn a_search_of_events_by_error_says_when_it_skips_older_failures() {
    let served = Served::start().await;
    let program = &served.program;
    let search = async || read_json(served.get("/v1/events?error=rare", "").await).await.1;
    assert_eq!(search().await["is_partial"], false);
    let failures = "set search_path = postrider;
        insert into event values (1, now(), gen_random_uuid(), '', 'a', 'order:1', 'k');
        insert into fanout_failure (seq, occurred_at, tenant, key, poisoned_at, last_error)
          select n, now(), '', 'k', now(), case n when 1 then 'rare' else 'common' end
          from generate_series(1, 50001) n";
    program.client.batch_execute(failures).await.unwrap();
    assert_eq!(search().await, json!({ "items": [], "next": null, "is_partial": true }));
    let all = program.ok(&["events", "list", "--error", "rare", "--json"]).await;
    assert_eq!(all.json()["items"][0]["seq"], 1);
    let page = served.get("/events", "").await.text().await.unwrap();
    assert!(page.contains(">10,000+<"), "the count of poisoned events is capped: {page}");
}
