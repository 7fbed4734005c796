//! Messages about a master key that differs between processes.

use postrider::MasterKeys;

use crate::doctor::expect;
use crate::http::Served;
use crate::program::{Ended, Program, end};

#[tokio::test]
async fn a_server_that_cannot_decrypt_a_secret_is_reported_at_creation_and_at_startup() {
    let program = Program::migrated().await;
    let keyless = program.start(&["serve"]);
    keyless.wait_for("ready").await;
    let receiver = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = receiver.local_addr().unwrap();
    let key = MasterKeys::generate();
    let line = format!(
        "endpoints create http://{address}/ --type ** --webhook-allow 127.0.0.1 --master-key {}",
        *key
    );
    let create: Vec<&str> = line.split(' ').collect();
    program.ok(&create).await.complains("no running server has the master key");
    Served::serve(program, &[]).await.running.wait_for("which this process lacks").await;
}

async fn run_with(program: &Program, keys: &str, line: &str) -> Ended {
    let mut command = program.command(&Vec::from_iter(line.split(' ')));
    command.env("POSTRIDER_MASTER_KEY", keys);
    end(command).await
}

fn id_of(key: &str) -> String {
    MasterKeys::parse(key).unwrap().ids().collect()
}

#[tokio::test]
async fn the_doctor_fails_for_each_sort_of_secret_that_the_keys_do_not_open() {
    let program = Program::migrated().await;
    let examine = async |keys: &str| run_with(&program, keys, "doctor --json").await;
    let sorts = [
        ("1 endpoint", "endpoints create https://a.example/ --type **"),
        ("1 login or set of headers", "endpoints update 1 --header x-a:b"),
        ("1 source", "sources create a --preset github --secret 0123456789abcdef0123"),
        (
            "1 sink",
            "subscriptions create a --type ** --sink nats --set subject=a \
             --set url=nats://shop:hush@127.0.0.1:9",
        ),
    ];
    // Each sort is encrypted with a key of its own.
    let keys = sorts.map(|_| MasterKeys::generate().to_string());
    let all = keys.join(",");
    for ((_, line), key) in sorts.iter().zip(&keys) {
        run_with(&program, &format!("{key},{all}"), line).await.code(0);
    }

    expect(&examine(&all).await.json(), "master key", "ok", &["encrypted with it"]);
    for ((owner, _), key) in sorts.iter().zip(&keys) {
        let report = examine(&all.replace(key, "")).await.code(1);
        let found = format!("the secrets of {owner} need the master key {}", id_of(key));
        expect(&report.json(), "master key", "problem", &[&found, "this process has only"]);
        assert_eq!(report.out.matches("need the master key").count(), 1, "{report:?}");
    }
    expect(&examine("").await.json(), "master key", "warning", &["none is set here"]);
    let mut strict = program.command(&["doctor", "--json"]);
    strict.env_remove("POSTRIDER_MASTER_KEY").env("POSTRIDER_STRICT", "1");
    expect(&end(strict).await.code(1).json(), "master key", "problem", &["none is set"]);
    expect(&examine("short").await.code(1).json(), "master key", "problem", &["would not start"]);

    // The keys of running engines count too.
    let right = keys.map(|key| id_of(&key)).join(",");
    for (of_engines, own, level, words) in [
        (vec!["0badc0de"], &*all, "problem", "but the running engines have others"),
        (vec!["0badc0de", &right], &*all, "warning", "but some running engines have others"),
        (vec![&right], "", "ok", "running engines have that of every"),
    ] {
        let start = "with ended as (delete from postrider.session)
            insert into postrider.session
              (id, name, version, runs_relay, started_at, expires_at, master_key_ids)
            select gen_random_uuid(), 'engine', '', false, now(), now() + interval '1 hour',
              string_to_array(ids, ',')
            from unnest($1::text[]) ids";
        program.client.execute(start, &[&of_engines]).await.unwrap();
        expect(&examine(own).await.json(), "master key", level, &[words]);
    }
}
