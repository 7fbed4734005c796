//! The overview says whether everything is arriving, and shows where it is not.

use crate::browser::Browser;
use crate::http::Served;

/// Declares `shop1` to `shop20`, which subscribe to orders.
const SUBSCRIPTIONS: &str = r#"
    insert into postrider.event_type (type) values ('order.placed');
    insert into postrider.subscription (name, globs, declared_globs, backoff,
        created_routing_version)
      select 'shop' || n, '{order.*}', '{order.*}',
        '{"exponential":{"base_ms":2000,"max_ms":60000}}', 1 from generate_series(1, 20) n"#;

/// Twelve subscriptions have discarded a job, and eight have no worker.
const PROBLEMS: &str = "
    insert into postrider.job_history (id, finished_at, created_at, subscription_id, attempt,
        extra_attempts, state, origin, priority, tenant, arguments, last_error)
      select nextval('postrider.job_id_seq'), now(), now(), s.id, 2, 0, 'discarded', 'enqueue', 2,
        '', '{}', 'timed out'
      from generate_series(1, 12) n join postrider.subscription s on s.name = 'shop' || n;
    insert into postrider.job (due_at, created_at, subscription_id, origin, priority, tenant,
        arguments)
      select now() - interval '3 h', now(), s.id, 'enqueue', 2, '', '{}'
      from generate_series(13, 20) n join postrider.subscription s on s.name = 'shop' || n";

/// A job whose attempt has failed.
const RETRYABLE: &str = "
    insert into postrider.job (due_at, created_at, subscription_id, origin, priority, tenant,
        arguments, attempt, last_error)
      select now() + interval '1 h', now(), id, 'enqueue', 2, '', '{}', 1, 'timed out'
      from postrider.subscription where name = 'shop9'";

/// That attempt in the rates. Its time keeps it recent, however long the test takes.
const SAMPLE: &str = "
    insert into postrider.subscription_sample (at, subscription_id, failed)
      select date_trunc('minute', now()) + interval '1 h', id, 1
      from postrider.subscription where name = 'shop9'";

/// More scheduled jobs than are examined for retries.
const SCHEDULED: &str = "
    insert into postrider.job (due_at, created_at, subscription_id, origin, priority, tenant,
        arguments)
      select now() + interval '1 h', now(), id, 'enqueue', 2, '', '{}'
      from postrider.subscription, generate_series(0, 10000) where name = 'shop1'";

#[tokio::test]
async fn everything_is_arriving_only_while_nothing_is_paused_or_failing() {
    let served = Served::start().await;
    let says = async |answer: &str, detail: &str| {
        let page = served.get("/", "").await.text().await.unwrap();
        assert!(page.contains(&format!("<h2>{answer}</h2>")), "{answer}: {page}");
        assert!(page.replace("<wbr>", "").contains(detail), "{detail}: {page}");
    };
    let program = &served.program;
    let client = &served.program.client;
    says("Nothing to deliver yet", "Record your first event").await;
    client.batch_execute(SUBSCRIPTIONS).await.unwrap();
    says("Everything is arriving", "<b>order.placed</b>").await;
    // The last by name gets a place on the map once it is in trouble.
    program.ok(&["subscriptions", "pause", "shop9"]).await;
    says("Some work is delayed", r#"<li class="busy"><a href="/subscriptions/shop9">"#).await;
    program.ok(&["subscriptions", "resume", "shop9"]).await;
    program.ok(&["queues", "pause", "default"]).await;
    says("Some work is delayed", "queue paused").await;
    program.ok(&["queues", "resume", "default"]).await;
    says("Everything is arriving", "caught up").await;
    client.batch_execute(SCHEDULED).await.unwrap();
    says("New work is arriving", "0+\u{a0}to\u{a0}retry").await;
    client.batch_execute("delete from postrider.job").await.unwrap();
    client.batch_execute(RETRYABLE).await.unwrap();
    says("Some work is delayed", "1\u{a0}to\u{a0}retry").await;
    client.batch_execute(SAMPLE).await.unwrap();
    says("Some work is delayed", "recent failures · 1 waiting").await;
    client.batch_execute(PROBLEMS).await.unwrap();
    says("Not everything is arriving", "20 problems with 2 causes").await;
    let queues = served.get("/queues", "").await.text().await.unwrap();
    assert!(queues.contains(">late<"), "{queues}");
    client.batch_execute("update postrider.session set runs_relay = false").await.unwrap();
    says("No relay is running", "<b>No relay is running</b>").await;
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn twenty_problems_and_the_map_fit_the_first_screen() {
    let served = Served::start().await;
    let browser = Browser::start(&served.url).await;
    served.program.client.batch_execute(&format!("{SUBSCRIPTIONS}; {PROBLEMS}")).await.unwrap();
    browser.resize(1440, 900).await;
    assert_eq!(browser.barriers("/").await, [""; 0]);
    let fits = |id| format!("return {id}.getBoundingClientRect().bottom <= innerHeight");
    for id in ["needs", "map"] {
        assert_eq!(browser.run(&fits(id)).await, true, "{id}");
    }
    assert!(browser.text(".map .to .bad").await.contains("none for these jobs"));
    assert!(browser.text(".map .through > :last-child").await.contains("11 in trouble"));

    browser.resize(390, 844).await;
    assert_eq!(browser.run(&fits("needs")).await, true);
    assert!(!browser.text("#needs").await.contains("timed out"));
    browser.click("//summary[strong='Jobs were discarded']").await;
    browser.run("document.activeElement.blur(); needs.append('old'); return refresh()").await;
    let opened = browser.text("#needs").await;
    assert!(opened.contains("timed out") && opened.contains("4 of 12 shown"), "{opened}");
    browser.click("//button[.='Menu']").await;
    browser.click("//nav//a[@href='/alerts']").await;
    assert_eq!(browser.text("#standing").await.matches("timed out").count(), 12);
    browser.close().await;
}
