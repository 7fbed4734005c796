//! `postrider roles`: each kind of role is created, can log in, and can do only its own work.

use tokio_postgres::{Client, NoTls};

use crate::program::{Ended, Program, command, end, url_as};

/// A role that goes with its test.
pub(crate) struct TestRole<'a> {
    program: &'a Program,
    name: String,
    pub(crate) url: String,
}

impl<'a> TestRole<'a> {
    /// Has `postrider roles` make it, and gives it a password.
    pub(crate) async fn new(program: &'a Program, kind: &str) -> Self {
        let name = format!("{kind}_{}", program.db.name());
        program.ok(&["roles", kind, &name, "--make"]).await.says("granted privileges to");
        let password = format!("alter role {name} password 'secret'");
        program.client.batch_execute(&password).await.unwrap();
        let url = url_as(&program.db.url(), &name, "secret");
        Self { program, name, url }
    }

    async fn client(&self) -> Client {
        let (client, connection) = tokio_postgres::connect(&self.url, NoTls).await.unwrap();
        tokio::spawn(connection);
        client
    }

    pub(crate) async fn run(&self, arguments: &[&str]) -> Ended {
        let mut command = command(arguments);
        command.env("DATABASE_URL", &self.url);
        end(command).await
    }

    pub(crate) async fn forget(self) {
        let drop = format!("drop owned by {0} cascade; drop role {0}", self.name);
        self.program.client.batch_execute(&drop).await.unwrap();
    }
}

/// Asserts that the role may not do this.
async fn denied(client: &Client, sql: &str) {
    let error = client.batch_execute(sql).await.unwrap_err();
    assert_eq!(error.code().unwrap().code(), "42501", "{sql}: {error:?}");
}

#[tokio::test]
async fn a_producer_records_and_enqueues_and_sees_nothing() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a.b"]).await;
    program.ok(&["jobs", "declare", "k"]).await;
    // Printed alone, nothing is made.
    let printed = program.ok(&["roles", "producer", "Some One"]).await;
    let printed = printed.says("create role \"Some One\" login;").says("record_many(events jsonb)");
    assert!(printed.out.lines().all(|line| line.ends_with(';')), "{printed:?}");
    let producer = TestRole::new(&program, "producer").await;
    producer.run(&["record", "a.b", "x"]).await.code(0);
    let client = producer.client().await;
    let work = "begin;
        select postrider.record('a.b', 'y', key => postrider.lock_key('y'));
        select postrider.record_many('[{\"type\": \"a.b\", \"subject\": \"z\"}]');
        select postrider.enqueue('k');
        select postrider.enqueue_many('[{\"kind\": \"k\"}]');
        commit";
    client.batch_execute(work).await.unwrap();
    denied(&client, "select from postrider.event").await;
    denied(&client, "select postrider.first_time('c', gen_random_uuid())").await;
    denied(&client, "select postrider.complete(1, 1)").await;
    // To make it again is to make it what it is.
    program.ok(&["roles", "producer", &producer.name, "--make"]).await;
    producer.forget().await;
}

#[tokio::test]
async fn a_consumer_can_use_the_inbox_but_cannot_record() {
    let program = Program::migrated().await;
    let consumer = TestRole::new(&program, "consumer").await;
    let client = consumer.client().await;
    let first = "select postrider.first_time('c', gen_random_uuid(), now()),
        postrider.first_time('c', gen_random_uuid()::text, now())";
    client.batch_execute(first).await.unwrap();
    denied(&client, "select postrider.record('a.b', 'x')").await;
    denied(&client, "select from postrider.inbox").await;
    consumer.forget().await;
}

#[tokio::test]
async fn an_engine_has_all_that_the_doctor_asks_for_and_no_tokens() {
    let program = Program::migrated().await;
    let engine = TestRole::new(&program, "engine").await;
    let report = engine.run(&["doctor", "--json"]).await.json();
    let findings = report["findings"].as_array().unwrap();
    let privileges = findings.iter().find(|finding| finding["check"] == "privileges").unwrap();
    assert_eq!(privileges["level"], "ok", "{privileges}");
    let client = engine.client().await;
    denied(&client, "select from postrider.access_token").await;
    denied(&client, "select postrider.record('a.b', 'x')").await;
    denied(&client, "select postrider.notice('a.b', 'x', '', '{}')").await;
    engine.forget().await;
}

#[tokio::test]
async fn the_doctor_says_so_if_its_role_may_not_read_the_rows_of_a_timer() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "k"]).await;
    let timer = "create table public.t (id int primary key, at date);
        select postrider.set_timer('k', 'public.t', 'at')";
    program.client.batch_execute(timer).await.unwrap();

    // An operator compares them with the rights of the schema's owner.
    for (kind, verdict) in
        [("engine", "the rows of 1 could not be read"), ("operator", "follows every row")]
    {
        let role = TestRole::new(&program, kind).await;
        role.run(&["doctor"]).await.says(verdict);
        role.forget().await;
    }
}

#[tokio::test]
async fn an_operator_can_neither_change_the_schema_nor_edit_the_audit_log() {
    let program = Program::migrated().await;
    let operator = TestRole::new(&program, "operator").await;
    operator.run(&["types", "declare", "a.b"]).await.code(0);
    let client = operator.client().await;
    for sql in [
        "drop table postrider.event",
        "update postrider.audit set actor = 'nobody'",
        "delete from postrider.audit",
        "update postrider.function_set set revision = 0",
        "select postrider.repair_move()",
        "select postrider.rewatch('pg_class')",
    ] {
        denied(&client, sql).await;
    }
    operator.forget().await;
}

#[tokio::test]
async fn an_owner_without_superuser_migrates_and_its_engine_has_no_complaints() {
    let program = Program::empty().await;
    let owner = TestRole::new(&program, "owner").await;
    owner.run(&["migrate"]).await.code(0).says("migrated");
    owner.run(&["types", "declare", "a.b"]).await.code(0);
    denied(&owner.client().await, "create schema shop").await;
    let report = owner.run(&["doctor", "--json"]).await.json();
    let findings = report["findings"].as_array().unwrap();
    let privileges = findings.iter().find(|finding| finding["check"] == "privileges").unwrap();
    assert_eq!(privileges["level"], "ok", "{privileges}");
    owner.forget().await;
}
