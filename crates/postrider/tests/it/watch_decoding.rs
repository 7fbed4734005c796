//! Random writes to random tables: a watch's events match logical decoding exactly and in order.

use std::collections::{BTreeMap, BTreeSet};

use postrider_embedded::{PrivateServer, ServerOptions};
use serde_json::Value;

use crate::fixture::Fixture;

const STATEMENTS: usize = 60;

/// Types whose texts contain no spaces, with some values of each.
const KINDS: [(&str, [&str; 3]); 6] = [
    ("int", ["1", "2", "3"]),
    ("text", ["'a'", "'b'", "'ü'"]),
    ("numeric", ["1.0", "1.00", "2"]),
    ("bool", ["true", "false", "null"]),
    ("int[]", ["'{1,2}'", "'{}'", "null"]),
    ("date", ["'2020-01-01'", "'2020-01-02'", "null"]),
];

/// How a transaction may end.
const ENDS: [&str; 4] = ["commit", "commit", "commit", "rollback"];

/// Small numbers that follow from a seed.
struct Chance(u64);

impl Chance {
    fn below(&mut self, limit: usize) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.0 >> 33).unwrap() % limit
    }

    fn of<'a, T>(&mut self, some: &'a [T]) -> &'a T {
        &some[self.below(some.len())]
    }
}

/// A table: columns `k…` are its key, `v…` the rest.
struct Shape {
    table: String,
    columns: Vec<(String, usize)>,
    keys: usize,
    watched: Vec<String>,
}

impl Shape {
    fn new(seed: u64, chance: &mut Chance) -> Self {
        let keys = 1 + chance.below(2);
        let mut columns: Vec<(String, usize)> =
            (0..keys).map(|place| (format!("k{place}"), chance.below(3))).collect();
        columns.extend((0..=chance.below(4)).map(|place| (format!("v{place}"), chance.below(6))));
        let mut watched: Vec<String> = columns[keys..]
            .iter()
            .filter(|_| chance.below(2) == 0)
            .map(|one| one.0.clone())
            .collect();
        if watched.is_empty() {
            watched.push(columns[keys].0.clone());
        }
        Self { table: format!("t{seed}"), columns, keys, watched }
    }

    fn made(&self) -> String {
        let columns: Vec<String> =
            self.columns.iter().map(|(name, kind)| format!("{name} {}", KINDS[*kind].0)).collect();
        let keys: Vec<&str> = self.columns[..self.keys].iter().map(|one| one.0.as_str()).collect();
        let table = &self.table;
        format!(
            "create table {table} ({}, primary key ({}));
             alter table {table} replica identity full;
             select postrider.watch('{table}', 'order.changed', '{{k0}}', '{{{}}}')",
            columns.join(", "),
            keys.join(", "),
            self.watched.join(",")
        )
    }

    /// A write that may hit no row, many, or a constraint.
    fn write(&self, chance: &mut Chance) -> String {
        let table = &self.table;
        let (name, kind) = chance.of(&self.columns).clone();
        let value = *chance.of(&KINDS[kind].1);
        let (_, first) = self.columns[0];
        let some = format!("where k0 <> {}", chance.of(&KINDS[first].1));
        match chance.below(12) {
            0 => format!("delete from {table} {some}"),
            1 if chance.below(4) == 0 => format!("truncate {table}"),
            1..6 => format!("update {table} set {name} = {value} {some}"),
            _ => {
                let values: Vec<&str> =
                    self.columns.iter().map(|(_, kind)| *chance.of(&KINDS[*kind].1)).collect();
                let keys: Vec<&str> =
                    self.columns[..self.keys].iter().map(|one| one.0.as_str()).collect();
                format!(
                    "insert into {table} values ({}) on conflict ({}) do update set {name} =
                      {value}",
                    values.join(", "),
                    keys.join(", ")
                )
            }
        }
    }
}

/// A change: what was done, the key, the key before if it is another, the changed columns.
type Change = (String, Vec<String>, Option<Vec<String>>, BTreeSet<String>);

/// What a line of `test_decoding` should make of a watched table; none when it changed nothing
/// watched.
fn expected(shape: &Shape, line: &str) -> Option<Change> {
    let (op, rest) = line.split_once(": ").unwrap().1.split_once(": ").unwrap();
    let row = |text: &str| -> BTreeMap<String, String> {
        let cell = |cell: &str| {
            let (name, value) = cell.split_once("]:").unwrap();
            let value = value.trim_matches('\'').to_owned();
            (name.split_once('[').unwrap().0.to_owned(), value)
        };
        // Nothing and null are the same: the log leaves nulls of old rows out.
        text.split(' ').map(cell).filter(|(_, value)| value != "null").collect()
    };
    // Numbers as `told` reads them, which forgets how many zeros end them.
    let plain = |value: &String| match value.parse::<f64>() {
        Ok(number) if value.contains('.') => format!("{number:?}"),
        _ => value.clone(),
    };
    let key = |row: &BTreeMap<String, String>| -> Vec<String> {
        shape.columns[..shape.keys].iter().map(|(name, _)| plain(&row[name])).collect()
    };
    let none = BTreeSet::new;
    match op {
        "INSERT" => Some(("created".to_owned(), key(&row(rest)), None, none())),
        "DELETE" => Some(("deleted".to_owned(), key(&row(rest)), None, none())),
        "TRUNCATE" => Some(("truncated".to_owned(), Vec::new(), None, none())),
        _ => {
            let (old, new) = rest.split_once(" new-tuple: ").unwrap();
            let old = row(old.trim_start_matches("old-key: "));
            let new = row(new);
            let keys = shape.columns[..shape.keys].iter().map(|one| &one.0);
            let differs = |name: &&String| old.get(*name) != new.get(*name);
            let changed: BTreeSet<String> =
                shape.watched.iter().chain(keys).filter(differs).cloned().collect();
            let moved = shape.columns[..shape.keys].iter().any(|one| old[&one.0] != new[&one.0]);
            let old_key = moved.then(|| key(&old));
            (!changed.is_empty()).then(|| ("updated".to_owned(), key(&new), old_key, changed))
        }
    }
}

/// What an event tells.
fn change_of(shape: &Shape, data: &str) -> Change {
    let data: Value = serde_json::from_str(data).unwrap();
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let key = |name: &str| -> Option<Vec<String>> {
        let key = data.get(name)?;
        Some(shape.columns[..shape.keys].iter().map(|(name, _)| text(&key[name])).collect())
    };
    let changed = data.get("changed").and_then(Value::as_array).into_iter().flatten();
    (text(&data["op"]), key("key").unwrap_or_default(), key("old_key"), changed.map(text).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn events_are_what_logical_decoding_says_was_changed() {
    let options = ServerOptions::fast_and_unsafe().setting("wal_level", "logical");
    let server = PrivateServer::start(options).await.unwrap();
    let fixture = Fixture::on(&server).await;
    fixture.declare(&["order.changed"]).await;
    fixture.sql("set search_path = public").await;
    fixture.sql("select pg_create_logical_replication_slot('witness', 'test_decoding')").await;
    let mut all = 0;
    for seed in postrider_testkit::seeds_by_tier(6) {
        let chance = &mut Chance(seed);
        let shape = Shape::new(seed, chance);
        fixture.sql(&shape.made()).await;
        for _ in 0..STATEMENTS / 4 {
            fixture.sql("begin").await;
            for _ in 0..4 {
                fixture.sql("savepoint one").await;
                let broke = fixture.client.batch_execute(&shape.write(chance)).await.is_err();
                if broke || chance.below(6) == 0 {
                    fixture.sql("rollback to one").await;
                }
            }
            fixture.sql(chance.of::<&str>(&ENDS)).await;
        }
        let log = "select data from pg_logical_slot_get_changes('witness', null, null)";
        let mine = format!("table public.{}: ", shape.table);
        let lines = fixture.texts(log).await;
        let changes: Vec<Change> = lines
            .iter()
            .filter(|line| line.starts_with(&mine))
            .filter_map(|line| expected(&shape, line))
            .collect();
        let events = "delete from postrider.event returning data::text";
        let events = format!("with gone as ({events}, seq) select data from gone order by seq");
        let events: Vec<Change> =
            fixture.texts(&events).await.iter().map(|data| change_of(&shape, data)).collect();
        assert_eq!(events, changes, "seed {seed}: {}", shape.made());
        all += events.len();
    }
    assert!(all > 100, "only {all} changes were compared");
    server.stop().await.unwrap();
}
