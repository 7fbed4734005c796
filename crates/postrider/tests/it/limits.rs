//! Limits are checked before the expensive work. Checked afterwards, most of these cases would take
//! minutes or hit PostgreSQL's own error for text over a gigabyte.

use postrider::{
    Delivery, Error, ErrorKind, NewEvent, NewJob, Outcome, Subscription, TransactionError,
};
use serde_json::value::RawValue;

use crate::fixture::{Fixture, event_type};
use crate::support::Seen;

/// A list of a number, 10,000 times: over a gigabyte as text, each with all its digits.
fn many(number: &str) -> String {
    format!("[{number}{}]", format!(",{number}").repeat(9_999))
}

fn subscription(name: &str, glob: &str) -> Subscription {
    Subscription::new(name, [glob]).unwrap()
}

fn json(text: impl Into<String>) -> Box<RawValue> {
    RawValue::from_string(text.into()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn numbers_that_expand_hugely_as_text_are_rejected_before_expansion() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.kinds(&["k"]).await;
    let tiny =
        format!("[{}, {}]", many("0e-16383"), many("-5E-16383").repeat(8).replace("][", ","));
    for data in [many("1e131000"), tiny, r#"{"deep": [{"n": 1e131000}]}"#.to_owned()] {
        let event = NewEvent::new("a.b", "s").unwrap().raw_json(json(data.clone()));
        let both = [NewEvent::new("a.b", "s").unwrap(), event.clone()];
        let job = NewJob::new("k").unwrap().arguments(&json(data.clone())).unwrap();
        let one = fixture.recorder.record(&mut fixture.client, &event).await.unwrap_err();
        let batch = fixture.recorder.record_many(&mut fixture.client, &both).await.unwrap_err();
        let job = fixture.recorder.enqueue(&mut fixture.client, &job).await.unwrap_err();
        for (error, field) in [(one, "data"), (batch, "data"), (job, "arguments")] {
            assert_eq!(
                (error.kind(), error.field()),
                (ErrorKind::TooLarge, Some(field)),
                "{error:?}"
            );
        }
    }
    let headers = "select postrider.record('a.b', 's',
                     headers => jsonb_build_object('x', $1::text::jsonb))";
    let error = fixture.client.query(headers, &[&many("1e131000")]).await.unwrap_err();
    assert_eq!(error.code().unwrap().code(), "PR002");
    assert_eq!(fixture.count("select count(*) from postrider.event").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn many_numbers_with_moderate_exponents_are_rejected_before_expansion() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let record = "select postrider.record('a.b', 's',
        (select jsonb_agg($1::text::jsonb) from generate_series(1, 10000)))";
    // These are the digits alone. The size of the printed text would include its commas.
    for (number, bytes) in [("1e1023", 10_240_000), ("1e299", 3_000_000), ("1e-299", 3_000_000)] {
        let error = fixture.client.query(record, &[&number]).await.unwrap_err();
        let message = error.as_db_error().unwrap().message();
        assert!(message.starts_with(&format!("data: is {bytes} bytes long")), "{message}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn written_out_numbers_and_machine_floats_keep_every_digit() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let doubles = "[1.7976931348623157e308,-5e-324,0e-20]";
    let documents = [
        "123456789012345678901234567890123".to_owned(),
        format!("[{}]", "7".repeat(20_000)),
        format!("[0.{}1]", "0".repeat(500)),
        format!("[{doubles}{}]", format!(",{doubles}").repeat(300)),
        "1e1000".to_owned(),
    ];
    for data in &documents {
        let event = NewEvent::new("a.b", "s").unwrap().raw_json(json(data.clone()));
        fixture.recorder.record(&mut fixture.client, &event).await.unwrap();
        let kept = "select ($1::text::jsonb::text = data::text)::text from postrider.event
                    order by seq desc limit 1";
        let row = fixture.client.query_one(kept, &[data]).await.unwrap();
        assert_eq!(row.get::<_, String>(0), "true", "{data:.60}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_value_from_a_table_is_judged_by_what_it_is_and_not_by_how_well_it_is_compressed() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture
        .sql(
            "create table mine (name text, data jsonb);
             insert into mine select 'plain', jsonb_agg('the same words again and again'::text)
               from generate_series(1, 5000);
             insert into mine select 'odd', jsonb_agg('1e131000'::jsonb)
               from generate_series(1, 10000)",
        )
        .await;
    let record = |name: &str| {
        format!("select postrider.record('a.b', 's', data) from mine where name = '{name}'")
    };
    fixture.sql(&record("plain")).await;
    let error = fixture.client.batch_execute(&record("odd")).await.unwrap_err();
    assert_eq!(error.code().unwrap().code(), "PR003");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_watched_write_succeeds_whatever_its_numbers_and_their_event_leaves_them_out() {
    let fixture = Fixture::new().await;
    fixture.declare(&["row.changed"]).await;
    fixture
        .sql(
            "create table public.things (id integer primary key, data jsonb);
             select postrider.watch('public.things', 'row.changed', 'thing:{id}', include => 'new');
             insert into public.things select 1, jsonb_agg('1e131000'::jsonb)
               from generate_series(1, 10000);
             insert into public.things values (2, '{\"n\": 1e5000}'), (3, '{\"n\": 1e300}')",
        )
        .await;
    let told = "select (data ? 'values_left_out')::text from postrider.event order by seq";
    assert_eq!(fixture.texts(told).await, ["true", "true", "false"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_output_that_grows_is_replaced_by_a_note() {
    let mut fixture = Fixture::new().await;
    let handler = async |_: Delivery| Outcome::Done(Some(json(many("1e131000"))));
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .subscribe(subscription("s", "a.b"), handler)
        .start()
        .await
        .unwrap();
    fixture.record("a.b", "x").await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    let kept = "select (output ? 'output_not_stored')::text from postrider.job_history";
    assert_eq!(fixture.texts(kept).await, ["true"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn json_that_is_nested_too_deep_is_the_callers_fault() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let deep = json(format!("{}{}", "[".repeat(100_000), "]".repeat(100_000)));
    let event = NewEvent::new("a.b", "s").unwrap().raw_json(deep);
    let error = fixture.recorder.record(&mut fixture.client, &event).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Invalid, "{error:?}");
    assert!(error.to_string().contains("nested too deep"), "{error}");
    assert_eq!(error.hint(), None, "a setting of the server is not the caller's");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stored_filter_that_would_take_hours_holds_up_nobody() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let mut builder = fixture.engine().declare(event_type("a.deep")).declare(event_type("a.wide"));
    for (name, glob) in [("levels", "a.deep"), ("lists", "a.wide"), ("other", "a.*")] {
        builder = builder.subscribe(subscription(name, glob), seen.handler());
    }
    let engine = builder.start().await.unwrap();
    // As an earlier release took them.
    fixture
        .sql(
            "update postrider.subscription set filter = case name
               when 'levels' then '$.data.**.**.** == 1'::jsonpath
               when 'lists' then '$.data.a == $.data.b' end",
        )
        .await;
    fixture
        .sql(
            "select postrider.record('a.deep', '1', '[[1]]');
             select postrider.record('a.wide', '2', '{\"a\": 1, \"b\": [2, 1]}');
             select postrider.record('a.deep', '3',
               (repeat('[', 5000) || repeat(']', 5000))::jsonb);
             select postrider.record('a.wide', '4', jsonb_build_object(
               'a', (select jsonb_agg(1) from generate_series(1, 60000)),
               'b', (select jsonb_agg(2) from generate_series(1, 20000))))",
        )
        .await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.subjects("other"), ["1", "2", "3", "4"]);
    assert_eq!(seen.subjects("levels"), ["1"]);
    assert_eq!(seen.subjects("lists"), ["2"]);
    let discarded = "select e.subject || ' ' || s.name from postrider.job_history j
      join postrider.event e on e.seq = j.event_seq
      join postrider.subscription s on s.id = j.subscription_id
      where j.last_error like 'filter: it would take too long%' order by 1";
    assert_eq!(fixture.texts(discarded).await, ["3 levels", "4 lists"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_filter_may_recurse_only_once_and_an_existing_one_may_stay() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    fixture.declare(&["a.b"]).await;
    let twice = "$.data.** ? (exists(@.** ? (@.n == 1)))";
    let beside = "exists($.data.** ? (@.n == 1)) && exists($.data.** ? (@.m == 1))";
    for odd in ["$.data.**.** == 1", twice] {
        let new = subscription("odd", "a.b").filter(odd);
        let error = admin.create_subscription(&new).await.unwrap_err();
        assert_eq!((error.kind(), error.field()), (ErrorKind::Invalid, Some("filter")));
        assert!(error.to_string().contains("recursive wildcards"), "{error}");
    }
    admin.create_subscription(&subscription("fine", "a.b").filter(beside)).await.unwrap();
    let set = format!("update postrider.subscription set filter = '{twice}'");
    fixture.sql(&set).await;
    let again = subscription("fine", "a.b").filter(twice);
    admin.declare_subscriptions(std::slice::from_ref(&again)).await.unwrap();
    let other = again.filter("$.data.**.** == 1");
    admin.declare_subscriptions(&[other]).await.unwrap_err();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_filter_regex_with_lookaround_or_backreferences_is_rejected() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    fixture.declare(&["a.b"]).await;
    let around = r#"$.data.n like_regex "(?=a*b)a""#;
    for odd in [around, r#"$.data.n like_regex "^(a*)\\1$""#] {
        let error = admin.create_subscription(&subscription("odd", "a.b").filter(odd)).await;
        let error = error.unwrap_err();
        assert_eq!((error.kind(), error.field()), (ErrorKind::Invalid, Some("filter")));
        assert!(error.to_string().contains("like_regex"), "{error}");
    }
    // A digit of the text, and a backslash before one.
    let fine = r#"$.data.n like_regex "^a\\d|b\\\\1""#;
    admin.create_subscription(&subscription("fine", "a.b").filter(fine)).await.unwrap();
    // As an earlier release took it.
    fixture.sql(&format!("update postrider.subscription set filter = '{around}'")).await;
    let engine = fixture.engine().start().await.unwrap();
    fixture
        .sql("select postrider.record('a.b', 'x', jsonb_build_object('n', repeat('a', 100000)))")
        .await;
    let refused = "select count(*) from postrider.job_history where state = 'discarded'
        and last_error like 'filter: its `like_regex` would take too long%'";
    fixture.wait_count(refused, 1).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_type_that_is_declared_while_its_first_event_is_recorded_refuses_nothing() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    // What `record` calls when it found no type, which is there by now.
    fixture.sql("select postrider.check_unfit('a.b', '{}', null)").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn suggestions_among_ten_thousand_types_compare_only_a_few_candidates() {
    let fixture = Fixture::new().await;
    let many = "insert into postrider.event_type (type)
      select format('shop%s.order.placed', n) from generate_series(1, 10000) n";
    fixture.sql(many).await;
    for (wrong, right) in [
        ("shop77.order.palced", "shop77.order.placed"),
        ("Shop77.order.placed", "order.placed"),
        ("shop77.order.placde", "shop77.order.placed"),
    ] {
        let sql = format!("select postrider.record('{wrong}', 's')");
        let error = fixture.client.batch_execute(&sql).await.unwrap_err();
        let error = Error::from(TransactionError::from(error));
        assert!(error.hint().is_some_and(|hint| hint.contains(right)), "{wrong}: {error:?}");
    }
}
