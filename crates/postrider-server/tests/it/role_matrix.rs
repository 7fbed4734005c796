//! Every command and every route, logged in as each kind of database role.
//!
//! The commands come from `--help` and the routes from the OpenAPI document, so a new one is
//! covered as soon as it exists.

use std::collections::BTreeSet;

use reqwest::Method;
use serde_json::{Value, json};

use crate::database_roles::TestRole;
use crate::http::{MASTER_KEY, Served};
use crate::program::{Ended, Program, command, end, needs_owner};

/// The commands that use no database of the caller's, or run until they are stopped.
const LEFT_OUT: &str = "bench completions demo help listen mcp pipe serve tail testing torture up \
    cloud-password verify endpoints-test replays-wait citus tenants";
/// The value for each placeholder of a usage line, where `x` would be refused or find nothing.
const VALUES: [(&str, &str); 12] = [
    ("PRESET", "github"),
    ("ID", "1"),
    ("ENDPOINT", "1"),
    ("EVENT", "1"),
    ("ROW", "1"),
    ("TIME", "1d"),
    ("RETENTION", "9d"),
    ("N", "5"),
    ("CRON", "@daily"),
    ("URL", "https://receiver.example/"),
    ("KIND", "kind"),
    ("FILE", "/dev/null"),
];
/// What commands need beyond their usage line, by their beginning.
const MORE: [(&str, &str); 17] = [
    ("deliveries redeliver", "--endpoint 1 --since 1d"),
    ("endpoints create", "--type x"),
    ("endpoints portal", "x"),
    ("endpoints update", "--label x"),
    ("fleet status", "--fleet /dev/null"),
    ("jobs bulk", "--all"),
    ("keys limit", "x --running-max 2"),
    ("keys pause", "x"),
    ("keys release", "x"),
    ("queues drain", "--timeout 1ms"),
    ("queues limit", "--running-max 2"),
    ("replay --", "--since 1d"),
    ("subscriptions create", "--type x"),
    ("timeline", "x"),
    ("tokens create", "--role viewer"),
    ("types declare", "x"),
    ("watch x", "x"),
];

/// Gives each name and number that the commands use something to find.
const SEED: &str =
    "types declare x --external; subscriptions create x --type x --lanes key --sink sql
      --set function=public.take;
    jobs declare kind; endpoints create RECEIVER --type x; record x secret-subject;
    jobs enqueue kind --group x; periodic declare x kind @daily; retention set x 9d;
    replay --subscription x --since 1d; tokens create x --role viewer;
    sources create x --preset github --secret x";

async fn run(url: &str, words: &[String]) -> Ended {
    let mut command = command(&words.iter().map(String::as_str).collect::<Vec<_>>());
    command.env("DATABASE_URL", url).env("POSTRIDER_MASTER_KEY", MASTER_KEY);
    command.env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1");
    command.env("POSTRIDER_PORTAL_ADDRESS", "https://portal.example");
    end(command).await
}

fn words(line: &str) -> Vec<String> {
    line.split_whitespace().map(str::to_owned).collect()
}

async fn seeded() -> Program {
    let program = Program::migrated().await;
    let function = "create function public.take(event jsonb) returns void language sql as ''";
    program.client.batch_execute(function).await.unwrap();
    for line in SEED.replace("RECEIVER", &crate::redaction::echo().await).split(';') {
        run(&program.db.url(), &words(line)).await.code(0);
    }
    program
}

/// Returns every command with its required arguments.
async fn commands() -> Vec<Vec<String>> {
    let mut open = vec![Vec::<String>::new()];
    let mut found = Vec::new();
    while let Some(path) = open.pop() {
        let help = run("", &[&path[..], &words("-h")].concat()).await.code(0).out;
        let lists = help.split("\n\n").filter_map(|paragraph| paragraph.split_once(":\n"));
        let lists = lists.filter(|(heading, _)| heading.to_lowercase().ends_with("commands"));
        let names =
            lists.flat_map(|(_, list)| list.lines()).filter(|line| !line.starts_with("   "));
        for name in names.filter_map(|line| line.split_whitespace().next()) {
            let below = [&path[..], &words(name)].concat();
            if !LEFT_OUT.split(' ').any(|left| left == name || left == below.join("-")) {
                open.push(below);
            }
        }
        let usage = help.split("Usage: postrider").nth(1).unwrap().lines().next().unwrap();
        if !usage.contains("<COMMAND>") {
            found.push(filled(usage));
        }
    }
    assert!(found.len() > 80, "only {found:?}");
    found
}

/// Turns a usage line into arguments, with the first of any alternatives.
fn filled(usage: &str) -> Vec<String> {
    let usage = usage.split('|').next().unwrap().replace("...", "");
    let value = |word: &str| match word.trim_matches(['<', '>']) {
        name if name != name.to_uppercase() => name.to_owned(),
        "KIND" if usage.starts_with(" roles") => "engine".to_owned(),
        name => {
            VALUES.iter().find(|(known, _)| *known == name).map_or("x", |pair| pair.1).to_owned()
        }
    };
    let required = usage.split_whitespace().filter(|word| !word.starts_with('['));
    let line = required.map(value).collect::<Vec<_>>().join(" ");
    let more = MORE.iter().find(|(start, _)| line.starts_with(start)).map_or("", |pair| pair.1);
    words(&format!("{line} {more}"))
}

/// Returns a hash of all of Postrider's rows.
async fn contents(program: &Program) -> i64 {
    let all = "select sum(hashtext(
          query_to_xml(format('table %s', c.oid::regclass), true, false, '')::text))
        from pg_class c where c.relnamespace = 'postrider'::regnamespace and c.relkind = 'r'";
    program.count(all).await
}

/// Asserts that each entry of the audit log says what was done, and to what.
async fn assert_audited_by_name(program: &Program) {
    let vague = "select action || ' ' || target from postrider.audit
        where action not like '_%._%' or target = ''";
    let vague = program.client.query(vague, &[]).await.unwrap();
    assert_eq!(Vec::from_iter(vague.iter().map(|row| row.get::<_, &str>(0))), [""; 0]);
    assert!(program.count("select count(distinct action) from postrider.audit").await > 15);
}

fn is_denied(ended: &Ended) -> bool {
    ["permission denied", "must be owner"].iter().any(|words| ended.err.contains(words))
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_database_role_can_run_its_commands_and_no_others() {
    let program = seeded().await;
    let mut commands = commands().await;
    // What removes something comes last, so that the others find it.
    let removes =
        |word: &String| ["delete", "remove", "revoke", "cancel", "erase"].contains(&&**word);
    commands.sort_by_key(|words| words.iter().any(removes));
    for (kind, may) in [("consumer", ""), ("producer", "record")] {
        let role = TestRole::new(&program, kind).await;
        let (allowed, others): (Vec<_>, Vec<_>) =
            commands.iter().partition(|words| words[0] == may);
        let before = contents(&program).await;
        for words in others {
            assert!(
                !run(&role.url, words).await.out.contains("secret-subject"),
                "{kind}: {words:?}"
            );
        }
        assert_eq!(contents(&program).await, before, "a {kind} has changed something");
        for words in allowed {
            run(&role.url, words).await.code(0);
        }
        role.forget().await;
    }
    let engine = TestRole::new(&program, "engine").await;
    for words in commands.iter().filter(|words| ["tokens", "record", "erase"].contains(&&*words[0]))
    {
        assert!(is_denied(&run(&engine.url, words).await), "engine: {words:?}");
    }
    engine.forget().await;

    let operator = TestRole::new(&program, "operator").await;
    let mut refused = BTreeSet::new();
    for words in &commands {
        let ended = run(&operator.url, words).await;
        if !needs_owner(&words.iter().map(String::as_str).collect::<Vec<_>>()) {
            assert!(!is_denied(&ended), "operator: {words:?}: {ended:?}");
            refused.extend((ended.code == 2).then(|| format!("{words:?}: {}", ended.err)));
        }
    }
    operator.forget().await;
    assert!(refused.is_empty(), "give these valid arguments: {refused:#?}");
    assert_audited_by_name(&program).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_operator_role_serves_every_route_and_no_lesser_role_serves_any() {
    let program = seeded().await;
    for kind in ["consumer", "producer", "engine"] {
        let role = TestRole::new(&program, kind).await;
        let ended = role.run(&["serve", "--listen", "127.0.0.1:0"]).await;
        assert!(
            ended.code != 0
                && ["operator", "lacks privileges"].iter().any(|why| ended.err.contains(why)),
            "{kind}: {ended:?}"
        );
        role.forget().await;
    }
    let served = Served::serve(program, &[]).await;
    let token = served.token("root", "admin").await;
    let document: Value =
        serde_json::from_str(include_str!("../../../postrider-http/openapi.json")).unwrap();
    let mut routes = Vec::new();
    for (path, operations) in document["paths"].as_object().unwrap() {
        let parts = path.split('/').map(|part| match part {
            "{id}" | "{event}" => "1",
            _ if part.starts_with('{') => "x",
            _ => part,
        });
        let path = parts.collect::<Vec<_>>().join("/");
        let methods = operations.as_object().unwrap().keys();
        routes.extend(
            methods.map(|method| (method == "delete", method.to_uppercase(), path.clone())),
        );
    }
    routes.sort();
    assert!(routes.len() > 80);
    for (_, method, path) in routes.into_iter().filter(|(.., path)| !path.contains("stream")) {
        let method: Method = method.parse().unwrap();
        let response = served.send(method.clone(), &path, &token, &json!({})).await;
        assert!(
            !response.status().is_server_error(),
            "{method} {path}: {:?}",
            response.text().await
        );
    }
    assert_audited_by_name(&served.program).await;
}
