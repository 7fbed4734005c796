//! Answers the requests of one run. It sends one statement at a time, so that a job takes one
//! connection however many calls it has open.

mod abandoned;
mod compare;
mod oversights;
mod rehearse;
mod work;

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use serde_json::value::RawValue;

use super::calls::{Call, Calls, Ending, Kind, Stage};
use super::cancellation::Cancellation;
use super::races::RaceResult;
use super::rank::{End, Rank};
use super::record::Record;
use super::rules::{Rules, Verdict};
use super::runners::LastCall;
use super::turns::{Turn, Turns};
use super::{
    Branch, Checkpoints, Place, Reply, Request, StepChange, StepHalt, Suspension, Ticket, Work,
};
use crate::Error;

/// The judge's line to a handler.
pub(in super::super) trait Caller {
    /// Returns the next request, or `None` when the run is over. The future may be dropped.
    fn request(&mut self) -> impl Future<Output = Option<(Request, Option<Ticket>)>> + Send;

    /// Whether [`Caller::request`] would return at once.
    fn has_request(&self) -> bool;

    fn reply(&mut self, ticket: Ticket, reply: Reply);

    /// Asks for a [`Request::Idle`].
    fn probe(&mut self, lingers: bool);

    fn warn(&mut self, words: &str);
}

struct Judge<'a, C> {
    run: &'a Checkpoints,
    caller: &'a mut C,
    calls: Calls,
    turns: Turns,
    cancellation: Cancellation,
    /// The steps whose failure the handler has got since it last began one.
    unhandled: Vec<String>,
    /// The plain step whose error the handler has got since it last began one.
    failed_plain: Option<String>,
    /// The steps whose work the handler has dropped since it last began one.
    abandoned: Vec<String>,
    /// No fewer than the steps that the job has, once they are loaded.
    steps_at_most: Option<usize>,
    /// The renames and drops that have come before the steps were loaded.
    early_changes: Vec<StepChange>,
    /// Whether the handler may have completed the job in its transaction.
    is_completing: bool,
}

/// Answers a handler's requests until its run is over.
pub(in super::super) async fn serve(run: &Checkpoints, caller: &mut impl Caller) {
    let turns = Turns::new(run.host);
    let blocks = run.stops_at_difference || run.is_rehearsal;
    let calls = Calls::new(Record::new(run.version, blocks, run.began, run.policy.timeout));
    let mut judge = Judge {
        run,
        caller,
        calls,
        turns,
        cancellation: Cancellation::default(),
        unhandled: Vec::new(),
        failed_plain: None,
        abandoned: Vec::new(),
        steps_at_most: None,
        early_changes: Vec::new(),
        is_completing: false,
    };

    loop {
        // A request that has arrived may change whose turn it is.
        let may_act = judge.turns.needs_no_probes() || !judge.caller.has_request();
        if may_act && let Some(turn) = judge.next_turn() {
            judge.take_turn(turn).await;
            continue;
        }

        let request = match judge.turns.next_at(&judge.calls) {
            Some(at) => tokio::time::timeout_at(at.into(), judge.caller.request()).await,
            None => Ok(judge.caller.request().await),
        };
        match request {
            Ok(Some((request, ticket))) => {
                judge.notice_late_failure(&request).await;
                judge.take_request(request, ticket).await;
            }
            Ok(None) => return,
            Err(_turn_is_due) => {}
        }
    }
}

impl<C: Caller> Judge<'_, C> {
    fn rules(&self) -> Rules<'_> {
        Rules { run: self.run, calls: &self.calls }
    }

    async fn take_request(&mut self, request: Request, ticket: Option<Ticket>) {
        match request {
            Request::Idle => return self.turns.note_idle(),
            Request::Begin { name, work, place } => {
                return self.open_call(name, work, place, ticket).await;
            }

            Request::Save { name, result } if self.resume(&name, ticket) => {
                let saved = self.save(&name, result, false).await;
                self.go_on(&name, saved);
            }
            Request::Fail { name, failure } if self.resume(&name, ticket) => {
                let counted = self.fail(&name, failure).await;
                self.go_on(&name, counted);
            }
            Request::NotYet { name } if self.resume(&name, ticket) => {
                let awaited = self.await_change(&name).await;
                self.go_on(&name, awaited);
            }
            Request::AllChildren { name, children } if self.resume(&name, ticket) => {
                let compared = self.compare_children(&name, &children).await;
                let stage = self.calls.stage_of(&name, Box::new(Work::Children(children)));
                self.go_on(&name, compared.map(|()| stage));
            }
            Request::Write { name, transaction } if self.resume(&name, ticket) => {
                let admitted = self.admit_writer(&name, transaction);
                self.go_on(&name, admitted);
            }
            Request::Save { name, .. }
            | Request::Fail { name, .. }
            | Request::NotYet { name }
            | Request::AllChildren { name, .. }
            | Request::Write { name, .. } => {
                self.reply(ticket, Reply::Halted(StepHalt::not_running(&name)));
            }

            Request::Saved { name } => self.note_saved(&name, ticket),
            Request::Leave { name, has_failed } => {
                self.leave_wait(&name).await;
                if !has_failed {
                    self.note_cancelled(&name);
                }
                self.leave(&name, has_failed);
                self.reply(ticket, Reply::done());
            }
            Request::Abandon { name } => self.note_abandoned(name),
            Request::Park { name, is_parked } => {
                self.calls.get_mut(&name).into_iter().for_each(|call| call.is_parked = is_parked);
            }

            Request::Winner { name } => self.await_winner(&name, ticket),
            Request::Arrive { branch, has_failed } => {
                self.calls.note_arrival(&branch, has_failed);
                self.reply(ticket, Reply::done());
            }

            Request::Results { name, from } => {
                let results = self.results(&name, from).await;
                self.reply(ticket, Reply::of(results));
            }
            Request::Progress(progress) => {
                let reported = self.report_progress(&progress).await;
                self.reply(ticket, Reply::of(reported.map(|()| Box::default())));
            }

            Request::Restart => {
                self.run.suspension.get_or_init(|| Suspension::Until(Instant::now()));
                self.reply(ticket, Reply::Halted(StepHalt::Suspended));
            }
            Request::End { unawaited, has_later_calls } => {
                self.end(Ending { ticket, unawaited, has_later_calls });
            }
            Request::Unawaited { name } => {
                let admitted = self.judge_unawaited(&name).await;
                self.reply(ticket, Reply::of(admitted.map(|()| Box::default())));
            }

            Request::Change(change) => {
                self.change_step(change);
                self.reply(ticket, Reply::done());
            }
            Request::Complete { in_transaction } => {
                self.run.log.flush().await;
                let checked = self.check_completion(in_transaction).await;
                self.reply(ticket, Reply::of(checked.map(|()| Box::default())));
            }
        }
        self.turns.note_activity();
    }

    /// Ends the calls that cannot go on, and returns what to do for the others.
    fn next_turn(&mut self) -> Option<Turn> {
        loop {
            let rules = self.rules();
            let halted = |call: &Call| Some((rules.halt_of(call)?, call.name.clone()));

            // The branches of a race learn of it before the race does.
            let open = &self.calls.open;
            let is_race = |call: &&Call| call.kind == Kind::Race;
            let others = open.iter().filter(|call| !is_race(call));
            match others.chain(open.iter().rev().filter(is_race)).find_map(halted) {
                Some((halt, name)) => self.halt(&name, halt),
                None => return self.turns.next(&self.calls),
            }
        }
    }

    async fn take_turn(&mut self, turn: Turn) {
        match turn {
            Turn::Return(name) => self.return_result(&name),
            Turn::Begin(name) => {
                let begun = self.begin(&name).await;
                self.go_on(&name, begun);
            }
            Turn::Review(name, rival_end) => {
                let reviewed = self.review(&name, rival_end).await;
                self.go_on(&name, reviewed);
            }
            Turn::Decide(decision) if !decision.is_final => self.pass_on_error(decision.winner),
            Turn::Decide(decision) => {
                let decided = self.decide(&decision).await;
                self.go_on(&decision.winner.race, decided);
            }
            Turn::Suspend => {
                // After an error, the next run finds the same news again.
                drop(self.keep_record().await);
                self.suspend(None);
            }
            Turn::Differ => self.give_up_catching_up().await,
            Turn::End => {
                let ticket = self.calls.ending.take().and_then(|ending| ending.ticket);
                self.reply(ticket, Reply::done());
            }
            Turn::Probe { lingers } => {
                self.turns.note_probe(lingers);
                self.caller.probe(lingers);
            }
        }
    }

    async fn open_call(
        &mut self,
        name: String,
        work: Box<Work>,
        place: Place,
        ticket: Option<Ticket>,
    ) {
        let arrived_at = Instant::now();
        self.turns.note_call(place.is_alone);
        if self.turns.needs_no_probes() {
            // An earlier call with this name has failed without a word.
            self.calls.remove(&name);
        }

        let is_running = |step: &String| self.calls.get(step).is_some();
        let mut call = Call {
            kind: Kind::of(&work),
            step: place.step.filter(is_running),
            branch: place.branch,
            stage: Stage::Racing,
            ticket,
            is_parked: false,
            is_cut: false,
            name,
        };

        if let Err(halt) = self.admit(&call, &work).await {
            return self.refuse(&call, halt);
        }
        self.calls.record.note_lag(arrived_at, place.is_alone);
        self.calls.record.note_activity();

        if let Some(ending) = &mut self.calls.ending {
            ending.unawaited.push(call.name.clone());
        }

        // Children that were started are compared with all that the handler has now.
        let name = call.name.clone();
        let needs_parts =
            matches!(*work, Work::ChildrenInParts) && self.calls.record.knows_children_of(&name);
        call.stage = self.calls.stage_of(&name, work);
        self.calls.add(call);
        if needs_parts {
            self.go_on(&name, Ok(Stage::Running { has_attempts: false, transaction: None }));
        }
    }

    async fn admit(&mut self, call: &Call, work: &Work) -> Result<(), StepHalt> {
        self.run.lease()?;
        self.load().await.map_err(|error| StepHalt::of(&call.name, &error))?;
        self.obey(self.rules().admit(call, work))?;

        if let Work::Children(children) = work {
            self.compare_children(&call.name, children).await?;
        }
        if self.run.is_rehearsal {
            Box::pin(self.try_call(&call.name, work)).await?;
        }
        Ok(())
    }

    /// Reads the job's steps when its first begins.
    async fn load(&mut self) -> Result<(), Error> {
        let Some(lease) = self.run.lease.filter(|_| self.steps_at_most.is_none()) else {
            return Ok(());
        };
        let version = (!self.run.is_rehearsal).then_some(self.run.version);
        let steps = self.run.store.load_steps(lease, version).await?;

        self.steps_at_most = Some(steps.finished.len());
        self.cancellation.note(steps.is_job_cancelled);
        self.calls.load(steps);
        self.run.are_used.store(true, Ordering::Release);
        self.note_rollback();

        for change in std::mem::take(&mut self.early_changes) {
            self.change_step(change);
        }
        Ok(())
    }

    fn obey(&mut self, verdict: Verdict) -> Result<(), StepHalt> {
        match &verdict {
            Ok(Some(warning)) => self.caller.warn(warning),
            Err(StepHalt::Mistake(words)) => _ = self.run.mistake.set(words.clone()),
            _ => {}
        }
        verdict.map(drop)
    }

    /// Gives a running call the ticket of its next request. Returns whether there is such a call.
    fn resume(&mut self, name: &str, ticket: Option<Ticket>) -> bool {
        let running =
            self.calls.get_mut(name).filter(|call| matches!(call.stage, Stage::Running { .. }));
        running.map(|call| call.ticket = ticket).is_some()
    }

    /// Moves a call to its next stage, or ends it.
    fn go_on(&mut self, name: &str, next: Result<Stage, StepHalt>) {
        let stage = match next {
            Ok(stage) => stage,
            Err(halt) => return self.halt(name, halt),
        };
        let Some(call) = self.calls.get_mut(name) else { return };

        let is_handlers_turn = matches!(stage, Stage::Running { .. } | Stage::Racing);
        call.stage = stage;
        if is_handlers_turn {
            let ticket = call.ticket.take();
            let kind = call.kind;
            if matches!(kind, Kind::Step | Kind::Condition) {
                let is_new = kind == Kind::Step && self.calls.record.has_caught_up();
                self.run.log.note_work(is_new);
            }
            self.reply(ticket, Reply::Run);
        }
    }

    fn admit_writer(&mut self, name: &str, transaction: String) -> Result<Stage, StepHalt> {
        let call = self.calls.get(name).ok_or_else(|| StepHalt::not_running(name))?;
        let has_attempts = call.has_attempts();

        self.obey(self.rules().admit_writer(call, &transaction))?;
        Ok(Stage::Running { has_attempts, transaction: Some(transaction) })
    }

    /// The step's name stays free, because its transaction may roll back.
    fn note_saved(&mut self, name: &str, ticket: Option<Ticket>) {
        self.run.open.stop_timer(name);
        self.cancellation.outdate();
        if self.resume(name, ticket) {
            self.run.open.note_stored();
            self.run.open.set_at_work(name, false);
            self.calls.record.saved.push(name.to_owned());
            let rank = self.calls.next_rank();
            self.go_on(name, Ok(Stage::Finished(rank)));
            if ticket.is_none() {
                self.return_result(name);
            }
        } else {
            self.reply(ticket, Reply::done());
        }
    }

    fn await_winner(&mut self, name: &str, ticket: Option<Ticket>) {
        match self.calls.get_mut(name).filter(|call| matches!(call.stage, Stage::Racing)) {
            Some(race) => race.ticket = ticket,
            None => self.reply(ticket, Reply::Halted(StepHalt::not_running(name))),
        }
    }

    /// Ends a race without storing it, so that the handler gets the error of this branch.
    fn pass_on_error(&mut self, branch: Branch) {
        let ticket = self.calls.remove(&branch.race).and_then(|race| race.ticket);
        self.reply(ticket, Reply::of(Ok(RaceResult::write(&branch.name))));
        self.turns.note_result();
        self.calls.excuse_race(&branch.race, None);
        self.end_race(&branch.race, Some(branch.name));
    }

    fn leave(&mut self, name: &str, has_failed: bool) {
        self.cancellation.outdate();
        let Some(call) = self.calls.get(name) else {
            // The result was on its way, so the next call with this name gets it.
            self.calls.results.get_mut(name).into_iter().for_each(|it| it.is_returned = false);
            return;
        };

        // The timeout of a step with attempts of its own is counted after the run.
        let is_plain = matches!(call.stage, Stage::Running { has_attempts: false, .. });
        if has_failed && is_plain && !self.calls.is_lost(call.branch.as_ref()) {
            self.run.open.fail(name);
            // No later run repeats a step inside one that has finished.
            if call.kind == Kind::Step && call.step.is_none() && call.branch.is_none() {
                self.failed_plain = Some(name.to_owned());
            }
        }
        self.run.open.stop_timer(name);
        self.halt(name, StepHalt::Closed);
    }

    fn end(&mut self, ending: Ending) {
        let earlier = self.calls.ending.take().and_then(|earlier| earlier.ticket);

        if let Some(warning) = self.rules().abandons_steps() {
            warning.iter().for_each(|words| self.caller.warn(words));
            self.reply(ending.ticket, Reply::done());
            self.calls.ending = Some(Ending { ticket: None, ..ending });
        } else {
            self.reply(ending.ticket.and(earlier), Reply::done());
            self.calls.ending = Some(Ending { ticket: ending.ticket.or(earlier), ..ending });
        }
    }

    fn return_result(&mut self, name: &str) {
        let Some(call) = self.calls.remove(name) else { return };
        let Stage::Finished(rank) = call.stage else { return };
        self.calls.record.pass(name);

        let mut order = None;
        if let Rank::Stored(stored) = rank {
            self.calls.pass(&call, stored);
            order = matches!(call.kind, Kind::Step | Kind::Condition).then_some(stored);
        }

        let Call { name, kind, branch, ticket, .. } = call;
        let mut result = Ok(Box::<RawValue>::default());
        let mut has_failed = false;
        let mut ended_at = self.calls.clock.now();
        if let Some(stored) = self.calls.results.get_mut(&name) {
            stored.is_returned = true;
            result = stored.result.clone();
            has_failed = stored.has_failed;
            ended_at = stored.ended_at;
            self.unhandled.extend(stored.is_unhandled.then(|| name.clone()));
        }

        if let Some(branch) = branch {
            // The calls of a stored race's winner follow, and tell when that has ended.
            let is_stored_race = kind == Kind::Race && matches!(rank, Rank::Stored(_));
            let end = End { at: ended_at, is_of_wait: kind != Kind::Step };
            let end = (!is_stored_race).then_some(end);
            self.calls.note_return_in(&branch, LastCall { name, has_failed }, end);
        }

        // The run that has stored a step has gone on behind it, unless it broke off.
        let has_gone_on =
            kind == Kind::Step && matches!(rank, Rank::Stored(_)) && !self.run.is_retry;
        if self.calls.record.has_branches() && self.calls.may_be_new(rank) && !has_gone_on {
            self.run.log.note_step(true, true);
        }
        self.reply(ticket, Reply::Finished { result, order });
        self.turns.note_result();
    }

    /// Suspends the job until the first of its waits is over, or the backoff of a failed step.
    fn suspend(&self, retry: Option<(String, Duration)>) {
        let now = Instant::now();
        let mut end = retry.as_ref().map(|(_, delay)| now + *delay);
        let mut error = retry.map(|(error, _)| error);

        for call in &self.calls.open {
            let (Stage::Lasting { until, .. } | Stage::Retrying { until, .. }) = call.stage else {
                continue;
            };
            end = Some(end.map_or(until, |end| end.min(until)));
            if let Stage::Retrying { error: failure, .. } = &call.stage {
                error.get_or_insert_with(|| failure.clone());
            }
        }

        let end = end.unwrap_or(now);
        self.run.suspension.get_or_init(|| match error {
            Some(error) => Suspension::Retry { error, delay: end.saturating_duration_since(now) },
            None => Suspension::Until(end),
        });
    }

    /// Ends an open call without a result.
    fn halt(&mut self, name: &str, halt: StepHalt) {
        let Some(call) = self.calls.remove(name) else { return };

        // The handler may go on after this end, and the next run has to get past it again.
        let is_tried = matches!(call.stage, Stage::Running { .. } | Stage::Racing);
        if is_tried && !matches!(halt, StepHalt::Suspended) {
            self.calls.record.pass(name);
            match call.kind {
                Kind::Race => self.calls.excuse_race(name, None),
                _ if self.calls.is_lost(call.branch.as_ref()) => {}
                _ => self.calls.record.allow_repetition(name),
            }
        }

        self.refuse(&call, halt);
        if call.kind == Kind::Race {
            self.end_race(name, None);
        }
    }

    fn refuse(&mut self, call: &Call, halt: StepHalt) {
        if matches!(halt, StepHalt::Suspended) {
            let around = Vec::from_iter(self.calls.steps_around(call).map(|it| it.name.clone()));
            let steps = self.calls.open.iter_mut().filter(|step| around.contains(&step.name));
            steps.for_each(|step| step.is_cut = true);
        }
        self.reply(call.ticket, Reply::Halted(halt));
        self.turns.note_result();
    }

    /// Lets the running steps of a race's losers end without delaying or failing the job.
    fn end_race(&mut self, name: &str, winner: Option<String>) {
        self.calls.end_race(name, winner);

        let is_lost = |call: &&Call| self.calls.is_lost(call.branch.as_ref());
        let losers =
            Vec::from_iter(self.calls.open.iter().filter(is_lost).map(|it| it.name.clone()));
        for loser in losers {
            self.run.open.excuse(&loser);
            self.calls.losers.push(loser);
        }
    }

    fn reply(&mut self, ticket: Option<Ticket>, reply: Reply) {
        self.calls.record.note_activity();
        if self.steps_at_most.is_some() {
            let record = &self.calls.record;
            self.run.log.note_step(record.has_caught_up(), record.has_branches());
        }

        if let Some(ticket) = ticket {
            self.caller.reply(ticket, reply);
            self.turns.note_activity();
        }
    }
}
