//! A short notation for histories.
//!
//! Steps are separated by `;` and happen a second apart. An item's name is its key and position, as
//! in `a1`. Items are meant for the recipient `r`. Receivers take the options `by=`, `to=`, `job=`,
//! `attempt=` and `replay=`. A step that starts with `{` is a fact, and one with `[` a transaction
//! in the WAL, with `'` for `"`.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};
use std::{fs, slice};

use postrider_checker::{History, Options, Report, check};
use serde_json::{Value, json};

/// A directory that is removed when dropped.
pub(crate) struct Directory(pub(crate) PathBuf);

impl Directory {
    pub(crate) fn new() -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let name =
            format!("history-{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let path = std::env::temp_dir().join(name);
        fs::create_dir(&path).unwrap();
        Self(path)
    }

    pub(crate) fn history(&self) -> History {
        History::open(slice::from_ref(&self.0)).unwrap()
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        _ = fs::remove_dir_all(&self.0);
    }
}

pub(crate) fn judge(script: &str) -> Report {
    judge_with(script, &Options::default())
}

pub(crate) fn judge_with(script: &str, options: &Options) -> Report {
    let directory = Directory::new();
    fs::write(directory.0.join("all.jsonl"), lines(script).concat()).unwrap();
    check(&directory.history(), options).unwrap()
}

pub(crate) fn lines(script: &str) -> Vec<String> {
    let mut lines = Vec::new();
    let mut second = 0;
    for step in script.split(';').map(str::trim) {
        second += if step == "wait" { 60 } else { 1 };
        for mut fact in facts(step, second) {
            fact["at"] = json!(second * 1_000_000);
            fact["by"] = json!(option(step, "by").unwrap_or("w1"));
            lines.push(format!("{fact}\n"));
        }
    }
    lines
}

fn option<'a>(step: &'a str, name: &str) -> Option<&'a str> {
    step.split(' ').find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
}

fn facts(step: &str, second: i64) -> Vec<Value> {
    let parsed = || serde_json::from_str::<Value>(&step.replace('\'', "\"")).expect(step);
    let number = |name| option(step, name).map(|text| text.parse::<i64>().unwrap());
    let mut words = step.split(' ');
    let verb = words.next().unwrap();
    let item = words.next();
    let to = option(step, "to").unwrap_or("r");
    let delivery = json!({"item": item, "recipient": to, "job": number("job"),
        "attempt": number("attempt"), "replay": option(step, "replay")});
    let fault =
        |effect| json!({"fault_began": {"id": 1, "name": step, "effect": effect, "process": item}});
    vec![match verb {
        _ if step.starts_with('{') => parsed(),
        _ if step.starts_with('[') => json!({"wal": parsed()}),
        "committed" | "rolled_back" | "unknown" | "lost" => {
            let (key, position) = item.unwrap().split_at(1);
            let items = json!([{"item": item, "key": key, "position": position.parse::<u64>().ok(),
                "to": to.split(',').collect::<Vec<_>>()}]);
            let transaction = format!("t{second}");
            return vec![
                json!({"produced": {"transaction": transaction, "items": items}}),
                json!({"ended": {"transaction": transaction, "outcome": verb}}),
            ];
        }
        "ran" => return vec![json!({"started": delivery}), json!({"succeeded": delivery})],
        "started" | "succeeded" | "failed" | "received" | "accepted" | "applied" => {
            json!({verb: delivery})
        }
        "ordered" | "pipelined" | "coalesces" | "exactly_once" | "other_producers" => {
            json!({"recipient": {"name": to, verb: true}})
        }
        "one_per" => json!({"limit": {"recipients": ["r", "s"], "per": item, "running_max": 1}}),
        "retry" | "cancel" | "remove" | "replay" => {
            json!({"operator": {"action": verb, "recipient": to, "item": item}})
        }
        "delay" | "interrupt" | "freeze" => fault(json!(verb)),
        // Loses the last 30 seconds.
        "rewind" => fault(json!({"rewind": {"to": (second - 30) * 1_000_000}})),
        "over" => json!({"fault_ended": {"id": 1}}),
        "stored" => {
            return vec![json!({"stored": item.as_slice()}), json!({"stored_all": {"since": 0}})];
        }
        "owed" | "pending" | "held" | "discarded" | "cancelled" => {
            json!({"incomplete": {"item": item, "recipient": to, "state": verb}})
        }
        "rest" => json!({"at_rest": {}}),
        "wait" => json!({"note": "a minute passes"}),
        _ => panic!("unknown step: {step}"),
    }]
}
