//! A count is exact or marked as a lower bound, and is the same wherever it is shown.

use serde_json::json;

use crate::http::{Served, read_json};
use crate::manual::page;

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
#[ignore = "long tier: takes long"]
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

#[tokio::test]
async fn the_manuals_autoscaler_counts_only_the_jobs_that_workers_can_run() {
    let served = Served::start().await;
    let run = async |command: &str| served.program.ok(&Vec::from_iter(command.split(' '))).await;
    for (kind, sink, jobs) in [("mail", "", 3), ("report", "", 20), ("audit", " --sink pull", 600)]
    {
        run(&format!("jobs declare {kind} --timeout-ms 3600000{sink}")).await;
        add_jobs(&served, kind, jobs).await;
    }

    let manual = page("docs/operating/production.md");
    let urls = manual.lines().filter(|line| line.trim().starts_with("url: "));
    let paths: Vec<_> = urls.filter_map(|line| Some(line.split_once(":8340")?.1)).collect();
    assert_eq!(paths, [paths[0]; 2]);
    let pending_and_running = async |path: &str| {
        let (_, counts) = read_json(served.get(path, "").await).await;
        ["pending", "running"].map(|state| {
            let count = counts.as_array().unwrap().iter().find(|count| count["state"] == state);
            count.unwrap()["jobs"]["at_least"].as_i64().unwrap()
        })
    };

    // Jobs can be pulled only from a pulled kind, so `report` is one for a moment.
    let set_sink = "update postrider.subscription set sink = $1 where name = 'report'";
    served.program.client.execute(set_sink, &[&"pull"]).await.unwrap();
    for kind in ["audit", "report"] {
        let pull = json!({ "jobs_max": 2, "lease_ms": 3_600_000 });
        served.post(&format!("/v1/kinds/{kind}/pull"), "", &pull).await;
    }
    served.program.client.execute(set_sink, &[&"handler"]).await.unwrap();

    assert_eq!(pending_and_running(paths[0]).await, [21, 2]);
    let printed = run("jobs counts --queue default --for-workers --json").await.json();
    assert_eq!(printed, read_json(served.get(paths[0], "").await).await.1);

    // Running jobs keep their workers during a pause.
    run("subscriptions pause report").await;
    let metrics = text(&served, "/metrics").await;
    assert!(
        metrics.contains("postrider_jobs_due_for_workers{queue=\"default\"} 3.0\n"),
        "{metrics}"
    );
    assert_eq!(pending_and_running(paths[0]).await, [3, 2]);
    run("queues pause default").await;
    assert_eq!(pending_and_running(paths[0]).await, [0, 2]);
    assert_eq!(pending_and_running("/v1/jobs/counts?queue=default").await, [619, 4]);
}

#[tokio::test]
async fn the_panel_counts_no_job_as_due_that_sleeps_or_is_scheduled() {
    let served = Served::start().await;
    served.program.ok(&["jobs", "declare", "a", "--sink", "pull"]).await;
    add_jobs(&served, "a", 777).await;
    let later = "update postrider.job set due_at = now() + interval '1 day' where id > 123";
    served.program.client.batch_execute(later).await.unwrap();

    for path in ["/", "/subscriptions", "/subscriptions/a", "/queues"] {
        let page = text(&served, path).await;
        assert!(shows(&page, "123") && !shows(&page, "777"), "{path}: {page}");
    }
}

#[tokio::test]
async fn webhooks_are_no_work_for_workers() {
    let served = Served::start().await;
    let insert = "insert into postrider.job
          (due_at, created_at, subscription_id, origin, priority, tenant, arguments)
        select now() + interval '1 day', now(), id, 'enqueue', 2, '', '{}'
        from postrider.subscription
        where name = 'webhook.delivery'";
    served.program.client.batch_execute(insert).await.unwrap();

    for (query, expected) in [("", 1), ("?for_workers=true", 0)] {
        let (_, counts) = read_json(served.get(&format!("/v1/jobs/counts{query}"), "").await).await;
        let later = counts.as_array().unwrap().iter().find(|count| count["state"] == "scheduled");
        assert_eq!(later.unwrap()["jobs"]["at_least"], expected, "{query}");
    }
}

#[tokio::test]
async fn the_counts_of_a_misspelled_name_are_zero_with_a_warning() {
    let served = Served::start().await;
    served.program.ok(&["jobs", "declare", "mail"]).await;

    let count = async |queue: &str| served.program.ok(&["jobs", "counts", "--queue", queue]).await;
    assert_eq!(count("default").await.err, "");
    count("defualt").await.complains("nothing uses the queue `defualt`");

    for query in ["queue=default", "subscription=mail", "queue=defualt", "subscription=mial"] {
        assert!(served.get(&format!("/v1/jobs/counts?{query}"), "").await.status().is_success());
    }
    assert!(served.running.wait_for("a queue that nothing uses").await.contains("defualt"));
    assert!(served.running.wait_for("an unknown subscription").await.contains("mial"));
}

/// Starts a server with the pulled kinds `k100` to `k300`.
async fn with_201_kinds() -> Served {
    let served = Served::start().await;
    served.program.ok(&["jobs", "declare", "k100", "--sink", "pull"]).await;
    let more = "insert into postrider.subscription
          (name, source, sink, globs, declared_globs, backoff, created_routing_version)
        select 'k' || n, source, sink, globs, globs, backoff, 1
        from postrider.subscription, generate_series(101, 300) n where name = 'k100'";
    served.program.client.batch_execute(more).await.unwrap();
    served
}

#[tokio::test]
async fn the_metric_counts_to_a_thousand_however_many_backlogs_there_are() {
    let served = with_201_kinds().await;
    add_jobs(&served, "k%", 101).await;
    add_jobs(&served, "k100", 899).await;
    let metrics = text(&served, "/metrics").await;
    assert!(
        metrics.contains("postrider_jobs_waiting{subscription=\"k100\"} 1000.0\n"),
        "{metrics}"
    );
}

#[tokio::test]
async fn a_kind_in_trouble_is_not_called_active_because_a_hundred_others_are_in_trouble() {
    let served = with_201_kinds().await;
    add_jobs(&served, "k%", 1).await;
    let discard = "insert into postrider.job_history (id, finished_at, created_at, subscription_id,
          attempt, extra_attempts, state, origin, priority, tenant, arguments, last_error)
        select id + 1000, now(), now(), subscription_id, 1, 0, 'discarded', origin, 2, '', '{}', 'x'
        from postrider.job;
        update postrider.job set due_at = now() + interval '1 h'";
    let delay = "update postrider.job
        set due_at = now() - interval '3 h' + subscription_id * interval '1 s'";
    for (change, state) in [(discard, "failing"), (delay, "unhandled")] {
        served.program.client.batch_execute(change).await.unwrap();
        for (command, kinds) in
            [("subscriptions show k200", 1), ("subscriptions list", 201), ("jobs kinds", 201)]
        {
            let out = served.program.ok(&Vec::from_iter(command.split(' '))).await.out;
            assert_eq!(out.matches(state).count(), kinds, "{command}: {out}");
        }
        for (path, kinds) in [("/subscriptions/k200", 1), ("/subscriptions", 201)] {
            let page = text(&served, path).await;
            assert_eq!(page.matches(&format!(">{state}<")).count(), kinds, "{path}: {page}");
        }
    }
}
