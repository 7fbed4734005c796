//! `postrider check` on keys that the end of a tenant's move has kept in order, and has swapped.

use super::expect;
use crate::program::Program;

const BEGIN: &str = "select postrider.tenant_begin(jsonb_build_object('id', gen_random_uuid(),
    'tenant', 'acme', 'source', 'old', 'target', 'new', 'is_target', true))";
const RELEASE: &str = "select postrider.tenant_release(to_jsonb(postrider.tenant_moving()))";
const WRITE: &str = "select postrider.record('a.b', 'k', tenant => 'acme'),
    postrider.enqueue('post', tenant => 'acme', key => 'k')";

/// An event of the key that the move leaves at its number, from a server whose clock is ahead.
const COPY: &str = "select postrider.tenant_import_event(jsonb_build_object(
    'id', gen_random_uuid(), 'occurred_at', now() + interval '1 hour', 'tenant', 'acme',
    'type', 'a.b', 'subject', 'k', 'key', 'k', 'data', '{}', 'is_owed', false))";
/// Gives the newest event and job the number 2, as if they had drawn it before the release.
const SWAP: &str = "update postrider.owed set seq = 2 where seq = 5;
    update postrider.event set seq = 2 where seq = 5;
    update postrider.job set id = 2, place = 2 where id = 4";

#[tokio::test]
async fn a_write_that_is_numbered_before_the_released_work_of_its_key_is_found() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a.b"]).await;
    program.ok(&["jobs", "declare", "post", "--in-order", "block"]).await;
    let skip_event = "select nextval('postrider.event_seq')";
    let skip_job = "select nextval('postrider.job_id_seq')";
    for transaction in [BEGIN, COPY, skip_event, WRITE, skip_job, RELEASE, WRITE] {
        program.client.batch_execute(transaction).await.unwrap();
    }
    expect(&program.ok(&["check", "--json"]).await.json(), &[]);

    program.client.batch_execute(SWAP).await.unwrap();
    let expected =
        [("order", "event 4 behind the later event 2"), ("order", "job 1 behind the later job 2")];
    expect(&program.run(&["check", "--json"]).await.code(1).json(), &expected);

    // An operator's retry and an erasure explain the same rows.
    let explain = r#"update postrider.job set attempts_before = 0 where id = 2;
        update postrider.event set headers = '{"postrider-erased": "1"}' where seq = 2"#;
    program.client.batch_execute(explain).await.unwrap();
    expect(&program.ok(&["check", "--json"]).await.json(), &[]);
}
