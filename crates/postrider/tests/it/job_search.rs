//! Jobs are searched, counted, grouped by error, and changed by id.

use postrider::admin::{Admin, BulkAction, JobFilter, JobSearch};

use crate::fixture::Fixture;

/// Jobs 1 to 6 of `mail` are discarded, 7 is retryable, and 8 is a due delivery to `report`.
const JOBS: &str = r#"
    set search_path = postrider;
    insert into job_history (id, finished_at, created_at, subscription_id, attempt,
        extra_attempts, state, origin, priority, tenant, key, arguments, last_error)
      select n, now(), now(), 1, 1, 0, 'discarded', 'enqueue', 2, '', 'order:' || n,
        jsonb_build_object('order', n, 'to', 'Eve' || n), error
      from unnest(array['user 17 has no mailbox "a"', 'user 204 has no mailbox "b c"',
        E'user 9f3 has no mailbox "d"\ntrace', 'returned 500', 'returned 500', 'returned 404'
      ]) with ordinality e(error, n);
    insert into job (id, due_at, created_at, subscription_id, origin, priority, tenant, attempt,
        arguments, last_error)
      values (7, now() + '1 h', now(), 1, 'enqueue', 2, '', 1, '{"order": 1}', '100% Full');
    insert into event (seq, occurred_at, id, tenant, type, subject, key, data)
      values (1, now(), gen_random_uuid(), '', 'a.b', 'order:2', 'k', '{}');
    insert into job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id, origin,
        priority, tenant)
      values (8, 1, now(), now(), now(), 2, 'fanout', 2, '')"#;

async fn filled() -> (Fixture, Admin) {
    let fixture = Fixture::new().await;
    fixture.kinds(&["mail", "report"]).await;
    fixture.sql(JOBS).await;
    let admin = fixture.admin().await;
    (fixture, admin)
}

/// The counts that are not exactly zero.
async fn counts(admin: &Admin, subscription: Option<&str>) -> Vec<String> {
    let all = admin.job_counts(subscription, None).await.unwrap();
    let texts = all.iter().map(|count| format!("{} {}", count.jobs, count.state));
    texts.filter(|text| !text.starts_with("0 ")).collect()
}

#[tokio::test]
async fn jobs_are_found_by_subject_arguments_or_error_across_bounded_pages() {
    let (_fixture, admin) = filled().await;
    let any = JobSearch::default;
    let text = |text: &str| Some(text.to_owned());
    for (search, expected) in [
        (any().subject(text("order:2")), vec![8, 2]),
        (any().subject(text("order")), vec![]),
        (any().arguments(text(r#"{"order":1}"#)), vec![7, 1]),
        (any().arguments(text("eve3")), vec![3]),
        (any().error(text("% full")), vec![7]),
        (any().error(text("mailbox")).arguments(text("2")), vec![2]),
    ] {
        let mut filter = JobFilter { look_max: Some(2), ..JobFilter::default() };
        let mut found = Vec::new();
        let mut pages = 0;
        while pages == 0 || filter.before.is_some() {
            let page = admin.search_jobs(&filter, &search).await.unwrap();
            found.extend(page.items.iter().map(|job| job.id));
            filter.before = page.next;
            pages += 1;
        }
        assert_eq!(found, expected, "{search:?}");
        assert!(pages > 1, "{search:?} was not bounded");
    }
}

#[tokio::test]
async fn errors_are_grouped_despite_their_values_but_not_their_status_codes() {
    let (_fixture, admin) = filled().await;
    let groups = admin.job_errors(&JobFilter::default(), &JobSearch::default()).await.unwrap();
    let found =
        groups.items.iter().map(|one| (one.jobs, one.job_id, one.common_text.as_deref().unwrap()));
    let expected = [(3, 3, "has no mailbox"), (2, 5, "returned 500"), (1, 6, "returned 404")];
    assert_eq!(found.collect::<Vec<_>>(), expected);
    assert!(!groups.is_partial);
}

#[tokio::test]
async fn a_group_has_no_common_text_that_would_select_another_group() {
    let (fixture, admin) = filled().await;
    let errors = "update job_history set last_error = last_error || ' for the order ' || id
        where id > 3";
    fixture.sql(errors).await;
    let groups = admin.job_errors(&JobFilter::default(), &JobSearch::default()).await.unwrap();
    let texts: Vec<_> = groups.items.iter().map(|one| one.common_text.as_deref()).collect();
    assert_eq!(texts, [Some("has no mailbox"), None, Some("returned 404 for the order 6")]);
}

#[tokio::test]
async fn counts_are_exact_until_they_reach_a_limit() {
    let (fixture, admin) = filled().await;
    assert_eq!(counts(&admin, None).await, ["1 pending", "1 retryable", "6 discarded"]);
    assert_eq!(counts(&admin, Some("report")).await, ["1 pending"]);
    let many = "insert into job (id, due_at, created_at, subscription_id, origin, priority, tenant)
        select n, now() + '1 h', now(), 2, 'enqueue', 2, '' from generate_series(10, 10100) n";
    fixture.sql(many).await;
    assert_eq!(
        counts(&admin, Some("report")).await,
        ["1 pending", "2000+ scheduled", "0+ retryable"]
    );
}

#[tokio::test]
async fn an_action_by_id_changes_only_those_jobs_that_it_applies_to() {
    let (_fixture, admin) = filled().await;
    let act = async |action, ids: &[i64]| admin.change_jobs_by_id(action, ids).await;
    assert_eq!(act(BulkAction::Retry, &[2, 2, 7, 8, 99, i64::MIN]).await.unwrap().jobs, 2);
    assert_eq!(act(BulkAction::Purge, &[2, 4]).await.unwrap().jobs, 1);
    assert_eq!(act(BulkAction::Cancel, &[1, 8]).await.unwrap().jobs, 1);
    assert_eq!(act(BulkAction::Purge, &[]).await.unwrap().jobs, 0);
    assert_eq!(act(BulkAction::Purge, &[1; 201]).await.unwrap_err().field(), Some("ids"));
    assert_eq!(counts(&admin, None).await, ["2 pending", "4 discarded", "1 cancelled"]);
}
