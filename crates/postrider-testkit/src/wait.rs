//! Polls for a condition.
//!
//! A fixed sleep is either slow or flaky. Instead, tests name a condition and poll for it. They
//! give up when its state stops changing, so a slow machine gets all the time that it needs.

use std::panic::Location;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// The initial polling interval. Most conditions are met by then.
const FIRST_PAUSE: Duration = Duration::from_millis(5);

/// The maximum polling interval, long enough that polling does not load a two-core machine.
const LONGEST_PAUSE: Duration = Duration::from_millis(100);

/// How many times its patience a wait may last in all. A state that has a clock or a growing log in
/// it never stops changing.
const PATIENCES_MAX: u32 = 10;

/// Calls `check` until it returns `Ok`, and returns that value.
///
/// `what` describes the condition, such as "all events are delivered". `check` returns `Err` with
/// the current state, such as "17 of 20 are delivered". The polling interval grows from 5 to 100
/// ms. Each change of the state counts as progress.
///
/// # Panics
///
/// When the state has not changed for `patience`, also if a check hangs, or after ten times
/// `patience` in all. The message includes `what`, the last state and the caller's location.
///
/// ```
/// use postrider_testkit::wait_until;
/// use std::time::Duration;
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() {
/// let mut polls = 0;
/// let result = wait_until("we have polled three times", Duration::from_secs(5), async || {
///     polls += 1;
///     if polls == 3 { Ok("done") } else { Err(format!("we have polled {polls} times")) }
/// })
/// .await;
/// assert_eq!(result, "done");
/// # }
/// ```
#[track_caller]
pub fn wait_until<T, F>(what: &str, patience: Duration, check: F) -> impl Future<Output = T>
where
    F: AsyncFnMut() -> Result<T, String>,
{
    // `#[track_caller]` does not work on an async function.
    let caller = Location::caller();
    poll(what, patience, check, caller)
}

async fn poll<T, F>(what: &str, patience: Duration, mut check: F, caller: &Location<'_>) -> T
where
    F: AsyncFnMut() -> Result<T, String>,
{
    let begin = Instant::now();
    let mut deadline = begin + patience;
    let mut pause = FIRST_PAUSE;
    let mut state = "the first check did not finish".to_owned();

    loop {
        match timeout_at(deadline, pin!(check())).await {
            Ok(Ok(value)) => return value,
            Ok(Err(now)) if now == state => {}
            Ok(Err(now)) => {
                state = now;
                deadline = (Instant::now() + patience).min(begin + patience * PATIENCES_MAX);
            }
            Err(_) => state.push_str(" (and the last check did not finish)"),
        }

        if Instant::now() >= deadline {
            let waited = begin.elapsed();
            panic!(
                "timed out after {waited:.0?} waiting until {what}; last state: {state} \
                 (at {caller})"
            );
        }

        sleep(pause.min(deadline - Instant::now())).await;
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    #[should_panic(expected = "waiting until the cows come home; last state: 3 of 4 are in (at ")]
    async fn a_timeout_reports_the_last_state() {
        let check = async || Err::<(), _>("3 of 4 are in".to_owned());
        wait_until("the cows come home", Duration::from_millis(30), check).await;
    }

    #[tokio::test]
    #[should_panic(expected = "the last check did not finish")]
    async fn a_hanging_check_times_out() {
        let check = async || std::future::pending::<Result<(), String>>().await;
        wait_until("nothing in particular", Duration::from_millis(30), check).await;
    }

    /// Waits with a patience of a second for a count that grows with each check.
    async fn count_to(end: u32) {
        let mut count = 0;
        let check = async || {
            count += 1;
            (count == end).then_some(()).ok_or(count.to_string())
        };
        wait_until("it has counted", Duration::from_secs(1), check).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_wait_outlasts_its_patience_while_the_state_changes() {
        count_to(50).await;
    }

    #[tokio::test(start_paused = true)]
    #[should_panic(expected = "timed out after 10s")]
    async fn a_state_that_changes_for_ever_times_out_too() {
        count_to(u32::MAX).await;
    }

    #[tokio::test]
    async fn a_met_condition_passes_with_a_zero_timeout() {
        wait_until("it is so", Duration::ZERO, async || Ok(())).await;
    }
}
