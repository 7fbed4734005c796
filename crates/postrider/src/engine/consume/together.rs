//! Runs the jobs that a claim took from a batched subscription, and settles them together.
//!
//! A claim takes whole batches, so it may bring more jobs than there are free slots. Each slot then
//! passes from one call to the next. Settling a part of a batch splits its row, so the outcomes are
//! gathered for a moment.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::time::{Instant, interval_at};

use super::series::Successors;
use super::supervisor::{SupervisedJob, Supervisor};
use crate::engine::claim::{Capacity, ReservedSlots};
use crate::engine::lease::Phase;
use crate::engine::settle::SlotAction;

/// How long an outcome waits for those of the other jobs.
const GATHER: Duration = Duration::from_millis(100);
/// How long a job waits for a slot before it returns to pending. Slow handlers thus keep no work
/// from other processes, and a pause or a more urgent job takes effect.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// Makes one call with each list of jobs in `waiting`, in `slots` and in any others that are free.
/// Each of the `successors` gets a call after its predecessor.
pub(super) async fn run(
    supervisor: Arc<Supervisor>,
    capacity: Arc<Capacity>,
    mut waiting: VecDeque<Vec<SupervisedJob>>,
    mut successors: Successors,
    mut slots: Vec<ReservedSlots>,
) {
    let supervisor = &*supervisor;
    let began = Instant::now();
    let mut running = FuturesUnordered::new();
    let mut ended = Vec::new();
    let mut settle_timer = interval_at(began + GATHER, GATHER);
    let free_slot = || Some(capacity.reserve(1)).filter(|slot| slot.count() > 0);

    loop {
        while !waiting.is_empty()
            && let Some(slot) = slots.pop().or_else(free_slot)
            && let Some(mut jobs) = waiting.pop_front()
        {
            // The first job of a call carries its slot.
            jobs[0].result.resources.slot = SlotAction::Release(Some(slot));
            running.push(async move {
                supervisor.run(&mut jobs).await;
                jobs
            });
        }

        let ended_call: Option<Vec<SupervisedJob>> = tokio::select! {
            biased;
            _ = settle_timer.tick() => None,
            jobs = running.next() => match jobs {
                None => break,
                jobs => jobs,
            },
        };

        if let Some([job]) = ended_call.as_deref() {
            let goes_on = job.result.end.is_done() && !job.result.may_be_settled;
            waiting.extend(successors.next_after(job, goes_on, &mut ended).map(|next| vec![next]));
        }

        let may_start = supervisor.session.status.read(|status| {
            status.phase == Phase::Working && !status.is_expired() && began.elapsed() < WAIT_MAX
        });
        if !may_start {
            ended.extend(waiting.drain(..).flatten());
        }

        let Some(mut jobs) = ended_call else {
            supervisor.send_to_settler(ended.drain(..));
            continue;
        };

        // A waiting call gets the slot at once, without waiting for the settler to release it.
        if !waiting.is_empty()
            && let SlotAction::Release(slot) = &mut jobs[0].result.resources.slot
        {
            slots.extend(slot.take());
        }
        ended.append(&mut jobs);
    }

    let unstarted = waiting.into_iter().flatten().chain(successors.into_rest());
    supervisor.send_to_settler(ended.into_iter().chain(unstarted));
}
