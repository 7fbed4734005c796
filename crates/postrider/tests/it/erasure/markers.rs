//! A marker that came in by any way is gone from every column, or else the check finds it.

use postrider::admin::{Erasure, KeyRef, Outbox, Via, Watch};
use postrider::{Delivery, Outcome};

use crate::fixture::{Fixture, PATIENCE};
use crate::support::eager;

/// Returns the tables that contain `text` anywhere, as a dump would show it.
async fn tables_with(fixture: &Fixture, text: &str) -> Vec<String> {
    let sql = format!(
        "select c.relname::text from pg_class c
         where c.relnamespace = 'postrider'::regnamespace and c.relkind = 'r'
           and query_to_xml(format('select t::text from %s t', c.oid::regclass), true, false, '')
             ::text ~ ('{text}|' || encode('{text}', 'hex')) order by 1"
    );
    fixture.texts(&sql).await
}

/// Gives `customer:7` of each tenant the marker `secret-TENANT`, through every way in.
const WAYS_IN: &str = "
    create temporary table given as select t as tenant, 'customer:7' as who,
      'secret-' || t as marker,
      jsonb_build_object('note', 'secret-' || t) as data from unnest('{acme,other}'::text[]) t;
    select postrider.record('a', who, data, tenant => tenant, headers => data),
      postrider.record('a', who, tenant => tenant, key => 'bytes', body => marker::bytea,
        content_type => 'text/plain'),
      postrider.record_many(jsonb_build_array(jsonb_build_object(
        'type', 'a', 'subject', who, 'key', 'many', 'tenant', tenant, 'data', data))),
      postrider.enqueue('k', data, tenant => tenant, key => who, unique_by => '{note}'),
      postrider.set_schedule('k', who, '@yearly', data, tenant => tenant)
    from given;
    insert into public.person select 7, tenant, marker from given;
    insert into public.outbox (type, subject, tenant, payload)
      select type, who, tenant, data from given, unnest('{a,undeclared}'::text[]) type";

/// Returns a database in which the markers are in payloads, errors, outputs and held keys.
async fn planted() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    let tables =
        "create table public.person (id int, tenant text, note text, primary key (id, tenant));
        create table public.outbox (id serial primary key, type text, subject text, tenant text,
          payload jsonb, sent_at timestamptz)";
    fixture.sql(tables).await;
    let admin = fixture.admin().await;
    let watch = r#"{"table": "person", "type": "a", "subject": "customer:{id}",
        "tenant": "{tenant}", "include": "new"}"#;
    admin.watch(&serde_json::from_str::<Watch>(watch).unwrap()).await.unwrap();
    admin.adopt(&Outbox::new("outbox")).await.unwrap();
    admin.declare_kind(postrider::Kind::<()>::named("k").unwrap()).await.unwrap();
    let dated = eager("dated", &["a"], 1).tenant("acme").filter("$.data.note.datetime()");
    admin.create_subscription(&dated).await.unwrap();
    let quote = async |delivery: Delivery| {
        delivery.log(format!("looking for secret-{}", delivery.event.tenant));
        Outcome::Discard(format!("no account for secret-{}", delivery.event.tenant))
    };
    let parks = eager("parks", &["a"], 1).in_order(postrider::OnFailure::Park);
    let engine = fixture.engine().subscribe(parks, quote);
    let engine = engine.start().await.unwrap();
    fixture.sql(WAYS_IN).await;
    fixture.wait_count("select count(*) from postrider.lane where held = 'parked'", 6).await;
    fixture.wait_fanned_out().await;
    engine.shutdown().await;
    fixture
}

fn of_acme() -> Erasure {
    let mut erasure = Erasure::of_subject("customer:7");
    erasure.tenant = Some("acme".to_owned());
    erasure
}

#[tokio::test(flavor = "multi_thread")]
async fn markers_are_gone_even_from_what_outlived_their_jobs_and_events() {
    for expiry in ["select", "delete from postrider.job_history", "delete from postrider.event"] {
        let fixture = planted().await;
        let admin = fixture.admin().await;
        fixture.sql(expiry).await;
        let mut others = tables_with(&fixture, "secret-other").await;
        // Nothing says whose an attempt or a log is once its job has expired.
        let is_of_job = |table: &str| table.starts_with("job_attempt") || table == "log_entry";
        others.retain(|table| !(is_of_job(table) && expiry.ends_with("history")));
        assert!(tables_with(&fixture, "secret-acme").await.contains(&"lane".to_owned()));
        assert!(!admin.preview_erasure(&of_acme(), PATIENCE).await.unwrap().is_clean());

        admin.erase(&of_acme(), PATIENCE).await.unwrap();
        assert_eq!(tables_with(&fixture, "secret-acme").await, [""; 0], "{expiry}");
        assert_eq!(tables_with(&fixture, "secret-other").await, others, "{expiry}");
        assert!(admin.preview_erasure(&of_acme(), PATIENCE).await.unwrap().is_clean());

        let mut everywhere = Erasure::of_subject("customer:7");
        everywhere.all_tenants = true;
        everywhere.delete = true;
        admin.erase(&everywhere, PATIENCE).await.unwrap();
        assert_eq!(tables_with(&fixture, "secret").await, [""; 0], "{expiry}");
        assert_eq!(tables_with(&fixture, "customer:7").await, [""; 0], "{expiry}");
    }
}

#[tokio::test]
async fn the_check_finds_mentions_that_no_selection_covers() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    let admin = fixture.admin().await;
    let mut erasure = Erasure::default();
    erasure.payload = Some(Erasure::parse_payload(r#"{"email": "jörg@example.org"}"#).unwrap());
    let harmless = r#"select postrider.record('a', 'x', '"jörg@example.org"', tenant => 'other'),
          postrider.record('a', 'x', '"hansjörg@example.org"');
        select count(postrider.record('a', 'x')) from generate_series(1, 2000)"#;
    fixture.sql(harmless).await;
    assert!(admin.preview_erasure(&erasure, PATIENCE).await.unwrap().is_clean());
    let mentions = r#"select postrider.record('a', 'x', '{"note": "to:\njörg@Example.org/a"}');
        select postrider.record('a', 'x', body => convert_to('jörg@example.org', 'UTF8'),
          content_type => 'text/plain')"#;
    fixture.sql(mentions).await;
    let found = admin.preview_erasure(&erasure, PATIENCE).await.unwrap();
    assert_eq!(found.mentions, ["event 2003: data", "event 2004: body"]);
}

#[tokio::test]
async fn a_tenant_whose_name_begins_with_another_s_keeps_its_audit_entries() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    let admin = fixture.admin().await.on_behalf_of("ann", Via::Cli);
    let ordered = eager("s", &["a"], 1).in_order(postrider::OnFailure::Park);
    admin.create_subscription(&ordered).await.unwrap();
    for (tenant, key) in [("acme", "eu/1"), ("acme/eu", "2")] {
        admin.pause_key(KeyRef { subscription: "s", tenant, key }, "").await.unwrap();
    }
    let mut default = Erasure::of_tenant("default");
    default.delete = true;
    assert!(admin.preview_erasure(&default, PATIENCE).await.unwrap().is_clean(), "that is a queue");
    let targets = "select target from postrider.audit where action = 'key.pause' order by id";
    for (tenant, left) in [("acme", "subscription/s/acme%2Feu/2"), ("acme/eu", "erased")] {
        let mut erasure = Erasure::of_tenant(tenant);
        erasure.delete = true;
        admin.erase(&erasure, PATIENCE).await.unwrap();
        assert_eq!(fixture.texts(targets).await, ["erased", left]);
        assert!(admin.preview_erasure(&erasure, PATIENCE).await.unwrap().is_clean());
    }
}
