//! Runs a handler against the record of one job, up to where real work would begin.
//!
//! Code that comes to its job's open wait before a stored step may have moved that wait, which is
//! harmless, or have lost the step. Only the code behind the wait can tell, so such a job is run
//! again as if the wait had ended.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use postrider_core::{Backoff, Outcome};

use super::call::{CallContext, CallExit, StopReason};
use super::checkpoints::{Purpose, Suspension, Trial, WaitEnd};
use super::consumer::{Consumer, JobInput};
use super::task::CallTask;
use crate::engine::settle::AttemptEnd;
use crate::model::difference::DifferenceKind;
use crate::model::rehearsal::{Forecast, Prospect};
use crate::store::{
    ClaimPolicy, ClaimedJob, EnqueuedJob, JobPayload, JobWithSteps, NO_TOKEN, Store,
};
use crate::{Error, JobLease};

/// How much of an error a finding quotes.
const ERROR_CHARS: usize = 200;
/// How long a worker may take to read the arguments of a schedule.
const READ_WITHIN: Duration = Duration::from_secs(60);

impl JobInput {
    /// Returns a job as a schedule would enqueue it. Its id is the negative of the schedule's.
    fn of_schedule(id: i64, job: EnqueuedJob, kind: &Arc<str>, policy: ClaimPolicy) -> Self {
        Self {
            key: job.key.clone(),
            payload: JobPayload::Enqueued(job),
            subscription: Arc::clone(kind),
            subscription_id: 0,
            database: None,
            attempt: 1,
            is_last_attempt: false,
            is_isolated: false,
            step: 1,
            policy: Arc::new(policy),
            is_replay: false,
            replay_id: None,
            own_key: None,
            made_at: None,
            series: None,
            lease: JobLease { job_id: -id, token: NO_TOKEN },
            versions: None,
            trial: None,
        }
    }
}

/// A handler in a rehearsal.
pub(crate) struct Rehearsed {
    pub(crate) name: Arc<str>,
    pub(crate) consumer: Arc<dyn Consumer>,
    /// For each difference at an open wait, whether the code behind that wait has confirmed it.
    /// That code runs before its time, so it does so for one job only.
    is_confirmed: Mutex<HashMap<String, Arc<tokio::sync::Mutex<bool>>>>,
}

impl Rehearsed {
    pub(crate) fn new(name: &str, consumer: Arc<dyn Consumer>) -> Self {
        Self { name: name.into(), consumer, is_confirmed: Mutex::default() }
    }

    /// Returns what a job with steps would do, or `None` if it has ended since it was listed.
    pub(crate) async fn run(
        &self,
        store: &Store,
        job: &JobWithSteps,
    ) -> Result<Option<Prospect>, Error> {
        let Some((mut prospect, trial)) = self.try_job(store, job, Purpose::Run).await? else {
            return Ok(None);
        };

        if let Prospect::Affected(Forecast::Differs, action) = &prospect
            && trial.has_met_wait()
            && !self.differs_behind_wait(store, job, action).await?
        {
            prospect = Prospect::GoesOn;
        }
        if prospect != Prospect::GoesOn {
            return Ok(Some(prospect));
        }

        Ok(Some(match (trial.missed_events(), trial.dropped_wait()) {
            (Some(action), _) => Prospect::Affected(Forecast::Differs, action),
            (_, Some(name)) => Prospect::Lingers(format!(
                "stay in `{name}`, which the code drops, until that ends or you run `postrider \
                 jobs retry`"
            )),
            _ => Prospect::GoesOn,
        }))
    }

    /// Finds out whether the handler can read the payload of a job without steps.
    pub(crate) async fn read(&self, job: ClaimedJob) -> Prospect {
        match JobInput::of(job, &self.name) {
            Ok(input) => self.call(input, Arc::new(Trial::new(Purpose::Read, Vec::new()))).await,
            Err(unreadable) => failure(&unreadable.chain()),
        }
    }

    /// Finds out whether the handler can read the arguments of a schedule.
    pub(crate) async fn read_schedule(&self, id: i64, job: EnqueuedJob) -> Prospect {
        let policy = ClaimPolicy {
            max_attempts: 1,
            backoff: Backoff::default(),
            timeout: READ_WITHIN,
            first_name: None,
        };
        let input = JobInput::of_schedule(id, job, &self.name, policy);
        self.call(input, Arc::new(Trial::new(Purpose::Read, Vec::new()))).await
    }

    async fn differs_behind_wait(
        &self,
        store: &Store,
        job: &JobWithSteps,
        action: &str,
    ) -> Result<bool, Error> {
        let turn = {
            let mut all = self.is_confirmed.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::clone(all.entry(action.to_owned()).or_default())
        };
        let mut is_confirmed = turn.lock().await;

        // Typed code may be unable to read a made-up event, but can always take a timeout.
        for end in [WaitEnd::AsHoped, WaitEnd::TimedOut] {
            if *is_confirmed {
                break;
            }

            match self.try_job(store, job, Purpose::RunPast(end)).await? {
                Some((Prospect::Affected(Forecast::Fails, _), _)) => {}
                Some((Prospect::Affected(..), _)) => *is_confirmed = true,
                _ => return Ok(false),
            }
        }

        *is_confirmed = true;
        Ok(true)
    }

    async fn try_job(
        &self,
        store: &Store,
        job: &JobWithSteps,
        purpose: Purpose,
    ) -> Result<Option<(Prospect, Arc<Trial>)>, Error> {
        let Some(claimed) = store.job_to_rehearse(job).await? else { return Ok(None) };
        let trial = Arc::new(Trial::new(purpose, store.waits_to_rehearse(job.id).await?));

        let prospect = match JobInput::of(claimed, &self.name) {
            Ok(input) => self.call(input, Arc::clone(&trial)).await,
            Err(unreadable) => failure(&unreadable.chain()),
        };
        Ok(Some((prospect, trial)))
    }

    async fn call(&self, input: JobInput, trial: Arc<Trial>) -> Prospect {
        let timeout = input.policy.timeout;
        let runs_past = matches!(trial.purpose, Purpose::RunPast(_));
        let input = JobInput { trial: Some(trial), ..input };

        let context = CallContext::new(None);
        let consumer = Arc::clone(&self.consumer);
        let mut task = CallTask::spawn(consumer.consume(vec![input], Arc::clone(&context)));
        let exit = tokio::time::timeout(timeout, task.exit()).await;
        let exit = exit.unwrap_or(CallExit::TimedOut(timeout));
        if matches!(exit, CallExit::TimedOut(_)) && context.ask_to_stop(StopReason::Timeout) {
            task.exit_within_grace().await;
        }
        task.abort();

        if let Some(suspension) = context.steps.get().and_then(|steps| steps.suspension.get()) {
            return prospect_of(suspension);
        }
        match task.take_result(&context).await.take_end(0, 1) {
            // A run that has caught up is suspended, so this one has proved nothing.
            Some(AttemptEnd::Outcome(Outcome::Snooze(_))) if runs_past => failure("it has snoozed"),
            Some(
                AttemptEnd::Outcome(Outcome::Done(_) | Outcome::Snooze(_))
                | AttemptEnd::PutOff { .. },
            ) => Prospect::GoesOn,
            Some(AttemptEnd::Stopped(_)) => failure("the worker has stopped"),
            end => {
                let error = end.as_ref().and_then(AttemptEnd::failure);
                failure(error.unwrap_or(&self.consumer.explain(&exit)))
            }
        }
    }
}

fn prospect_of(suspension: &Suspension) -> Prospect {
    match suspension {
        Suspension::Held(found, _) if found.kind == DifferenceKind::LowerVersion => {
            let needed = found.needed_version.unwrap_or_default();
            Prospect::Affected(Forecast::NeedsHigherVersion, format!("wait for version {needed}"))
        }
        Suspension::Held(found, _) => Prospect::Affected(Forecast::Differs, found.action(false)),
        Suspension::Unrehearsable(step) => {
            Prospect::Unknown(format!("run `{step}` again, so the rest is not checked"))
        }
        _ => Prospect::GoesOn,
    }
}

fn failure(error: &str) -> Prospect {
    let line =
        String::from_iter(error.lines().next().unwrap_or_default().chars().take(ERROR_CHARS));
    Prospect::Affected(Forecast::Fails, format!("fail: {line}"))
}
