//! A count is exact or marked as a lower bound, and is the same wherever it is shown.

use serde_json::json;

use crate::http::{Served, read_json};

async fn add_jobs(served: &Served, kinds: &str, jobs: i32) {
    let insert = "insert into postrider.job
          (due_at, created_at, subscription_id, origin, priority, tenant, arguments)
        select now(), now(), s.id, 'enqueue', 1 + n / 4 % 4, '', '{}'
        from postrider.subscription s, generate_series(1, $2) n where s.name like $1";
    served.program.client.execute(insert, &[&kinds, &jobs]).await.unwrap();
}

async fn text(served: &Served, path: &str) -> String {
    served.get(path, "").await.text().await.unwrap()
}

fn shows(page: &str, count: &str) -> bool {
    page.split(['<', '>']).any(|text| text.trim() == count)
}

/// Asserts the number of waiting jobs of `a` in the lists of all subscriptions.
async fn assert_listed(served: &Served, shown: &str) {
    let printed = shown.replace(',', "");
    let page = text(served, "/subscriptions").await;
    assert!(shows(&page, shown), "no {shown}: {page}");
    served.program.ok(&["subscriptions", "list"]).await.says(&format!(" {printed} "));
    let metrics = text(served, "/metrics").await;
    let capped = if shown.ends_with('+') { "1" } else { "0" };
    for (name, value) in [("waiting", printed.trim_end_matches('+')), ("waiting_capped", capped)] {
        let line = format!("postrider_jobs_{name}{{subscription=\"a\"}} {value}.0\n");
        assert!(metrics.contains(&line), "no {line}: {metrics}");
    }
}

async fn assert_everywhere(served: &Served, shown: &str) {
    assert_listed(served, shown).await;
    for path in ["/", "/subscriptions/a", "/jobs", "/jobs?subscription=a", "/queues"] {
        let page = text(served, path).await;
        assert!(shows(&page, shown), "no {shown} in {path}: {page}");
    }
    let printed = shown.replace(',', "");
    for command in ["subscriptions show a", "jobs kinds", "jobs counts", "queues list"] {
        let out = served.program.ok(&Vec::from_iter(command.split(' '))).await.out;
        assert!(out.split_whitespace().any(|word| word == printed), "{command}: {out}");
    }
    let at_least: i64 = printed.trim_end_matches('+').parse().unwrap();
    let count = json!({ "at_least": at_least, "exact": !shown.ends_with('+') });
    for (path, pointer) in [
        ("/v1/subscriptions", "/items/0/lag/waiting"),
        ("/v1/subscriptions/a", "/lag/waiting"),
        ("/v1/jobs/counts", "/0/jobs"),
        ("/v1/queues", "/queues/0/waiting"),
    ] {
        let (_, body) = read_json(served.get(path, "").await).await;
        assert_eq!(body.pointer(pointer), Some(&count), "{path}: {body}");
    }
}

#[tokio::test]
async fn panel_commands_api_and_metric_agree_on_the_waiting_jobs_despite_stale_statistics() {
    let served = Served::start().await;
    let declare = "jobs declare a --queue a --sink pull --timeout-ms 3600000";
    served.program.ok(&Vec::from_iter(declare.split(' '))).await;
    add_jobs(&served, "a", 3).await;
    let idle_kinds = "set search_path = postrider;
        insert into subscription
          (name, source, globs, declared_globs, backoff, created_routing_version)
        select 'b' || n, source, globs, globs, backoff, 1
        from subscription, generate_series(10, 69) n where name = 'a';
        alter table job set (autovacuum_enabled = false); analyze job";
    served.program.client.batch_execute(idle_kinds).await.unwrap();
    // Running jobs are in the index that is counted, but do not wait.
    let pull = json!({ "jobs_max": 3, "lease_ms": 3_600_000 });
    let (_, pulled) = read_json(served.post("/v1/kinds/a/pull", "", &pull).await).await;
    assert_eq!(pulled.as_array().map(Vec::len), Some(3), "{pulled}");
    for (jobs, shown) in [(1_502, "1,502"), (8_498, "10,000"), (1, "10,000+")] {
        add_jobs(&served, "a", jobs).await;
        assert_everywhere(&served, shown).await;
    }
    add_jobs(&served, "b1_", 2_001).await;
    assert_listed(&served, "2,000+").await;
}
