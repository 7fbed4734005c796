//! The panel in a real browser: buttons, live updates and accessibility.

use postrider_testkit::wait_until;

use crate::browser::Browser;
use crate::http::Served;
use crate::program::PATIENCE;

/// A discarded, a waiting and a running job; a poisoned and a failing event; a schedule; steps
/// and a group.
pub(crate) const FILL: &str = r#"
    insert into postrider.event_type (type) values ('order.placed');
    insert into postrider.subscription (name, globs, declared_globs, backoff,
      created_routing_version)
      values ('mail', '{order.*}', '{order.*}',
        '{"exponential":{"base_ms":2000,"max_ms":60000}}', 1);
    insert into postrider.subscription (name, source, globs, declared_globs, backoff,
      created_routing_version)
      values ('report', 'enqueue', '{}', '{}',
        '{"exponential":{"base_ms":2000,"max_ms":60000}}', 1);
    insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
      select nextval('postrider.event_seq'), now(), gen_random_uuid(), '', 'order.placed',
        'order:' || n,
        'order:' || n, '{"amount": 12.50, "note": "<script>alert(1)</script>"}'
      from generate_series(1, 4) n;
    insert into postrider.fanout (seq, occurred_at, fanned_out_at, routing_version,
      subscription_ids,
      job_ids)
      select seq, occurred_at, now(), 1,
        array[(select id from postrider.subscription where name = 'mail')], array[seq]
        from postrider.event where seq <= 2;
    insert into postrider.fanout_failure (seq, occurred_at, tenant, key, attempts, poisoned_at,
      last_error)
      select seq, occurred_at, '', key, 5, now(),
        'a bad filter' from postrider.event where seq > 2;
    insert into postrider.job_history (id, event_seq, event_occurred_at, finished_at, created_at,
      subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error)
      select nextval('postrider.job_id_seq'), 1, occurred_at, now(), now(),
        (select id from postrider.subscription where name = 'mail'), 20, 0, 'discarded',
        'fanout', 2, '', 'mailbox <full>' from postrider.event, generate_series(1,
          3) where seq = 1;
    insert into postrider.job (id, event_seq, event_occurred_at, due_at, created_at,
      subscription_id,
      origin, priority, tenant)
      select nextval('postrider.job_id_seq'), 2, occurred_at, now() + interval '1 day', now(),
        (select id from postrider.subscription where name = 'mail'),
        'fanout', 2, '' from postrider.event, generate_series(1, 2) where seq = 2;
    insert into postrider.job_step (job_id, name, tenant, started_at, finished_at, check_at, output,
      due_at, type, subject)
      values (1, 'report', '', now(), now(), 'infinity', to_jsonb('mail'::text), null, null, null),
        (1, 'mail', '', now(), null, 'infinity', null, now(), 'order.placed', 'order:');
    insert into postrider.log_entry
        (job_id, at, number, attempt, bytes_so_far, dropped, level, data)
      values (1, now(), 1, 1, 9, 0, 'error', '"<b>full</b>"'), (1, now(), 2, 2, 9, 3, null, null);
    select postrider.set_schedule('report', 'user:7', '@yearly');
    insert into postrider.source values ('shop', '', '{"preset": "shopify"}', '', '');
    insert into postrider.source_outcome values ('shop', 'unsigned', 2, now(), now(), 'no `<b>`');
    insert into postrider.job_group (tenant, name) values ('', 'nightly');
    insert into postrider.group_member values (1, 1, 'discarded', false), (1, 4, null, false);
    insert into postrider.periodic (name, kind, cron, time_zone, arguments, catch_up,
      catch_up_max,
      version, declared_at, next_due_at)
      values ('nightly', 'report', '0 0 * * *', 'UTC', '{}', 'once', 100, 1, now(),
        now() + interval '1 day');"#;

/// The pages that a reader may come to, on the instance that is filled as above.
pub(crate) const PAGES: [&str; 30] = [
    "/",
    "/?span=week",
    "/events",
    "/events?state=poisoned",
    "/events/1",
    "/events/3",
    "/jobs",
    "/jobs?state=discarded&subscription=mail",
    "/jobs/1",
    "/jobs/1/retry?step=report",
    "/jobs/all?action=retry&state=discarded",
    "/groups",
    "/groups/1",
    "/periodic",
    "/queues",
    "/workers",
    "/subscriptions",
    "/subscriptions/mail",
    "/sources",
    "/sources/shop",
    "/declare/source",
    "/keys",
    "/retention?glob=order.**&retention=90d",
    "/alerts",
    "/audit",
    "/sign-in",
    "/jobs/1/log",
    "/schedules",
    "/timers",
    "/timeline?subject=order:1",
];

/// A page, a button on it, a part of what is said then, and a question whose answer is one if it
/// happened.
const BUTTONS: &[(&str, &str, &str, &str)] = &[
    (
        "/jobs/1",
        "Retry",
        "pending again",
        "select count(*) from postrider.job where id = 1 and state = 'pending'",
    ),
    (
        "/jobs/1/retry?step=mail",
        "Retry",
        "will run again",
        "select count(*) from postrider.job_step",
    ),
    (
        "/jobs/4",
        "Run now",
        "due now",
        "select count(*) from postrider.job where id = 4 and due_at <= now()",
    ),
    (
        "/jobs/5",
        "Cancel",
        "will not run",
        "select count(*) from postrider.job_history where id = 5 and state = 'cancelled'",
    ),
    (
        "/events/3",
        "Requeue",
        "requeued",
        "select 1 - count(*) from postrider.fanout_failure
         where seq = 3 and poisoned_at is not null",
    ),
    (
        "/events/4",
        "Skip",
        "skipped",
        "select count(*) from postrider.fanout where seq = 4 and skipped",
    ),
    (
        "/periodic",
        "Run now nightly",
        "enqueued",
        "select count(*) from postrider.job where event_seq is null",
    ),
    (
        "/periodic",
        "Pause nightly",
        "Paused",
        "select count(*) from postrider.periodic where paused_at is not null",
    ),
    (
        "/periodic",
        "Resume nightly",
        "Resumed",
        "select count(*) from postrider.periodic where paused_at is null",
    ),
    (
        "/subscriptions/mail",
        "Pause",
        "Paused",
        "select count(*) from postrider.subscription
         where name = 'mail' and paused_at is not null",
    ),
    (
        "/subscriptions/mail",
        "Resume",
        "Resumed",
        "select count(*) from postrider.subscription where name = 'mail' and paused_at is null",
    ),
];

/// A list, what is done to all of it, to how many jobs and what is said then, and a question whose
/// answer is zero if it happened.
const ALL: &[(&str, &str, &str, &str, &str)] = &[
    (
        "/jobs?state=discarded",
        "Retry",
        "2 jobs",
        "2 jobs were retried",
        "select count(*) from postrider.job_history where state = 'discarded'",
    ),
    (
        "/jobs?state=pending&subscription=mail",
        "Cancel",
        "4 jobs",
        "4 jobs were cancelled, or asked to stop",
        "select count(*) from postrider.job where event_seq is not null",
    ),
    (
        "/jobs?state=cancelled",
        "Delete",
        "5 jobs",
        "5 jobs were deleted",
        "select count(*) from postrider.job_history where state = 'cancelled'",
    ),
];

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn every_button_does_what_it_says() {
    let served = Served::start().await;
    served.program.client.batch_execute(FILL).await.unwrap();
    let browser = Browser::start(&served.url).await;
    for (path, button, says, happened) in BUTTONS {
        browser.open(path).await;
        browser.press(button).await;
        let said = browser.text(".said").await;
        assert!(said.contains(says), "{path}, {button}: {said}");
        assert_eq!(served.program.count(happened).await, 1, "{path}, {button}");
    }
    // All that match, with the count first.
    for (list, action, jobs, done, left) in ALL {
        browser.open(list).await;
        browser.follow(&format!("{action} all…")).await;
        let asked = format!("{action} {jobs}");
        assert_eq!(browser.text("h1").await, asked);
        browser.press(&asked).await;
        assert_eq!(browser.text("h1").await, *done);
        assert_eq!(served.program.count(left).await, 0, "{asked}");
    }
    browser.open("/alerts").await;
    browser.fill("owed_max", "7").await;
    browser.press("Save thresholds").await;
    assert!(browser.text(".said").await.contains("thresholds were saved"));
    let set = "select count(*) from postrider.setting where alert_owed_max = 7";
    assert_eq!(served.program.count(set).await, 1);
    let noted = "select count(*) from postrider.audit where via = 'panel' and actor = 'local'";
    assert!(served.program.count(noted).await >= 10, "every change is in the audit log");
    browser.close().await;
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn people_sign_in_with_a_token_and_out_again() {
    let served = Served::start().await;
    let browser = Browser::start(&served.url).await;
    let token = served.token("alice", "viewer").await;
    let sessions = "select count(*) from postrider.web_session";
    browser.open("/jobs").await;
    assert_eq!(browser.text("h1").await, "Sign in");
    browser.fill("token", &token).await;
    browser.press("Sign in").await;
    assert_eq!(browser.text("h1").await, "Jobs", "the page that was asked for");
    assert!(browser.text(".who").await.contains("Signed in as alice"));
    assert_eq!(served.program.count(sessions).await, 1);
    browser.press("Sign out").await;
    assert_eq!(browser.text("h1").await, "Sign in");
    assert_eq!(served.program.count(sessions).await, 0);
    browser.open("/jobs").await;
    assert_eq!(browser.text("h1").await, "Sign in");
    browser.close().await;
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn a_page_follows_what_happens_and_can_be_used_with_the_keyboard_alone() {
    let served = Served::start().await;
    served.program.client.batch_execute(FILL).await.unwrap();
    let browser = Browser::start(&served.url).await;
    browser.open("/events").await;
    served.program.ok(&["record", "order.placed", "order:live"]).await;
    wait_until("the new event is on the page", PATIENCE, async || {
        let text = browser.text("#events").await;
        text.contains("order:live").then_some(()).ok_or(text)
    })
    .await;
    for (status, button) in [("Paused", "Resume updates"), ("Live", "Pause updates")] {
        browser.run("document.querySelector('#live button').click()").await;
        assert_eq!(browser.text("#live .state").await, status);
        assert_eq!(browser.text("#live button").await, button);
    }
    browser.open("/periodic").await;
    // The first stop leads past the places to the content.
    assert_eq!(browser.tab().await, "Skip to content");
    browser.enter().await;
    let mut stops = Vec::new();
    while stops.last().is_none_or(|stop| stop != "Run now nightly") {
        stops.push(browser.tab().await);
        assert!(stops.len() < 10, "{stops:?}");
    }
    browser.enter().await;
    assert!(browser.text(".said").await.contains("enqueued"));
    browser.close().await;
}

/// Checks accessibility and width on a desktop, a tablet and a phone. A page is loaded once.
async fn check_pages(paths: impl Iterator<Item = &'static str>) {
    let served = Served::start().await;
    let browser = Browser::start(&served.url).await;
    served.program.client.batch_execute(FILL).await.unwrap();
    let mut found = Vec::new();
    for path in paths {
        browser.open(path).await;
        for (width, height) in [(1440, 900), (820, 1180), (390, 844)] {
            browser.resize(width, height).await;
            found.extend(browser.barriers_in_view(&format!("{path} at {width}")).await);
            assert_eq!(browser.run("return innerWidth").await, width);
            let needed = browser.run("return document.documentElement.scrollWidth").await;
            if needed.as_u64() > Some(width.into()) {
                found.push(format!("{path} needs {needed} pixels of {width}"));
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
    browser.close().await;
}

fn is_about_events_or_jobs(path: &&str) -> bool {
    path.starts_with("/events") || path.starts_with("/jobs")
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn pages_of_events_and_jobs_are_accessible_and_fit_every_screen() {
    check_pages(PAGES.into_iter().filter(is_about_events_or_jobs)).await;
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn all_other_pages_are_accessible_and_fit_every_screen() {
    check_pages(PAGES.into_iter().filter(|path| !is_about_events_or_jobs(path))).await;
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn empty_pages_are_accessible_and_payloads_are_escaped() {
    let served = Served::start().await;
    let browser = Browser::start(&served.url).await;
    let mut found = Vec::new();
    for path in ["/", "/events", "/jobs", "/periodic", "/subscriptions", "/keys"] {
        found.extend(browser.barriers(path).await);
    }
    assert!(found.is_empty(), "{found:#?}");
    served.program.client.batch_execute(FILL).await.unwrap();
    browser.open("/events/1").await;
    let scripts = browser.run("return document.querySelectorAll('main script').length").await;
    assert_eq!(scripts, 0, "a payload became markup");
    browser.close().await;
}

#[tokio::test]
async fn a_viewer_sees_no_buttons() {
    let served = Served::start().await;
    served.program.client.batch_execute(FILL).await.unwrap();
    let token = served.token("viewer", "viewer").await;
    let list = served.get("/jobs?state=discarded", &token).await.text().await.unwrap();
    assert!(list.contains("mailbox &lt;full&gt;") && !list.contains("/jobs/all"), "{list}");
    let job = served.get("/jobs/1", &token).await.text().await.unwrap();
    assert!(job.contains("discarded") && !job.contains("/jobs/1/retry"), "{job}");
}

#[tokio::test]
async fn a_job_that_no_worker_would_run_has_no_run_button() {
    let served = Served::start().await;
    served.program.client.batch_execute(FILL).await.unwrap();
    let buttons = async || {
        let job = served.get("/jobs/1", "").await.text().await.unwrap();
        let periodic = served.get("/periodic", "").await.text().await.unwrap();
        assert!(periodic.contains("/periodic/nightly/pause"), "{periodic}");
        (job.contains("/jobs/1/retry"), periodic.contains("/periodic/nightly/run"))
    };
    assert_eq!(buttons().await, (true, true));
    for name in ["mail", "report"] {
        served.program.ok(&["subscriptions", "delete", name]).await;
    }
    assert_eq!(buttons().await, (false, false));
}

#[tokio::test]
async fn every_page_refuses_an_unknown_filter() {
    let served = Served::start().await;
    let more = ["/endpoints", "/endpoints/1", "/endpoints/1/again", "/events/1/endpoints"];
    for path in PAGES.into_iter().chain(more).filter(|path| *path != "/sign-in") {
        let separator = if path.contains('?') { '&' } else { '?' };
        let response = served.get(&format!("{path}{separator}colour=k"), "").await;
        assert_eq!(response.status(), 400, "{path}");
        assert!(response.text().await.unwrap().contains("no filter `colour`"), "{path}");
    }
}
