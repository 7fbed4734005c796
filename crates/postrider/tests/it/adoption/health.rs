//! An adoption is healthy only if each insert is forwarded, and arrives at its last recipient.

use postrider::admin::{AdoptionOutcome, AdoptionState, Level, Outbox};
use postrider::webhook::{EndpointSettings, Signing};
use postrider::{EventType, SinkKind, Subscription};

use super::{PAYLOADS, assert_doctor, concern, outbox};
use crate::webhooks::Stage;
use crate::webhooks::receiver::Receiver;

#[tokio::test(flavor = "multi_thread")]
async fn an_adoption_moves_to_the_table_that_replaced_its_own() {
    let fixture = outbox().await;
    let admin = fixture.admin().await;
    let table = Outbox::new("outbox");
    admin.adopt(&table).await.unwrap();
    admin.finish_adoption("outbox").await.unwrap();
    let swap = "insert into outbox values (1);
        create table public.copy (like outbox including all);
        alter table outbox rename to retired; alter table copy rename to outbox;
        insert into outbox values (2)";
    fixture.sql(swap).await;
    assert_doctor(&fixture, Level::Problem, "triggers stayed on public.retired").await;
    assert!(concern(&admin).await.unwrap().contains("public.outbox"));
    assert_eq!(admin.finish_adoption("outbox").await.unwrap(), AdoptionOutcome::NotForwarding);

    assert_eq!(admin.adopt(&table).await.unwrap().state, AdoptionState::Finished);
    fixture.sql("insert into retired values (0); insert into outbox values (3)").await;
    assert_eq!(fixture.texts(PAYLOADS).await, ["1", "2", "3"]);
    assert_eq!(concern(&admin).await, None);
    assert_eq!(admin.adoptions().await.unwrap().len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_adoption_stays_with_a_renamed_table_that_is_adopted_again() {
    let fixture = outbox().await;
    let admin = fixture.admin().await;
    admin.adopt(&Outbox::new("outbox")).await.unwrap();
    fixture.sql("alter table outbox rename to box; create table public.outbox (other int)").await;
    assert!(concern(&admin).await.is_some());
    assert_eq!(admin.adopt(&Outbox::new("box")).await.unwrap().state, AdoptionState::Forwarding);
    assert_eq!(concern(&admin).await, None);
    fixture.sql("insert into box values (1)").await;
    assert_eq!(fixture.texts(PAYLOADS).await, ["1"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_child_table_that_would_take_inserts_is_reported() {
    let fixture = outbox().await;
    let admin = fixture.admin().await;
    admin.adopt(&Outbox::new("outbox")).await.unwrap();
    fixture.sql("create table public.march () inherits (outbox)").await;
    assert_doctor(&fixture, Level::Problem, "a trigger is missing on public.march").await;
    assert!(concern(&admin).await.is_some());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_plan_names_the_undeclared_types_that_the_relay_would_send_nowhere() {
    let fixture = outbox().await;
    let admin = fixture.admin().await;
    let known = ["deep.known.end", "one.known", "pulled.known"];
    admin.declare_types(&known.map(|name| EventType::new(name).unwrap().external())).await.unwrap();
    let handled = Subscription::new("mail", ["a.b", "deep.**.end", "one.*"]).unwrap();
    admin.create_subscription(&handled).await.unwrap();
    let mut pulled = Subscription::new("out", ["pulled.*"]).unwrap();
    pulled.sink = SinkKind::Pull;
    admin.create_subscription(&pulled).await.unwrap();
    let rows = "update postrider.setting set undeclared_types = true;
        insert into outbox (payload, type) select 1, unnest(
          '{a.b,aXb,deep.end,deep.x.y.end,deep.endless,one,one.x,one.x.y,pulled.x}'::text[])";
    fixture.sql(rows).await;

    let table = Outbox::new("outbox");
    let unrouted = admin.adoption_plan(&table).await.unwrap().unrouted;
    assert_eq!(unrouted, ["aXb", "deep.endless", "one", "one.x.y", "pulled.x"]);

    admin.adopt(&table).await.unwrap();
    let engine = fixture.engine().start().await.unwrap();
    fixture.wait_fanned_out().await;
    engine.shutdown().await;
    let without_jobs = "select type from postrider.event e
        where not exists (select from postrider.job j where j.event_seq = e.seq) order by seq";
    assert_eq!(fixture.texts(without_jobs).await, unrouted);
}

/// A stage whose table `outbox` is adopted.
async fn adopted() -> Stage {
    let stage = Stage::new().await;
    let table = "create table public.outbox (id serial primary key, type text default 'a.b',
        tenant text default '', payload text default '1', sent_at timestamptz)";
    stage.fixture.sql(table).await;
    stage.fixture.admin().await.adopt(&Outbox::new("outbox")).await.unwrap();
    stage
}

async fn obstacle(stage: &Stage) -> Option<String> {
    stage.fixture.admin().await.adoption("outbox").await.unwrap().obstacle()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_webhook_counts_as_delivered_only_when_its_receiver_has_accepted_it() {
    let stage = adopted().await;
    let receiver = Receiver::answering(|number| if number == 0 { 500 } else { 200 }).await;
    stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.sql("insert into outbox default values").await;
    let failed = "select count(*) from postrider.job_attempt";
    stage.fixture.wait_count(failed, 1).await;
    engine.shutdown().await;
    assert_eq!(obstacle(&stage).await.unwrap(), "delivery is failing or late for 1 of its events");

    let engine = stage.engine().await;
    engine.advance_clock(std::time::Duration::from_secs(3600));
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(obstacle(&stage).await, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn another_tenants_endpoint_and_a_cancelled_job_deliver_nothing() {
    let stage = adopted().await;
    let receiver = Receiver::answering(|_| 200).await;
    let settings = EndpointSettings::new(receiver.url(), ["**"]).unwrap();
    stage.endpoints.create("acme", &settings, Signing::Hmac, None).await.unwrap();
    let engine = stage.engine().await;
    stage.fixture.sql("insert into outbox default values").await;
    stage.wait_settled().await;
    assert_eq!(obstacle(&stage).await.unwrap(), "no subscription or endpoint receives a.b");
    let admin = stage.fixture.admin().await;
    assert_eq!(admin.adoption_plan(&Outbox::new("outbox")).await.unwrap().unrouted, ["a.b"]);

    admin.create_subscription(&crate::support::eager("mail", &["a.b"], 1)).await.unwrap();
    stage.fixture.sql("insert into outbox default values").await;
    stage.fixture.wait_fanned_out().await;
    let job = "select j.id from postrider.job j join postrider.subscription s
        on s.id = j.subscription_id where s.name = 'mail'";
    admin.cancel_job(stage.fixture.count(job).await).await.unwrap();
    stage.wait_settled().await;
    engine.shutdown().await;
    assert_eq!(obstacle(&stage).await.unwrap(), "none of its events was delivered recently");
}
