//! One table of globs, and every path that matches agrees with it: the matcher in the process,
//! the routes in the database, and the regular expression for filters in SQL.

use postrider::{Engine, EventType, Glob, NewEvent, Subscription, TypeName};
use postrider_testkit::wait_until;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use crate::collect::collector;
use crate::fixture::{Fixture, PATIENCE};

/// The documented globs.
const GLOBS: &[&str] = &[
    "a.*.b",
    "a.*",
    "a.**",
    "*",
    "**",
    "a_b.*",
    "A.*",
    "a",
    "**.b",
    "a.**.b",
    "*.**",
    "**.*",
    "a.*.**",
    "**.**",
    "a-b",
    "*.x",
    "a.x.**.y.b",
];

/// The types they are matched against.
const TYPES: &[&str] = &[
    "a.x.b", "a.x.y.b", "a", "a.b", "axb.c", "xa.b", "a_b.c", "A.x", "a.x", "b", "ab", "a.xb",
    "a-b", "aXb.c", "a.b.x", "a.a.b.b", "a.x.b.c", "A", "x",
];

/// What the documentation says, by definition: segment against segment.
fn by_definition(glob: &[&str], name: &[&str]) -> bool {
    match (glob, name) {
        ([], []) => true,
        (["**", rest @ ..], _) => {
            by_definition(rest, name) || !name.is_empty() && by_definition(glob, &name[1..])
        }
        (["*", rest @ ..], [_, names @ ..]) => by_definition(rest, names),
        ([literal, rest @ ..], [first, names @ ..]) => {
            literal == first && by_definition(rest, names)
        }
        _ => false,
    }
}

fn documented(glob: &str, name: &str) -> bool {
    let glob: Vec<&str> = glob.split('.').collect();
    let name: Vec<&str> = name.split('.').collect();
    by_definition(&glob, &name)
}

/// Subscribes to every glob, the n-th under the name `g{n}`.
fn subscribed(mut builder: postrider::EngineBuilder) -> postrider::EngineBuilder {
    for (n, glob) in GLOBS.iter().enumerate() {
        let (handler, _) = collector();
        builder = builder.subscribe(Subscription::new(format!("g{n}"), [*glob]).unwrap(), handler);
    }
    builder
}

#[tokio::test(flavor = "multi_thread")]
async fn matcher_routes_and_regular_expression_agree_with_the_definition() {
    let fixture = Fixture::new().await;
    // Half of the types come before the subscriptions and half later: both sides make routes.
    let (before, after) = TYPES.split_at(TYPES.len() / 2);
    fixture.declare(before).await;
    let engine = subscribed(fixture.engine()).start().await.unwrap();
    let types = after.iter().map(|name| EventType::new(*name).unwrap());
    let declaring =
        types.fold(Engine::builder(fixture.database()), postrider::EngineBuilder::declare);
    declaring.start().await.unwrap().shutdown().await;
    let routes = fixture.client.query(
        "select s.name, r.type from postrider.route r join postrider.subscription s on s.id =
             r.subscription_id",
        &[],
    );
    let routes: std::collections::HashSet<(String, String)> =
        routes.await.unwrap().iter().map(|row| (row.get(0), row.get(1))).collect();
    for (n, glob) in GLOBS.iter().enumerate() {
        let parsed = Glob::parse(*glob).unwrap();
        for name in TYPES {
            let expected = documented(glob, name);
            assert_eq!(
                parsed.matches(&TypeName::parse(*name).unwrap()),
                expected,
                "matcher: {glob} {name}"
            );
            let routed = routes.contains(&(format!("g{n}"), (*name).to_owned()));
            assert_eq!(routed, expected, "route: {glob} {name}");
            let sql = "select $1::text ~ $2::text";
            let regex = parsed.to_regex();
            let row = fixture.client.query_one(sql, &[name, &regex]).await.unwrap();
            assert_eq!(row.get::<_, bool>(0), expected, "regex: {glob} {name}");
        }
    }
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn events_are_fanned_out_as_the_table_says() {
    let mut fixture = Fixture::new().await;
    fixture.declare(TYPES).await;
    let engine = subscribed(fixture.engine()).start().await.unwrap();
    let events: Vec<NewEvent> =
        TYPES.iter().map(|name| NewEvent::new(*name, "s").unwrap()).collect();
    fixture.recorder.record_many(&mut fixture.client, &events).await.unwrap();
    wait_until("all are fanned out", PATIENCE, async || {
        let owed = fixture.count("select count(*) from postrider.owed").await;
        (owed == 0).then_some(()).ok_or(format!("{owed} are owed"))
    })
    .await;
    for name in TYPES {
        let sql = "select array(select s.name from unnest(f.subscription_ids) u(id)
              join postrider.subscription s using (id) order by s.id)
            from postrider.event e join postrider.fanout f using (seq,
              occurred_at) where e.type = $1";
        let found: Vec<String> = fixture.client.query_one(sql, &[name]).await.unwrap().get(0);
        let found: std::collections::BTreeSet<String> = found.into_iter().collect();
        let expected: std::collections::BTreeSet<String> = GLOBS
            .iter()
            .enumerate()
            .filter(|(_, glob)| documented(glob, name))
            .map(|(n, _)| format!("g{n}"))
            .collect();
        assert_eq!(found, expected, "{name}");
    }
    engine.shutdown().await;
}

#[test]
fn a_glob_that_can_match_no_type_is_refused_when_it_is_registered() {
    for glob in [
        "", ".", "a.", ".a", "a..b", "a%", "a_%", "[ab].*", "a*", "*a", "***", "a.***", "a b",
        "\\*", "a?", "é.*", "a.*b.c",
    ] {
        let refused = Subscription::new("s", [glob]).expect_err(glob);
        let text = refused.to_string();
        assert!(text.starts_with("glob: "), "{glob:?}: {text}");
    }
    assert!(Subscription::new("s", [""; 0]).is_err(), "no glob at all");
    assert!(Subscription::new("s", ["a".repeat(256)]).is_err(), "longer than any type");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_literal_star_cannot_be_recorded() {
    let mut fixture = Fixture::new().await;
    let allow = "update postrider.setting set undeclared_types = true";
    fixture.client.batch_execute(allow).await.unwrap();
    for name in ["*", "a.*", "**", "a.", "a%"] {
        assert!(NewEvent::new(name, "s").is_err(), "{name}");
        let sql = "select postrider.record($1, 's')";
        let refused = fixture.client.query(sql, &[&name]).await.expect_err(name);
        assert_eq!(refused.code().unwrap().code(), "PR002", "{name}");
    }
    fixture.record("a.b", "s").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn random_globs_and_types_match_alike_in_the_process_and_in_postgres() {
    let fixture = Fixture::new().await;
    let wild = prop_oneof![Just("*".to_owned()), Just("**".to_owned()), "[ab_-]{1,2}"];
    let pair = (prop::collection::vec(wild, 1..7), prop::collection::vec("[ab_-]{1,2}", 1..7));
    // The cases come from a fixed seed, so a failure can be seen again.
    let mut runner = TestRunner::deterministic();
    let mut globs = Vec::new();
    let mut names = Vec::new();
    let mut expected = Vec::new();
    let pairs = postrider_testkit::by_tier(1_000, 20_000);
    for _ in 0..pairs {
        let (glob, name) = pair.new_tree(&mut runner).unwrap().current();
        let glob = glob.join(".");
        let name = name.join(".");
        let parsed = Glob::parse(glob.as_str()).unwrap();
        let matches = parsed.matches(&TypeName::parse(name.as_str()).unwrap());
        assert_eq!(matches, documented(&glob, &name), "{glob} against {name}");
        globs.push(parsed.to_regex());
        names.push(name);
        expected.push(matches);
    }
    let matching = expected.iter().filter(|matches| **matches).count();
    assert!(matching > pairs / 25, "hardly any pair matches");
    let sql = "select n ~ g as found, g, n from unnest($1::text[],
        $2::text[]) with ordinality u(g, n, place)
        order by place";
    let rows = fixture.client.query(sql, &[&globs, &names]).await.unwrap();
    for (row, expected) in rows.iter().zip(expected) {
        let found: bool = row.get(0);
        let glob: String = row.get(1);
        let name: String = row.get(2);
        assert_eq!(found, expected, "{glob} against {name}");
    }
}
