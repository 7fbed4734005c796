//! Unsupported watches are rejected at creation, with advice on the fix.

use crate::watch::orders;

/// The arguments of `watch`, the code, and a part of the message.
const REFUSED: [(&str, &str, &str); 9] = [
    ("'orders', 'order.chnged', 'order:{id}'", "PR001", "not declared"),
    ("'orders', 'order.changed', 'order:{nr}'", "PR002", "has no column \"nr\""),
    ("'orders', 'order.changed', 'order:{state}'", "PR002", "\"state\" may be null"),
    ("'orders', 'order.changed', 'order:{list}'", "PR002", "of type integer[]"),
    ("'orders', 'order.changed', 'order:{id'", "PR002", "an unmatched brace"),
    ("'orders', 'order.changed', 'order:{id}', '{nr}'", "PR002", "has no column \"nr\""),
    (
        "'orders', 'order.changed', 'o', include => 'all'",
        "PR002",
        "not one of none, new, old, both",
    ),
    ("'keyless', 'order.changed', 'order:{id}'", "PR002", "has no primary key"),
    ("'seen', 'order.changed', 'order:{id}'", "PR002", "is a view"),
];

#[tokio::test(flavor = "multi_thread")]
async fn a_column_that_is_computed_when_it_is_read_is_refused_by_name_and_left_out_otherwise() {
    let fixture = orders().await;
    if fixture.count("select current_setting('server_version_num')::bigint").await < 180_000 {
        eprintln!("not run: before PostgreSQL 18 there are no virtual columns");
        return;
    }
    let twice = "alter table orders add twice int generated always as (id * 2) virtual";
    fixture.sql(twice).await;
    for arguments in ["'order:{id}', '{twice}'", "'order:{twice}'"] {
        let sql = format!("select postrider.watch('orders', 'order.changed', {arguments})");
        let error = fixture.client.batch_execute(&sql).await.expect_err(&sql);
        let report = error.as_db_error().unwrap();
        assert!(report.message().contains("\"twice\" is computed when it is read"), "{report}");
    }
    fixture.sql("select postrider.watch('orders', 'order.changed', 'order:{id}')").await;
    let columns = "select array_to_string(columns, ' ') from postrider.watch";
    assert_eq!(fixture.texts(columns).await, ["id state note price"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_cannot_be_watched_is_refused_with_what_to_do() {
    let fixture = orders().await;
    let given = "alter table orders add column list int[] not null default '{}';
        create table keyless (id int not null); create view seen as select * from orders";
    fixture.client.batch_execute(given).await.unwrap();
    for (arguments, code, part) in REFUSED {
        let sql = format!("select postrider.watch({arguments})");
        let error = fixture.client.batch_execute(&sql).await.expect_err(&sql);
        let report = error.as_db_error().unwrap_or_else(|| panic!("{sql}: {error:?}"));
        assert_eq!(report.code().code(), code, "{sql}: {report}");
        assert!(report.message().contains(part), "{sql}: {report}");
    }
    assert_eq!(fixture.count("select count(*) from postrider.watch").await, 0);
}
