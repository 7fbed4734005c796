//! Small random programs of steps and waits, and what each does when nothing interrupts it.
//!
//! Each part gets a number and returns another, so that a wrong result changes all that follows.
//! The whole program has the name `p` and gets 1. The first part inside another has its name with
//! `a` appended, the second with `b`, and the second round of a loop with `c`. A child is a job
//! of the same kind, whose arguments also have the `name` and the `input` of its part.
//!
//! The workers interpret programs. Drivers of other releases use them, so parts may only be added.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::random::Random;
use crate::values::{self, Storage};

/// A part of a program. A `value` is the text of some JSON.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[expect(missing_docs, reason = "the variants describe their fields")]
pub enum Part {
    /// A step whose result is the array of [`next_number`] and `value`.
    Step { value: String },
    /// A short sleep.
    Sleep,
    /// A wait for an event about `program:NUMBER:NAME`, whose data is an array with `value`.
    Wait { value: String },
    /// A step that begins after the step `NAME loser`, and wins because that waits for its end.
    Race { value: String },
    /// One part after the other.
    Sequence { first: Box<Part>, second: Box<Part> },
    /// A part twice.
    Loop { first: Box<Part> },
    /// `first` for an odd number, and otherwise `second`.
    Branch { first: Box<Part>, second: Box<Part> },
    /// Both parts at once. Returns the first number plus twice the second.
    Together { first: Box<Part>, second: Box<Part> },
    /// `first`, a step that fails, and `second` as the handler of that failure.
    Catch { first: Box<Part>, second: Box<Part> },
    /// `first`, and however that ends, `second`. Both get the number, and `first` returns one.
    Finally { first: Box<Part>, second: Box<Part> },
    /// A wait for a type and a glob, whose filter passes over an earlier event `program.decoy`.
    Either { value: String },
    /// A wait until the driver answers a `check` with `done`. Its result is an array with `value`.
    Until { value: String },
    /// A step that fails both of its own attempts, which discards its job.
    Failure,
    /// `first`, a [`Part::Failure`], and `second` as the handler of that failure.
    Compensate { first: Box<Part>, second: Box<Part> },
    /// A part in a child.
    Call { first: Box<Part> },
    /// The children `first`, `second` and a [`Part::Failure`]. Returns the sum of each number times
    /// its position, in which a failure counts as 1.
    Map { first: Box<Part>, second: Box<Part> },
}

/// Returns the number that a step computes from its input.
#[must_use]
pub fn next_number(name: &str, number: u32) -> u32 {
    (number * 31 + name.len() as u32) % 1009
}

/// A job of the load `programs`, and what it must do.
pub(crate) struct Program {
    /// The job's arguments.
    pub(crate) arguments: String,
    /// The number that each step gets, by its name.
    pub(crate) inputs: BTreeMap<String, u32>,
    /// The results of steps and waits by name, and the job's `arguments`, `progress` and `output`.
    pub(crate) values: BTreeMap<String, String>,
    /// The names of the waits.
    pub(crate) waits: Vec<String>,
}

impl Program {
    /// Returns the program with this number, which is the same in every call.
    pub(crate) fn new(seed: u64, number: u64) -> Self {
        let random = &mut Random::new(seed, &format!("program {number}"));

        // The last sleep makes every program run again with all its results stored.
        let first = generate(random, 3);
        let whole = Part::Sequence { first, second: Box::new(Part::Sleep) };
        let value = values::generate(random, Storage::Jsonb);

        let text = serde_json::to_string(&whole).unwrap_or_default();
        let mut program = Self {
            arguments: format!(r#"{{"number":{number},"program":{text},"value":{value}}}"#),
            inputs: BTreeMap::new(),
            values: BTreeMap::new(),
            waits: Vec::new(),
        };

        let result = program.perform(&whole, "p", 1);
        program.values.insert("output".into(), format!("[{result},{value}]"));
        program.values.insert("progress".into(), format!("[{value}]"));
        program.values.insert("arguments".into(), value);
        program
    }

    fn perform(&mut self, part: &Part, name: &str, number: u32) -> u32 {
        let [a, b, c] = ['a', 'b', 'c'].map(|letter| format!("{name}{letter}"));

        match part {
            Part::Step { value } => self.step(name, number, value),
            Part::Sleep | Part::Failure => number,
            Part::Wait { value } | Part::Either { value } | Part::Until { value } => {
                self.waits.push(name.into());
                self.values.insert(name.into(), format!("[{value}]"));
                number
            }
            Part::Race { value } => {
                self.step(&format!("{name} loser"), number, value);
                self.step(name, number, value)
            }
            Part::Sequence { first, second }
            | Part::Catch { first, second }
            | Part::Compensate { first, second } => {
                let number = self.perform(first, &a, number);
                self.perform(second, &b, number)
            }
            Part::Loop { first } => {
                let number = self.perform(first, &a, number);
                self.perform(first, &c, number)
            }
            Part::Branch { first, .. } if number % 2 == 1 => self.perform(first, &a, number),
            Part::Branch { second, .. } => self.perform(second, &b, number),
            Part::Together { first, second } => {
                self.perform(first, &a, number) + 2 * self.perform(second, &b, number)
            }
            Part::Call { first } => self.perform(first, &a, number),
            Part::Map { first, second } => {
                self.perform(first, &a, number) + 2 * self.perform(second, &b, number) + 3
            }
            Part::Finally { first, second } => {
                self.perform(second, &b, number);
                self.perform(first, &a, number)
            }
        }
    }

    fn step(&mut self, name: &str, number: u32, value: &str) -> u32 {
        let result = next_number(name, number);
        self.inputs.insert(name.into(), number);
        self.values.insert(name.into(), format!("[{result},{value}]"));
        result
    }
}

fn generate(random: &mut Random, depth: u32) -> Box<Part> {
    if depth == 0 || random.one_in(2 * depth) {
        return Box::new(match random.between(1, 8) {
            1..=3 => Part::Step { value: values::generate(random, Storage::Text) },
            4 => Part::Race { value: values::generate(random, Storage::Text) },
            5 => Part::Sleep,
            6 => Part::Either { value: values::generate(random, Storage::Jsonb) },
            7 => Part::Until { value: values::generate(random, Storage::Jsonb) },
            _ => Part::Wait { value: values::generate(random, Storage::Jsonb) },
        });
    }

    let is_together = random.one_in(4);
    let first = generate(random, depth - 1);
    let second = generate(random, depth - 1);

    Box::new(match random.between(1, 8) {
        _ if is_together => Part::Together { first, second },
        1 => Part::Sequence { first, second },
        2 => Part::Loop { first },
        3 => Part::Branch { first, second },
        4 => Part::Catch { first, second },
        5 => Part::Finally { first, second },
        6 => Part::Compensate { first, second },
        7 => Part::Call { first },
        _ => Part::Map { first, second },
    })
}
