//! Generates `docs/reference/sql.md` from the comments and signatures in `sql/functions`.
//!
//! The comment of a function for users starts with `Public API:`, and may end with a list of its
//! arguments. The comment of `refuse` lists the error codes.

use std::collections::BTreeSet;

use postrider_generated::{Page, capitalized, sources};

const PUBLIC: &str = "Public API: ";

/// The title, the guide and the functions of each section.
const SECTIONS: [(&str, &str, &str); 10] = [
    ("Recording events", "recording", "record record_many record_copies lock_key"),
    ("Jobs", "jobs", "enqueue enqueue_many job_details job_status cancel_job"),
    ("Following jobs", "following", "find_job job_log follow_jobs"),
    ("Schedules", "schedules", "set_schedule delete_schedule list_schedules"),
    ("Timers", "timers", "set_timer delete_timer"),
    ("Steps and groups", "steps", "save_step save_step_text close_group cancel_group group_status"),
    ("Handling exactly once", "handlers", "complete complete_many first_time"),
    ("An inbox without an engine", "handlers", "make_partitions forget_inbox"),
    ("Watched tables", "watch", "watch declare_watch unwatch rewatch snapshot_piece"),
    ("Testing", "testing", "recorded enqueued advance_time clear_work require_test_database"),
];

const INTRODUCTION: &str = "\
Any PostgreSQL client can call these functions, and they take effect with its transaction. They are
in the schema `postrider`, unless you chose another. Pass optional arguments by name:

```sql
select postrider.record('order.placed', 'order:42', '{\"amount\": 12}', tenant => 'acme');
```

The schema's owner can call them all. Each function names the other
[database roles](../operating/database.md#roles) that may call it, and its
[error codes](#error-codes).";

const ERRORS: &str = "\
The code is the error's SQLSTATE, and also its constraint name, for drivers that show only that.
The error's column names the argument at fault, and its hint often says what to do.
Its data type is `no_writes` if the transaction had written nothing.

PostgreSQL itself rejects JSON with NUL or a lone surrogate (`22P05`, `22P02`), and JSON that is
nested thousands of levels deep (`54001`). Rust reports both as `Invalid`.";

struct Function<'a> {
    name: &'a str,
    /// The paragraphs of the comment, with each item of a list on one line.
    comment: String,
    /// The text after the parenthesis that opens the arguments.
    definition: &'a str,
}

fn functions(sql: &str) -> Vec<Function<'_>> {
    let parts = Vec::from_iter(sql.split("\ncreate or replace function {schema}."));
    let functions = parts.windows(2).map(|pair| {
        let lines = pair[0].rsplit('\n').map_while(|line| line.strip_prefix("--"));
        let mut lines = Vec::from_iter(lines.map(|line| line.strip_prefix(' ').unwrap_or(line)));
        lines.reverse();
        let (name, rest) = pair[1].split_once('(').unwrap();
        let (definition, _) = rest.split_once("$;\n").unwrap_or((rest, ""));
        Function { name, comment: lines.join("\n").replace("\n  ", " "), definition }
    });
    functions.collect()
}

impl Function<'_> {
    /// Returns the names and meanings in the comment's list.
    fn list(&self) -> impl Iterator<Item = (&str, &str)> {
        self.comment.split("\n- ").skip(1).map(|item| item.split_once(": ").unwrap())
    }

    fn signature(&self) -> String {
        let words = self.definition.split_whitespace().take_while(|word| *word != "language");
        let header = Vec::from_iter(words).join(" ");
        let line = format!("postrider.{}({header}", self.name);
        if line.len() <= 80 {
            return line;
        }
        line.replace('(', "(\n  ").replace(", ", ",\n  ").replace(')', "\n)")
    }

    fn describe(&self, page: &mut Page) {
        let text = self.comment.strip_prefix(PUBLIC).and_then(|text| text.split("\n- ").next());
        let text = text.unwrap_or_else(|| panic!("describe {} after `-- {PUBLIC}`", self.name));
        page.add(capitalized(text));
        page.block("sql", &self.signature());
        let rows = self.list().map(|(name, meaning)| [name.to_owned(), meaning.to_owned()]);
        page.table(["Argument", "Meaning"], rows);
    }
}

/// Returns the functions of the schema that some SQL calls.
fn calls(sql: &str) -> impl Iterator<Item = &str> {
    let names = sql.split("{schema}.").skip(1).filter_map(|rest| Some(rest.split_once('(')?.0));
    names.filter(|name| name.chars().all(|letter| letter.is_alphanumeric() || letter == '_'))
}

/// Returns the error codes that some SQL names.
fn codes(sql: &str) -> impl Iterator<Item = &str> {
    let starts = sql.match_indices("'PR").filter_map(|(at, _)| sql.get(at + 1..at + 6));
    starts.filter(|code| code[2..].parse::<u16>().is_ok())
}

/// Returns whether a function, or one that it calls, raises a code that is not caught on the way.
fn raises(name: &str, code: &str, all: &[Function<'_>]) -> bool {
    let mut open = vec![name];
    let mut seen = BTreeSet::new();
    let handler = format!("sqlstate '{code}'");
    while let Some(name) = open.pop() {
        for function in all.iter().filter(|it| it.name == name && !it.definition.contains(&handler))
        {
            if codes(function.definition).any(|named| named == code) {
                return true;
            }
            open.extend(calls(function.definition).filter(|called| seen.insert(*called)));
        }
    }
    false
}

/// Returns the functions that a database role may execute.
fn granted(role: &str) -> Vec<&'static str> {
    let grants = include_str!("../../sql/parts/operations/privileges.sql");
    let start = format!("('{role}', 'function', '");
    let mut names =
        Vec::from_iter(grants.split(&start).skip(1).filter_map(|it| it.split('\'').next()));
    names.extend((role == "operator").then(|| granted("engine")).into_iter().flatten());
    names
}

fn listed<'a>() -> impl Iterator<Item = &'a str> {
    SECTIONS.into_iter().flat_map(|(.., names)| names.split(' '))
}

fn links<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    let links = names.into_iter().map(|name| format!("[`{name}`](#{})", name.to_lowercase()));
    Vec::from_iter(links).join(", ")
}

fn describe_codes(page: &mut Page, all: &[Function<'_>]) {
    let refuse = all.iter().find(|function| function.name == "refuse").unwrap();
    assert_eq!(
        BTreeSet::from_iter(refuse.list().map(|(code, _)| code)),
        BTreeSet::from_iter(codes(&sources("crates/postrider/sql"))),
        "the comment of `refuse` must describe each code that is raised"
    );
    page.add("## Error codes");
    page.add(ERRORS);
    for (code, meaning) in refuse.list() {
        let arm = format!("Some(\"{code}\") => ");
        let kind = include_str!("../../src/error.rs").split_once(&arm);
        let kind = kind.and_then(|(_, rest)| rest.split(',').next());
        let kind = kind.map(|kind| format!(" In Rust, this is `{kind}`.")).unwrap_or_default();
        page.add(format!("### {code}\n\n{meaning}{kind}"));
        page.add(match links(listed().filter(|name| raises(name, code, all))) {
            none if none.is_empty() => "Only the engine's own statements raise it.".to_owned(),
            names => format!("It can come from {names}."),
        });
    }
}

#[test]
fn the_page_describes_every_function_for_users_and_every_error_code() {
    let [sql, of_library] =
        ["functions", "calls"].map(|it| sources(&format!("crates/postrider/sql/{it}")));
    let all = functions(&sql);
    let known = BTreeSet::from_iter(codes(&sql));
    let marked = all.iter().filter(|it| it.comment.starts_with(PUBLIC)).map(|it| it.name);
    let internal = ["citus", "tenant_move"]
        .map(|folder| sources(&format!("crates/postrider/sql/calls/{folder}")))
        .concat();
    let called = calls(&of_library).filter(|name| calls(&internal).all(|other| other != *name));
    let for_users = marked.chain(called).chain(granted("producer")).chain(granted("consumer"));
    let unmatched = &BTreeSet::from_iter(for_users) ^ &BTreeSet::from_iter(listed());
    assert!(unmatched.is_empty(), "{unmatched:?} must be in SECTIONS, and have `-- {PUBLIC}`");

    let mut page = Page::new("SQL functions", "the comments in crates/postrider/sql/functions");
    page.add(INTRODUCTION);
    let index = SECTIONS.map(|(title, guide, names)| {
        [format!("[{title}](../application/{guide}.md)"), links(names.split(' '))]
    });
    page.table(["Guide", "Functions"], index);
    for (title, _, names) in SECTIONS {
        page.add(format!("## {title}"));
        for name in names.split(' ') {
            page.add(format!("### {name}"));
            all.iter().filter(|it| it.name == name).for_each(|it| it.describe(&mut page));
            let roles = ["producer", "consumer", "engine", "operator"].into_iter();
            let roles = postrider_generated::codes(roles.filter(|it| granted(it).contains(&name)));
            let errors = links(known.iter().copied().filter(|code| raises(name, code, &all)));
            let facts = [("Roles", roles), ("Errors", errors)];
            let facts = facts.iter().filter(|(_, list)| !list.is_empty());
            page.add(
                Vec::from_iter(facts.map(|(label, list)| format!("{label}: {list}."))).join(" "),
            );
        }
    }
    describe_codes(&mut page, &all);
    page.assert_current("docs/reference/sql.md");
}
