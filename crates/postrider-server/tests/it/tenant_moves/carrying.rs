//! What a move carries beyond the history of the twins, and how much one transaction does.

use postrider_testkit::by_tier;

use super::{JOBS, MOVE, Pair, RECORD, sql};

#[tokio::test(flavor = "multi_thread")]
async fn old_unique_keys_limits_finished_groups_and_inbox_rows_move_with_their_tenant() {
    let pair = Pair::new().await;
    sql(&pair.new, "update postrider.subscription set name = 'other'").await;
    pair.ok("jobs declare later --in new").await;
    let enqueue = |user: u8| {
        format!(
            r#"select result from postrider.enqueue('later', '{{"a": 1, "b": 2, "user": {user}}}',
                 tenant => 'acme', unique_by => '{{user,a}}', unique_for => '30 days',
                 unique_states => '{{pending,completed}}')"#
        )
    };
    let first_time = "select postrider.first_time('ledger', id) from postrider.event";
    // The first key is as version 0.1 stored it. The second has outlived its job.
    let history = format!(
        "{}; update postrider.unique_key set portable_hash = null, tenant_hash = null;
         {}; delete from postrider.job where id = 2;
         {RECORD}; {first_time}; select postrider.limit_backlog('tenant', 'acme', 50);
         insert into postrider.former_endpoint (tenant, hash) values ('acme', 'a'), ('other', 'b')",
        enqueue(1),
        enqueue(2)
    );
    sql(&pair.main, &history).await;
    let close = "select postrider.close_group('g', 'a.b', 'acme')";
    sql(&pair.main, &format!("{close}; update postrider.job_group set finished_at = now()")).await;
    pair.ok(MOVE).await;
    sql(&pair.new, close).await;
    pair.move_with("--switched").await.code(0);

    let client = &pair.new.client;
    for (user, expected) in [(1, "exists"), (2, "exists"), (3, "inserted")] {
        let row = client.query_one(&enqueue(user), &[]).await.unwrap();
        assert_eq!(row.get::<_, &str>(0), expected, "user {user}");
    }
    assert!(!client.query_one(first_time, &[]).await.unwrap().get::<_, bool>(0));
    assert_eq!(pair.new.count("select backlog_max::bigint from postrider.backlog_limit").await, 50);
    assert_eq!(pair.new.count("select count(finished_at) from postrider.job_group").await, 1);
    let former = "select count(*) from postrider.former_endpoint where hash = 'a'";
    assert_eq!((pair.main.count(former).await, pair.new.count(former).await), (0, 1));
    assert_eq!(pair.main.count("select count(*) from postrider.former_endpoint").await, 1);
    let left =
        "select count(*) from postrider.unique_key full join postrider.backlog_limit on false";
    assert_eq!(pair.main.count(left).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_transaction_of_a_move_or_its_cancellation_grows_with_the_tenant() {
    let pair = Pair::new().await;
    let (rows, per_transaction) = by_tier((100, 20), (20_000, 2000));
    for program in [&pair.main, &pair.new] {
        let name = program.db.name();
        sql(program, &format!("alter database {name} set postrider.move_rows = {per_transaction}"))
            .await;
    }
    let work = format!(
        "select postrider.record('a.b', 's', tenant => 'acme'),
           postrider.enqueue('later', tenant => 'acme') from generate_series(1, {rows})"
    );
    sql(&pair.main, &work).await;
    let largest_write = |table: &str| {
        format!(
            "select max(count) from (select count(*) from postrider.{table} group by xmin::text) t"
        )
    };

    pair.ok(MOVE).await;
    for table in ["job", "fanout_failure"] {
        assert_eq!(pair.main.count(&largest_write(table)).await, per_transaction, "held {table}");
    }
    pair.move_with("--cancel").await.code(0);
    for table in ["job", "owed"] {
        assert_eq!(pair.main.count(&largest_write(table)).await, per_transaction, "freed {table}");
    }
    pair.move_with("--run true").await.code(0);
    assert_eq!(pair.main.count(&largest_write("job_history")).await, per_transaction);
    for table in ["job", "owed"] {
        assert_eq!(pair.new.count(&largest_write(table)).await, per_transaction, "moved {table}");
    }
    assert_eq!(pair.new.count(JOBS).await, rows);
}

#[tokio::test(flavor = "multi_thread")]
async fn schedules_logs_and_deadlines_move_and_a_tick_during_the_move_gets_one_job() {
    let pair = Pair::new().await;
    let set = |key: &str, arguments: u8| {
        format!(
            "select postrider.set_schedule('later', '{key}', '@daily', '{arguments}',
               tenant => 'acme')"
        )
    };
    let fire = "select postrider.fire_schedules(jsonb_agg(jsonb_build_object('id', id,
          'revision', revision, 'ticks', array[now()], 'next', now() + interval '1 day')), now())
        from postrider.schedule";
    let history = format!(
        "{}; {fire}; {}; {}; select postrider.set_schedule('later', 'other', '@daily');
         update postrider.job
         set state = 'running', attempt = 1, started_at = now(), lease_token = 7;
         select postrider.append_log(1, 7, 1, '{{info,null}}', array['\"a\"', 'null'], '{{0,0}}');
         update postrider.job set state = 'pending', attempt = 0, started_at = null,
           lease_token = null, start_by = '2100-01-01Z'",
        set("kept", 1),
        set("changed", 1),
        set("deleted", 1),
    );
    sql(&pair.main, &history).await;

    pair.ok(MOVE).await;
    sql(&pair.main, &format!("{fire} where tenant = 'acme'")).await;
    sql(&pair.main, "select postrider.expire_jobs('2101-01-01Z', 10)").await;
    sql(&pair.new, &set("changed", 2)).await;
    sql(&pair.new, "select postrider.delete_schedule('later', 'deleted', 'acme')").await;
    pair.move_with("--switched").await.code(0);

    let text = async |program: &crate::program::Program, query: &str| {
        program.client.query_one(query, &[]).await.unwrap().get::<_, String>(0)
    };
    let listed = "select string_agg(concat_ws(' ', key, arguments, last_job_id), ', ' order by key)
        from postrider.list_schedules('acme')";
    assert_eq!(text(&pair.new, listed).await, "changed 2, kept 1 1");
    let log =
        "select string_agg(value::text, ' ' order by number) from postrider.job_log(1, 0, 'acme')";
    assert_eq!(text(&pair.new, log).await, "\"a\" null");
    assert_eq!(pair.new.count(&format!("{JOBS} where start_by = '2100-01-01Z'")).await, 1);
    assert_eq!(pair.new.count(JOBS).await, 1);

    let left = "select string_agg(key, '') || (select count(*) from postrider.log_entry)
        from postrider.schedule";
    assert_eq!(text(&pair.main, left).await, "other0");
    sql(&pair.new, fire).await;
    assert_eq!(pair.new.count(JOBS).await, 3);
    assert_eq!(pair.new.count("select count(*) from postrider.schedule").await, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_schedule_cannot_be_set_after_the_switch_even_under_an_older_snapshot() {
    let pair = Pair::new().await;
    let writer = pair.main.db.client().await;
    writer.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();
    pair.move_with("--from main").await.code(0);
    sql(&pair.main, "select postrider.tenant_switch(to_jsonb(postrider.tenant_moving()))").await;

    let set = |tenant| {
        format!("select postrider.set_schedule('later', 'a', '@daily', tenant => '{tenant}')")
    };
    writer.batch_execute(&set("other")).await.unwrap();
    let refused = writer.batch_execute(&set("acme")).await.unwrap_err();
    assert!(format!("{refused:?}").contains("has moved to the database new"), "{refused:?}");
}

#[tokio::test]
#[ignore = "full tier: takes seconds"]
async fn the_jobs_of_a_timer_follow_changes_in_the_new_database_before_and_after_they_arrive() {
    let pair = Pair::new().await;
    let table = "create table public.t (id int primary key, at date, tenant text not null);
        select postrider.set_timer('later', 'public.t', 'at', tenant => '{tenant}')";
    let rows = "insert into public.t select generate_series(1, 5), '2090-01-01', 'acme'";
    sql(&pair.main, &format!("{table}; {rows}")).await;
    sql(&pair.new, table).await;

    pair.ok(MOVE).await;
    let copy_and_change = format!(
        "set session_replication_role = replica; {rows}; reset session_replication_role;
         update public.t set at = '2090-01-02' where id = 1; delete from public.t where id = 2"
    );
    sql(&pair.new, &copy_and_change).await;
    pair.move_with("--switched").await.code(0);
    let change =
        "update public.t set at = '2090-01-03' where id = 3; delete from public.t where id = 4";
    sql(&pair.new, change).await;

    let jobs = "select string_agg(key || to_char(due_at at time zone 'UTC', ' YYYY-MM-DD'), ', '
        order by key) from postrider.job";
    let jobs: String = pair.new.client.query_one(jobs, &[]).await.unwrap().get(0);
    assert_eq!(jobs, "t:1 2090-01-02, t:3 2090-01-03, t:5 2090-01-01");
    assert_eq!(pair.main.count(JOBS).await, 0);
}

#[tokio::test]
#[ignore = "full tier: takes seconds"]
async fn a_time_that_has_had_its_run_gets_no_other_however_its_row_is_copied() {
    let pair = Pair::new().await;
    let table = "create table public.t (id int primary key, at date, tenant text not null);
        select postrider.set_timer('later', 'public.t', 'at', '9 days', tenant => '{tenant}')";
    // Of each three rows, the first has had its run, and an operator cancels the second's.
    let rows = |first: u8| {
        format!(
            "insert into public.t values ({first}, current_date + 5, 'acme'),
               ({first} + 1, '2090-01-01', 'acme'), ({first} + 2, '2091-01-01', 'acme')"
        )
    };
    let copy = |with_triggers: u8, without: u8| {
        format!(
            "{}; set session_replication_role = replica; {}; reset session_replication_role",
            rows(with_triggers),
            rows(without)
        )
    };
    let past = "delete from postrider.job where due_at <= now();
        select postrider.cancel_job(id, 'acme') from postrider.job where due_at < '2090-01-01'";
    sql(&pair.main, &format!("{table}; {}; {past}", [10, 20, 30, 40].map(rows).join(";"))).await;
    sql(&pair.new, table).await;

    pair.ok(MOVE).await;
    sql(&pair.new, &copy(10, 20)).await;
    pair.move_with("--switched").await.code(0);
    sql(&pair.new, &copy(30, 40)).await;
    pair.new.ok(&["rewatch", "t"]).await;

    let jobs = "select string_agg(key, ' ' order by key) from postrider.job";
    let jobs: String = pair.new.client.query_one(jobs, &[]).await.unwrap().get(0);
    assert_eq!(jobs, "t:12 t:22 t:32 t:42");
}
