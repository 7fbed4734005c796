//! What a handler asks of the engine for its steps, and what it gets.

use serde_json::value::RawValue;

use super::{StepError, StepHalt};
use crate::model::children::NewChildren;
use crate::model::step_failure::{StepOptions, StepResult};
use crate::model::wait::Wait;

/// Names a request whose reply is awaited.
pub(in super::super) type Ticket = u64;

/// A step, sleep, wait or race is a *call*. It is open from its `Begin` until a reply other than
/// [`Reply::Run`], or until the handler leaves it.
pub(in super::super) enum Request {
    Begin {
        name: String,
        work: Box<Work>,
        place: Place,
    },
    /// Stores the result of a step, or what the check of a condition has found.
    Save {
        name: String,
        result: Box<RawValue>,
    },
    /// A step is about to write in a transaction of the handler.
    Write {
        name: String,
        transaction: String,
    },
    /// A step has stored its result in that transaction.
    Saved {
        name: String,
    },
    /// Counts a failure of a step with attempts of its own.
    Fail {
        name: String,
        failure: StepError,
    },
    /// The check of a condition has found nothing.
    NotYet {
        name: String,
    },
    /// The children that followed [`Work::ChildrenInParts`].
    AllChildren {
        name: String,
        children: NewChildren,
    },
    /// Awaits the decision of a race whose branches run.
    Winner {
        name: String,
    },
    /// A branch of a race has returned or failed.
    Arrive {
        branch: Branch,
        has_failed: bool,
    },
    /// The handler goes on without a call, because that has failed or was cancelled.
    Leave {
        name: String,
        has_failed: bool,
    },
    /// A Rust handler has dropped the work of a call before its end. A `Leave` follows.
    Abandon {
        name: String,
    },
    /// A Rust handler keeps a call without polling it, or polls it again.
    Park {
        name: String,
        is_parked: bool,
    },
    /// Reads the results of some children.
    Results {
        name: String,
        from: usize,
    },
    Progress(Box<RawValue>),
    /// Answers a probe.
    Idle,
    /// Ends the run, so that the next begins at once.
    Restart,
    /// The handler has ended or must stop, with calls still open. It has never awaited these. A
    /// reply follows when none is open, and new calls may begin after it.
    End {
        unawaited: Vec<String>,
        /// Whether it has returned, in a library that has let further calls come after those.
        has_later_calls: bool,
    },
    /// A step has failed, and the handler has returned without looking at that.
    Unawaited {
        name: String,
    },
    Change(StepChange),
    /// Checks the run before its job is completed, by the engine or in a transaction of the
    /// handler.
    Complete {
        in_transaction: bool,
    },
}

/// What the code says about a step that earlier code may have stored.
pub(in super::super) enum StepChange {
    Rename {
        former: String,
        name: String,
    },
    /// The step is gone, or the handler has rolled it back on purpose.
    Drop {
        name: String,
    },
}

/// What a call does unless its result is stored.
pub(in super::super) enum Work {
    /// A step has attempts of its own if it has options.
    Step(Option<StepOptions>),
    /// A sleep, or a wait for an event.
    Wait(Wait),
    Condition(Wait),
    Children(NewChildren),
    /// Children that the handler sends only if they are needed.
    ChildrenInParts,
    /// The names of the branches.
    Race(Vec<String>),
}

/// Where in its handler a call begins.
#[derive(Clone, Default)]
pub(in super::super) struct Place {
    /// The innermost step or check around it.
    pub(in super::super) step: Option<String>,
    /// The innermost branch around it.
    pub(in super::super) branch: Option<Branch>,
    /// Whether no other call is open, so that the handler has seen all replies.
    pub(in super::super) is_alone: bool,
}

/// One branch of a race.
#[derive(Clone, PartialEq, Eq)]
pub(in super::super) struct Branch {
    pub(in super::super) race: String,
    pub(in super::super) name: String,
}

pub(in super::super) enum Reply {
    /// The handler does the call's work now.
    Run,
    Finished {
        result: StepResult,
        /// For a step that an earlier run finished: how many finished before it.
        order: Option<usize>,
    },
    Halted(StepHalt),
}

impl Reply {
    /// The reply to a request that has no result.
    pub(in super::super) fn done() -> Self {
        Self::of(Ok(Box::default()))
    }

    pub(super) fn of(result: Result<Box<RawValue>, StepHalt>) -> Self {
        result.map_or_else(Self::Halted, |json| Self::Finished { result: Ok(json), order: None })
    }
}
