//! Runs the engine's statements by hand, with named arguments, so that no test depends on the
//! number of a parameter.
//!
//! Arguments are written as `session => md5('a')::uuid, jobs_max => 9`. `clock_shift` defaults to
//! 0. Any other missing name panics, and so does an unknown one.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use postrider::{Schema, for_tests};
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Row};

use crate::fixture::Fixture;

/// The suffix under which the worlds prepare a second, pausing copy of a statement.
pub(crate) const PAUSED: &str = "_paused";

static ALL: LazyLock<Vec<Statement>> = LazyLock::new(|| {
    for_tests::statements(&Schema::default()).into_iter().map(Statement).collect()
});

/// The arguments that a test may leave out: the clock is not shifted, and no stream is owned.
const DEFAULTS: [(&str, &str); 6] = [
    ("clock_shift", "0"),
    ("streams", "null"),
    ("rooms", "null"),
    ("last_token", "null"),
    ("last_tokens", "null"),
    ("keys_away", "null"),
];

/// A statement of the engine, for the default schema.
#[derive(Clone)]
pub(crate) struct Statement(for_tests::Statement);

impl std::ops::Deref for Statement {
    type Target = for_tests::Statement;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl Statement {
    pub(crate) fn all() -> &'static [Self] {
        &ALL
    }

    pub(crate) fn find(name: &str) -> Option<&'static Self> {
        ALL.iter().find(|statement| statement.name == name)
    }

    pub(crate) fn named(name: &str) -> &'static Self {
        Self::find(name).unwrap_or_else(|| panic!("no statement is named {name}"))
    }

    pub(crate) fn with_text(&self, text: String) -> Self {
        Self(for_tests::Statement { text, ..self.0.clone() })
    }

    /// Replaces `old` by `new` in the compiled text. Both may refer to parameters as `:name`.
    pub(crate) fn patched(&self, old: &str, new: &str) -> Self {
        let numbered = self.numbered(old);
        assert!(self.text.contains(&numbered), "`{}` lacks `{old}`; update its patch", self.name);

        self.with_text(self.text.replace(&numbered, &self.numbered(new)))
    }

    fn numbered(&self, sql: &str) -> String {
        let mut pieces = sql.split(':');
        let mut numbered = pieces.next().unwrap_or_default().to_owned();

        for piece in pieces {
            let name = leading_name(piece);
            let index = self.parameters.iter().position(|parameter| *parameter == name);
            match index.filter(|_| !numbered.ends_with(':')) {
                Some(index) => numbered += &format!("${}{}", index + 1, &piece[name.len()..]),
                None => numbered.extend([":", piece]),
            }
        }
        numbered
    }

    /// Returns the SQL that prepares the statement under `name`, with its declared types.
    pub(crate) fn prepare_as(&self, name: &str) -> String {
        let types = parenthesized(self.types.iter().map(Type::name));
        format!("prepare {name}{types} as {}", self.text)
    }

    /// Turns named arguments into the list that follows `execute NAME`.
    pub(crate) fn arguments(&self, named: &str) -> String {
        let statement = self.name;
        let mut given = BTreeMap::new();
        for argument in split_list(named).0 {
            let Some((name, value)) = argument.split_once("=>") else {
                panic!("{statement}: the argument `{argument}` has no name");
            };

            let name = name.trim();
            assert!(self.parameters.contains(&name), "{statement} has no parameter `{name}`");
            assert!(given.insert(name, value.trim()).is_none(), "{statement} got `{name}` twice");
        }

        for (name, value) in DEFAULTS {
            given.entry(name).or_insert(value);
        }
        let value_of = |name: &&str| match given.get(name) {
            Some(value) => *value,
            None => panic!("{statement} needs the argument `{name}`"),
        };
        parenthesized(self.parameters.iter().map(value_of))
    }

    /// Returns a list like [`Self::arguments`] of nulls, which suffice for a generic plan.
    pub(crate) fn nulls(&self) -> String {
        parenthesized(self.parameters.iter().map(|_| "null"))
    }

    /// Returns a condition on `pg_stat_activity` that holds for a backend that runs the statement.
    /// The view truncates a query, so this compares only the first line.
    pub(crate) fn is_running(&self) -> String {
        let first_line = self.text.lines().next().unwrap_or_default();
        format!("starts_with(query, $line${first_line}$line$)")
    }

    /// Runs the statement once, and leaves nothing prepared.
    pub(crate) async fn query(&self, client: &Client, named: &str) -> Vec<Row> {
        client.batch_execute(&self.prepare_as("once")).await.unwrap();
        let rows = client.query(&format!("execute once{}", self.arguments(named)), &[]).await;
        let rows = rows.unwrap_or_else(|error| panic!("{}({named}): {error:?}", self.name));

        client.batch_execute("deallocate once").await.unwrap();
        rows
    }

    pub(crate) async fn query_one(&self, client: &Client, named: &str) -> Row {
        let mut rows = self.query(client, named).await;
        assert_eq!(rows.len(), 1, "the rows of {}({named})", self.name);
        rows.remove(0)
    }
}

impl Fixture {
    /// Runs SQL that executes prepared statements of the engine with named arguments.
    pub(crate) async fn execute(&self, sql: &str) {
        self.sql(&positional(sql)).await;
    }
}

/// Puts the arguments of each `execute NAME(…)` of an engine's statement into the server's order.
pub(crate) fn positional(sql: &str) -> String {
    let mut result = String::new();
    let mut rest = sql;

    while let Some((before, call)) = rest.split_once("execute ") {
        let name = leading_name(call);
        result.extend([before, "execute ", name]);
        rest = &call[name.len()..];

        let Some(statement) = Statement::find(name.trim_end_matches(PAUSED)) else { continue };
        let mut named = "";
        if let Some(list) = rest.strip_prefix('(') {
            named = &list[..split_list(list).1];
            rest = list[named.len()..].strip_prefix(')').expect("a closing parenthesis");
        }
        result += &statement.arguments(named);
    }
    result + rest
}

/// Splits `list` at its outermost commas. Also returns where it ends: at an unmatched closing
/// parenthesis, if it has one.
fn split_list(list: &str) -> (Vec<&str>, usize) {
    let mut items = Vec::new();
    let mut start = 0;
    let mut end = list.len();
    let mut depth = 0;
    let mut is_quoted = false;

    for (offset, character) in list.char_indices() {
        match character {
            '\'' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            ')' if depth == 0 => {
                end = offset;
                break;
            }
            '(' | '[' => depth += 1,
            ')' | ']' => depth -= 1,
            ',' if depth == 0 => {
                items.push(&list[start..offset]);
                start = offset + 1;
            }
            _ => {}
        }
    }

    items.extend(Some(&list[start..end]).filter(|last| !last.trim().is_empty()));
    (items, end)
}

fn leading_name(text: &str) -> &str {
    text.split(|next: char| !next.is_alphanumeric() && next != '_').next().unwrap_or_default()
}

/// PostgreSQL refuses empty parentheses in `prepare` and `execute`, so an empty list has none.
fn parenthesized<'a>(items: impl Iterator<Item = &'a str>) -> String {
    let list = Vec::from_iter(items).join(", ");
    if list.is_empty() { list } else { format!("({list})") }
}

#[test]
fn named_arguments_are_ordered_and_a_missing_or_unknown_name_fails() {
    let reversed =
        "execute fanout_behind(events_max => f(1, 2), keys_max => ',)'); execute other(1)";
    assert_eq!(positional(reversed), "execute fanout_behind(',)', f(1, 2), 0); execute other(1)");

    for (named, expected) in [
        ("keys_max => 1", "needs the argument `events_max`"),
        ("keys_max => 1, events_max => 2, below => 3", "has no parameter `below`"),
        ("keys_max => 1, events_max => 2, keys_max => 3", "got `keys_max` twice"),
        ("1, 2", "has no name"),
    ] {
        let panic = std::panic::catch_unwind(|| Statement::named("fanout_behind").arguments(named));
        let message = panic.unwrap_err().downcast::<String>().unwrap();
        assert!(message.contains(expected), "{message}");
    }
}
