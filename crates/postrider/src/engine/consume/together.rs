//! Runs the jobs that a claim took from a batched subscription, and settles them together.
//!
//! They may be more than the free slots, so each slot passes from one attempt to the next. Settling
//! a part of a batch splits its row, so outcomes are gathered for a moment.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::time::{Instant, interval_at};

use super::supervisor::{Charge, Supervisor};
use crate::engine::claim::{Capacity, Reserved};
use crate::engine::lease::Phase;
use crate::engine::settle::Then;

/// How long an outcome waits for those of the other jobs.
const GATHER: Duration = Duration::from_millis(100);
/// How long a job waits for a slot before it returns to pending. Slow handlers thus keep no work
/// from other processes, and a pause or a more urgent job takes effect.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// Makes one attempt at each list of `waiting`, in `slots` and in any others that are free.
pub(super) async fn run(
    supervisor: Arc<Supervisor>,
    capacity: Arc<Capacity>,
    mut waiting: VecDeque<Vec<Charge>>,
    mut slots: Vec<Reserved>,
) {
    let supervisor = &*supervisor;
    let began = Instant::now();
    let mut running = FuturesUnordered::new();
    let mut ended = Vec::new();
    let mut gathered = interval_at(began + GATHER, GATHER);
    let free_slot = || Some(capacity.reserve(1)).filter(|slot| slot.count() > 0);
    loop {
        while !waiting.is_empty()
            && let Some(slot) = slots.pop().or_else(free_slot)
            && let Some(mut jobs) = waiting.pop_front()
        {
            jobs[0].then = Then::Release(Some(slot));
            running.push(async move {
                supervisor.run(&mut jobs).await;
                jobs
            });
        }
        let next = tokio::select! {
            biased;
            _ = gathered.tick() => None,
            jobs = running.next() => match jobs {
                None => break,
                jobs => jobs,
            },
        };
        let may_start = supervisor.session.status.read(|status| {
            status.phase == Phase::Working && !status.is_expired && began.elapsed() < WAIT_MAX
        });
        if !may_start {
            ended.extend(waiting.drain(..).flatten());
        }
        let Some(mut jobs) = next else {
            supervisor.settle(ended.drain(..));
            continue;
        };
        if let (Then::Release(slot), false) = (&mut jobs[0].then, waiting.is_empty()) {
            slots.extend(slot.take());
        }
        ended.append(&mut jobs);
    }
    supervisor.settle(ended.into_iter().chain(waiting.into_iter().flatten()));
}
