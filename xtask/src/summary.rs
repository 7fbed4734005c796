//! The times of a task's steps, and its panics, for the end of a long output.
//!
//! A viewer of logs may show only their end, so `.ci/run` repeats [`FILE`] after its last task.

use std::sync::{Mutex, PoisonError};
use std::time::Instant;

const FILE: &str = "target/summary.txt";

/// The lines of one task. Steps that run concurrently share it.
#[derive(Debug, Default)]
pub(crate) struct Summary(Mutex<Vec<String>>);

impl Summary {
    /// Waits for `step`, and notes how long it took.
    pub(crate) async fn time<T>(&self, name: &str, step: impl Future<Output = T>) -> T {
        let begin = Instant::now();
        let result = step.await;
        self.add(format!("{:5.0} s  {name}", begin.elapsed().as_secs_f64()));
        result
    }

    /// Adds lines below those so far.
    pub(crate) fn add(&self, lines: String) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(lines);
    }

    /// Prints the lines, and saves them.
    pub(crate) fn publish(self) {
        let lines = self.0.into_inner().unwrap_or_else(PoisonError::into_inner);
        let text = String::from_iter(lines.iter().flat_map(|line| [line, "\n"]));
        eprint!("\n{text}");

        // The output has the same lines, so the task does not depend on this file.
        let _ = std::fs::write(FILE, text);
    }
}
