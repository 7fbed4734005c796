//! The times of a task's steps, and its panics, for the end of a long output.
//!
//! A viewer of logs may show only their end, so `.ci/run` repeats [`FILE`] after its last task.

use crate::processor_time;
use std::cmp::Reverse;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

const FILE: &str = "target/summary.txt";

/// The times and notes of one task. Steps that run concurrently share it.
#[derive(Debug)]
pub(crate) struct Summary(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    steps: Vec<Row>,
    /// The processor time of this process and its children that the steps have been charged with.
    charged: Duration,
    notes: Vec<String>,
}

/// What something has cost.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Row {
    pub(crate) name: String,
    pub(crate) processor: Duration,
    pub(crate) elapsed: Duration,
}

/// Formats rows under a heading, with the most processor time first.
pub(crate) fn table(heading: &str, mut rows: Vec<Row>) -> String {
    rows.sort_by_key(|row| Reverse(row.processor));

    let mut table = format!("processor   elapsed  {heading}");
    for Row { name, processor, elapsed } in rows {
        let [processor, elapsed] = [processor, elapsed].map(|time| time.as_secs_f64());
        table += &format!("\n{processor:7.1} s {elapsed:7.1} s  {name}");
    }
    table
}

impl Summary {
    /// Begins without the time that Cargo took to build this program, which took over its process.
    pub(crate) fn begin() -> Self {
        Self(Mutex::new(State { charged: processor_time::so_far(), ..State::default() }))
    }

    /// Waits for `step`, and notes its times.
    ///
    /// A command's time counts as this process's once it has been waited for. That happens while
    /// its own step is polled, so concurrent steps are not charged for each other.
    pub(crate) async fn time<T>(&self, name: &str, step: impl Future<Output = T>) -> T {
        let begin = Instant::now();
        let mut processor = Duration::ZERO;

        let mut step = pin!(step);
        let result = poll_fn(|context| {
            let polled = step.as_mut().poll(context);
            processor += self.state().charge();
            polled
        })
        .await;

        self.state().steps.push(Row { name: name.to_owned(), processor, elapsed: begin.elapsed() });
        result
    }

    /// Adds lines below the times.
    pub(crate) fn add(&self, lines: String) {
        self.state().notes.push(lines);
    }

    /// Prints the times and the lines, and saves them.
    pub(crate) fn publish(self) {
        let State { steps, notes, .. } = std::mem::take(&mut *self.state());
        let parts = std::iter::once(table("step", steps)).chain(notes);
        let text = String::from_iter(parts.map(|part| part + "\n"));
        eprint!("\n{text}");

        // The output has the same lines, so the task does not depend on this file.
        let _ = std::fs::write(FILE, text);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Returns the processor time that no step has been charged with yet.
    fn charge(&mut self) -> Duration {
        let total = processor_time::so_far();
        total.saturating_sub(std::mem::replace(&mut self.charged, total))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_row_with_the_most_processor_time_is_first() {
        let row = |name: &str, processor, elapsed| Row {
            name: name.to_owned(),
            processor: Duration::from_millis(processor),
            elapsed: Duration::from_millis(elapsed),
        };

        let expected = "processor   elapsed  step\n  \
                        120.0 s    61.5 s  computes\n    \
                        0.3 s    90.0 s  waits";
        let rows = vec![row("waits", 300, 90_000), row("computes", 120_000, 61_500)];
        assert_eq!(table("step", rows), expected);
    }
}
