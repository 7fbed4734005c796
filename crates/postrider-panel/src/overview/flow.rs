//! How each subscription and job kind is doing, as the verdict and the map need it.
//!
//! Invariant: a flow whose jobs are held, late or failing is never [`Tone::Good`].

use std::collections::{HashMap, HashSet};

use postrider::admin::{
    Attention, ConcernKind, Overview, ProcessState, QueueInfo, SubscriptionInfo, Throughput,
};
use postrider::webhook::{DELIVERY, FANOUT};

use crate::attention::LATE_MS;
use crate::display;

/// How well something is doing, from best to worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tone {
    #[default]
    Idle,
    Good,
    Busy,
    Bad,
}

impl Tone {
    pub(super) fn of(kind: ConcernKind) -> Self {
        if kind.is_urgent() { Self::Bad } else { Self::Busy }
    }

    pub(super) fn class(self) -> &'static str {
        match self {
            Self::Idle => "idle",
            Self::Good => "good",
            Self::Busy => "busy",
            Self::Bad => "bad",
        }
    }
}

/// Says what is missing if no process turns events into jobs. Pull workers run no relay.
pub(super) fn missing_relay(overview: &Overview) -> Option<&'static str> {
    let alive = overview.processes.iter().filter(|process| process.state == ProcessState::Alive);
    match alive.map(|process| process.runs_relay).max() {
        None => Some("No engine is running"),
        Some(false) => Some("No relay is running"),
        Some(true) => None,
    }
}

/// A subscription or job kind, and how it is doing.
pub(super) struct Flow<'a> {
    pub(super) info: &'a SubscriptionInfo,
    pub(super) types: &'a [String],
    pub(super) completed_per_s: f64,
    pub(super) tone: Tone,
    /// What is wrong, in a few words; otherwise empty.
    pub(super) trouble: String,
}

/// Returns the flows: the worst first, then the busiest.
///
/// The two stages of webhooks, fan-out and delivery, appear as one flow, and only if there are
/// endpoints. A stage that is in trouble always appears.
pub(super) fn flows<'a>(
    all: &'a [SubscriptionInfo],
    has_endpoints: bool,
    queues: &[QueueInfo],
    throughput: &[Throughput],
    attention: &Attention,
) -> Vec<Flow<'a>> {
    let rates: HashMap<_, _> = throughput.iter().map(|one| (&one.subscription, one)).collect();
    let paused = queues.iter().filter(|queue| queue.paused_at.is_some());
    let paused: HashSet<_> = paused.map(|queue| &queue.name).collect();
    let fanout = all.iter().find(|info| info.declared.name == FANOUT);

    let flow = |info: &'a SubscriptionInfo| {
        let name = &info.declared.name;
        let queue = &info.declared.policy.queue;
        let completed_per_s = rates.get(name).map_or(0.0, |rate| rate.completed_per_s);
        let has_failed = rates.get(name).is_some_and(|rate| rate.failed_per_s > 0.0);
        let has_undone = info.lag.waiting.at_least > 0 || attention.discarded(name).is_some();
        let well = if completed_per_s > 0.0 { Tone::Good } else { Tone::Idle };
        let (tone, trouble) = trouble(info, paused.contains(queue), attention)
            .or_else(|| (has_failed && has_undone).then(|| (Tone::Busy, "recent failures".into())))
            .unwrap_or((well, String::new()));
        let types = &fanout.filter(|_| name == DELIVERY).unwrap_or(info).types;
        Flow { info, types, completed_per_s, tone, trouble }
    };

    let mut flows: Vec<_> = all.iter().map(flow).collect();
    flows.retain(|flow| match flow.info.declared.name.as_str() {
        _ if flow.tone > Tone::Good => true,
        FANOUT => false,
        DELIVERY => has_endpoints,
        _ => true,
    });

    flows.sort_by(|a, b| b.tone.cmp(&a.tone).then(b.completed_per_s.total_cmp(&a.completed_per_s)));
    flows
}

fn trouble(
    info: &SubscriptionInfo,
    is_queue_paused: bool,
    attention: &Attention,
) -> Option<(Tone, String)> {
    let name = &info.declared.name;
    let of_endpoints = attention.items.iter().filter(|concern| {
        matches!(concern.kind, ConcernKind::DisabledEndpoint | ConcernKind::FailingEndpoint)
    });
    let mut concerns =
        attention.of_subscription(name).chain(of_endpoints.take_while(|_| name == DELIVERY));
    let kind = concerns.next().map(|concern| concern.kind);

    let words = match kind {
        _ if info.paused_at.is_some() => "paused".to_owned(),
        _ if is_queue_paused => "queue paused".to_owned(),
        Some(ConcernKind::UnhandledJobs) => "no worker".to_owned(),
        Some(ConcernKind::HeldKeys) => "keys held".to_owned(),
        Some(ConcernKind::UnreachableSink) => "events undelivered".to_owned(),
        Some(ConcernKind::DisabledEndpoint) => "endpoints disabled".to_owned(),
        Some(ConcernKind::DiscardedJobs) => {
            format!("{} discarded", display::count(attention.discarded(name).into_iter().sum()))
        }
        Some(_) => "failing".to_owned(),
        None if info.filter_error.is_some() => "filter error".to_owned(),
        None => {
            let late = info.lag.oldest_age_ms.filter(|ms| *ms >= LATE_MS)?;
            format!("{} behind", display::span(late))
        }
    };
    Some((kind.map_or(Tone::Busy, Tone::of), words))
}
