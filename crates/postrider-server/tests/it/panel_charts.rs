//! A subscription's figures over time, in the panel and the API.

use crate::browser::Browser;
use crate::http::{Served, read_json};
use crate::program::Program;

/// `mail` completed 600 jobs just now and 5,400 three days ago, and discarded two.
async fn served() -> Served {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "mail"]).await;
    let history = "set search_path = postrider;
        update subscription set created_at = '2000-01-01';
        insert into subscription_sample (at, subscription_id, completed, failed, timed, total_us)
          select date_trunc('minute', now()) - age::interval, id, jobs, 2, 2, 3e6
          from subscription, (values ('0', 600), ('3 days', 5400)) v(age, jobs) where name = 'mail';
        insert into job_history (id, finished_at, created_at, subscription_id, attempt,
            extra_attempts, state, origin, priority, tenant, arguments, last_error)
          select nextval('job_id_seq'), now(), now(), id, 1, 0, 'discarded', 'enqueue', 2, '', '{}',
            'mailbox ' || n || ' is full'
          from subscription, generate_series(1, 2) n where name = 'mail'";
    program.client.batch_execute(history).await.unwrap();
    Served::serve(program, &[]).await
}

#[tokio::test]
async fn the_api_lists_every_interval_and_the_list_shows_the_current_rate() {
    let served = served().await;
    let list = served.get("/subscriptions", "").await.text().await.unwrap();
    assert!(list.contains("/s\u{a0}failed"), "{list}");
    let (_, week) = read_json(served.get("/v1/subscriptions/mail/rates?span=week", "").await).await;
    let all = week["intervals"].as_array().unwrap();
    let first = all.iter().find(|interval| !interval["completed"].is_null()).unwrap();
    assert_eq!((all.len(), first["completed_per_s"].as_f64()), (112, Some(1.0)));
    for (path, status) in [("mail/rates?span=year", 400), ("none/rates", 404)] {
        assert_eq!(served.get(&format!("/v1/subscriptions/{path}"), "").await.status(), status);
    }
}

#[tokio::test]
async fn the_newer_jobs_of_others_do_not_hide_the_errors_of_a_subscription() {
    let served = served().await;
    served.program.ok(&["jobs", "declare", "report"]).await;
    let failed = "insert into postrider.job (due_at, created_at, subscription_id, origin, priority,
          tenant, arguments, attempt, last_error)
        select now() + interval '1 h', now(), id, 'enqueue', 2, '', '{}', 1, name || ' timed out'
        from postrider.subscription, generate_series(1, $2) where name = $1";
    for (name, jobs) in [("mail", 1), ("report", 10_100)] {
        served.program.client.execute(failed, &[&name, &jobs]).await.unwrap();
    }
    let page = async |path| served.get(path, "").await.text().await.unwrap();
    let mail = page("/subscriptions/mail").await;
    assert!(mail.contains("mail timed out") && !mail.contains("report timed out"), "{mail}");
    assert!(page("/subscriptions/report").await.contains(">500+<"));
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn the_span_can_be_switched_a_point_shows_its_values_and_an_error_leads_to_its_jobs() {
    let served = served().await;
    let browser = Browser::start(&served.url).await;
    browser.open("/subscriptions/mail").await;
    // An update would replace the chart under the pointer.
    browser.run("sessionStorage.setItem('paused', 'yes')").await;
    assert_eq!(browser.text("#lag .big").await, "600");
    browser.follow("Week").await;
    browser.text(".spans [aria-current][href$=week]").await;
    assert_eq!(browser.text("#lag .big").await, "6,000");
    browser.click("//*[name()='text'][contains(., 'mean 1.5')]/preceding-sibling::*[1]").await;
    let shown = "return [...document.querySelectorAll('.points text')]
        .filter(label => getComputedStyle(label).display != 'none')
        .map(label => label.textContent.split(' · ')[1]).join()";
    assert_eq!(browser.run(shown).await, "mean 1.5\u{a0}s");
    browser.follow("mailbox 2 is full").await;
    browser.text("main a[href='/jobs/1']").await;
    browser.close().await;
}
