//! The format of `.world` files.
//!
//! A directive starts in the first column, and its body is indented. In a list of steps, each step
//! is indented by two spaces and continues on lines with more. Directives before the first schedule
//! apply to all schedules. Lines that start with `#` are comments. [`super::text`] explains the
//! placeholders in SQL.
//!
//! | Directive | Body |
//! |---|---|
//! | `once` | SQL that prepares the database. |
//! | `define NAME` | The text of `{NAME}`. |
//! | `schedule NAME` | None; starts a schedule. |
//! | `setup`, `recover` | Steps that run before and after each interleaving. |
//! | `actor NAME` | The steps of one connection. A bar between spaces separates alternatives. |
//! | `script NAME` | Steps for `actor OTHER runs NAME`. |
//! | `large actor …` | An actor of the large worlds only. |
//! | `always TEXT`, `finally TEXT` | A query for violations, run after each step or the recovery. |
//! | `sometimes TEXT` | A query that must return a row after at least one interleaving. |
//! | `patch TARGET` | `- old` and `+ new` text of a statement, `function()` or file. |
//! | `broken TARGET` | A patch, and after `= ` part of the finding that it must cause. |
//!
//! A patch of a statement applies to its compiled text, in which parts are expanded, but it names
//! parameters as the source does.
//!
//! An error is a finding, unless the actor has the line `may fail SQLSTATE`: it then rolls back and
//! stops. With the line `times out`, no other actor moves while this one waits for a lock.

use std::collections::HashMap;

#[derive(Clone, Default)]
pub(super) struct Schedule {
    pub(super) name: String,
    pub(super) once: Vec<String>,
    pub(super) definitions: HashMap<String, String>,
    pub(super) setup: Vec<String>,
    pub(super) recover: Vec<String>,
    pub(super) actors: Vec<Actor>,
    pub(super) always: Vec<Invariant>,
    pub(super) finally: Vec<Invariant>,
    pub(super) sometimes: Vec<Invariant>,
    pub(super) patches: Vec<Patch>,
    pub(super) broken: Vec<Patch>,
}

#[derive(Clone, Default)]
pub(super) struct Actor {
    pub(super) name: String,
    /// The alternatives of each step.
    pub(super) steps: Vec<Vec<String>>,
    pub(super) may_fail: Vec<String>,
    pub(super) times_out: bool,
}

#[derive(Clone)]
pub(super) struct Invariant {
    pub(super) name: String,
    pub(super) query: String,
}

#[derive(Clone)]
pub(super) struct Patch {
    pub(super) target: String,
    pub(super) caught_by: String,
    pub(super) old: String,
    pub(super) new: String,
}

impl Patch {
    fn parse(target: &str, body: &str) -> Self {
        let part = |sign: char| {
            let found = body.lines().find_map(|line| line.trim().strip_prefix(sign));
            found.unwrap_or_default().trim().to_owned()
        };
        Self { target: target.to_owned(), old: part('-'), new: part('+'), caught_by: part('=') }
    }

    pub(super) fn apply(&self, text: &str) -> String {
        let Self { target, old, new, .. } = self;
        assert!(text.contains(old), "`{target}` no longer contains `{old}`; update its patch");
        text.replace(old, new)
    }
}

pub(super) fn parse(text: &str, is_large: bool) -> Vec<Schedule> {
    let mut schedules = vec![Schedule::default()];
    let mut scripts = HashMap::new();
    for block in blocks(text, " ") {
        let (head, body) = block.split_once('\n').unwrap_or((&block, ""));
        let head = match head.strip_prefix("large ") {
            Some(_) if !is_large => continue,
            rest => rest.unwrap_or(head),
        };
        let (directive, name) = head.split_once(' ').unwrap_or((head, ""));
        if directive == "schedule" {
            schedules.push(Schedule { name: name.to_owned(), ..schedules[0].clone() });
            continue;
        }
        let schedule = schedules.last_mut().unwrap();
        let invariant = || Invariant { name: name.to_owned(), query: body.to_owned() };
        match directive {
            "once" => schedule.once.push(body.to_owned()),
            "define" => drop(schedule.definitions.insert(name.to_owned(), body.trim().to_owned())),
            "setup" => schedule.setup.extend(steps(body)),
            "recover" => schedule.recover.extend(steps(body)),
            "script" => drop(scripts.insert(name.to_owned(), body.to_owned())),
            "actor" => schedule.actors.push(match name.split_once(" runs ") {
                Some((name, script)) => actor(name, scripts.get(script).expect(script)),
                None => actor(name, body),
            }),
            "always" => schedule.always.push(invariant()),
            "finally" => schedule.finally.push(invariant()),
            "sometimes" => schedule.sometimes.push(invariant()),
            "patch" => schedule.patches.push(Patch::parse(name, body)),
            "broken" => schedule.broken.push(Patch::parse(name, body)),
            _ => panic!("unknown directive `{head}`"),
        }
    }
    schedules.split_off(1)
}

/// Joins each line that starts with `indent` to the line before it.
fn blocks(text: &str, indent: &str) -> Vec<String> {
    let mut blocks: Vec<String> = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match blocks.last_mut() {
            Some(block) if line.starts_with(indent) => block.extend(["\n", line]),
            _ => blocks.push(line.to_owned()),
        }
    }
    blocks
}

fn steps(body: &str) -> Vec<String> {
    let on_one_line = |step: &String| step.lines().map(str::trim).collect::<Vec<_>>().join(" ");
    blocks(body, "   ").iter().map(on_one_line).collect()
}

fn actor(name: &str, body: &str) -> Actor {
    let mut actor = Actor { name: name.to_owned(), ..Actor::default() };
    for step in steps(body) {
        match step.strip_prefix("may fail ") {
            Some(code) => actor.may_fail.push(code.to_owned()),
            None if step == "times out" => actor.times_out = true,
            None => actor.steps.push(step.split(" | ").map(str::to_owned).collect()),
        }
    }
    actor
}
