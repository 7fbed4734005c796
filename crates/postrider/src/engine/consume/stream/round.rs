//! The round that is part of a fan-out.
//!
//! One transaction fans out, leases the new jobs of the session's streams to it, and completes the
//! rows that the sinks have finished since the last round. The statements that read the new jobs
//! are sent along, and run after the commit. A fan-out that cannot lease a stream's jobs leaves
//! them pending, for the owner's next claim. Once that has taken the last of them, this way works
//! again.

use std::sync::Arc;

use tokio::sync::{OwnedMutexGuard, OwnedRwLockReadGuard};

use super::owner::Turn;
use super::{Intake, Owner};
use crate::Error;
use crate::engine::lease::Phase;
use crate::store::{BatchRow, Fanned, OwedScan, StreamOffer};

/// The floors of the shared lanes are raised after this many jobs.
const FLOOR_STEP: usize = 2_000;

/// The session's turn, with the slots that it offers to a fan-out.
pub(crate) struct Round {
    owner: Arc<Owner>,
    turn: OwnedMutexGuard<Turn>,
    intakes: Vec<Intake>,
    has_limited_queue: bool,
    /// Whether it is known what the fan-out has leased. If not, a lease may have been lost.
    is_answered: bool,
    #[expect(dead_code, reason = "keeps a recovery from starting until the round is over")]
    admitted: OwnedRwLockReadGuard<()>,
}

impl Owner {
    /// Begins a round for a fan-out, unless another is under way or no stream could take its jobs.
    pub(crate) fn offer(self: Arc<Self>) -> Option<Round> {
        let turn = Arc::clone(&self.turn).try_lock_owned().ok()?;
        let is_working =
            self.status.read(|status| status.phase == Phase::Working && !status.is_expired());
        let is_in_doubt = self.leases.may_have_lost_claim() || turn.settler.retry_at().is_some();
        if !is_working || is_in_doubt || !turn.riders.is_empty() {
            return None;
        }

        let intakes =
            Vec::from_iter(self.streams().iter().filter_map(|stream| stream.intake().ok()));
        let admitted = self.leases.admit_starts().filter(|_| !intakes.is_empty())?;
        let has_limited_queue = intakes.iter().any(|intake| intake.slots.has_global_limit());
        Some(Round { owner: self, turn, intakes, has_limited_queue, is_answered: false, admitted })
    }
}

impl Round {
    /// Fans out, and puts the jobs that the fan-out has leased into their lines.
    pub(crate) async fn fan_out(mut self, scan: OwedScan<'_>) -> Result<Fanned, Error> {
        let offer = self.describe();
        let owner = Arc::clone(&self.owner);
        let (fanned, handed) = owner.store.fan_out_to_owner(scan, &offer).await?;
        let Some(handed) = handed else {
            // The fan-out has committed, or met undeclared types and done nothing.
            self.is_answered = !fanned.undeclared.is_empty();
            return Ok(Fanned { has_started_all: false, ..fanned });
        };

        let Turn { settler, riders, leased_above_floors, .. } = &mut *self.turn;
        if handed.has_completed {
            settler.note_completed(std::mem::take(riders));
        }
        if offer.raises_floors {
            *leased_above_floors = 0;
        }

        for intake in std::mem::take(&mut self.intakes) {
            let read = async {
                let jobs =
                    owner.store.read_handed(owner.session(), intake.stream.id, &handed).await?;
                self.turn.leased_above_floors += jobs.len();
                owner.receive(intake, jobs).await
            };
            if let Err(error) = read.await {
                tracing::debug!(%error, "could not read the jobs that a fan-out started");
                return Ok(Fanned { has_started_all: false, ..fanned });
            }
        }

        self.is_answered = true;
        Ok(fanned)
    }

    /// Takes the ends that ride along, and tells the fan-out what the streams would take.
    fn describe(&mut self) -> StreamOffer {
        let mut offer = StreamOffer {
            session: self.owner.session(),
            raises_floors: self.turn.leased_above_floors >= FLOOR_STEP,
            ..StreamOffer::default()
        };

        for Intake { stream, slots, last_token } in &self.intakes {
            offer.streams.push(stream.id);
            offer.rooms.push(i32::try_from(slots.count()).unwrap_or(i32::MAX));
            offer.last_tokens.push(*last_token);

            let line = &mut stream.state().line;
            offer.keys_away.extend(line.keys_away());
            line.take_riders(&mut self.turn.riders);
        }

        let rows = self.turn.riders.iter().filter_map(|end| end.batch);
        offer.completed = Vec::<BatchRow>::from_iter(rows);
        offer.completed.sort_unstable();
        offer.completed.dedup();
        offer
    }
}

impl Drop for Round {
    /// Leaves to the owner's task whatever the fan-out has not done, also if it was cancelled.
    fn drop(&mut self) {
        self.intakes.clear();
        if self.has_limited_queue {
            self.owner.offer_unused_slots();
        }
        if !self.is_answered {
            self.owner.suspect_lost_jobs();
        }
        if !self.turn.riders.is_empty() || self.owner.has_news() {
            self.owner.signals.wakes.stream_ends.notify_one();
        }
    }
}

impl Owner {
    fn has_news(&self) -> bool {
        self.streams().iter().any(|stream| stream.state().line.has_news())
    }
}
