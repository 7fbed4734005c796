//! Plans the ticks of the schedules that applications set. The loop of periodic jobs runs this.

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::engine::signals::Signals;
use crate::periodic::schedule::{Plan, Schedule};
use crate::store::{DueSchedule, SchedulePlan, Store};
use crate::{CatchUp, Error, Invalid};

/// The most schedules in one transaction.
const SCHEDULES_MAX: i64 = 200;
/// The arguments that one transaction writes, after which it takes no further schedule.
const BYTES_MAX: usize = 8 << 20;
/// The most missed ticks that get a job.
const CATCH_UP_MAX: usize = 100;

/// Fires some schedules that are due. Returns whether more may be.
pub(super) async fn fire_some(store: &Store, signals: &Signals) -> Result<bool, Error> {
    let due = store.due_schedules(SCHEDULES_MAX).await?;
    if due.is_empty() {
        return Ok(false);
    }

    let mut plans = Vec::new();
    let mut cut_ids = Vec::new();
    let mut bytes = 0;
    for schedule in &due {
        let (plan, is_cut) = plan_of(schedule);
        cut_ids.extend(is_cut.then_some(schedule.id));
        bytes += plan.ticks.len() * usize::try_from(schedule.bytes).unwrap_or_default();
        plans.push(plan);
        if bytes > BYTES_MAX {
            break;
        }
    }

    let fired = store.fire_schedules(&plans).await?;
    if fired.has_enqueued && !cut_ids.is_empty() {
        tracing::warn!(
            schedules = ?cut_ids,
            "some schedules have missed over {CATCH_UP_MAX} ticks, and the earlier ones get no \
             job; run a relay more often"
        );
    }

    if fired.has_enqueued {
        signals.wakes.due();
        store.notify("due").await?;
    }
    Ok(fired.has_advanced && (bytes > BYTES_MAX || i64::try_from(due.len()) == Ok(SCHEDULES_MAX)))
}

/// Returns the plan, and whether the limit of catching up has cost it ticks.
fn plan_of(due: &DueSchedule) -> (SchedulePlan, bool) {
    let planned = ticks_of(due);
    let is_cut = matches!(planned, Ok((_, true)));
    let (Plan { ticks, next }, problem) = match planned.map(|(plan, _)| plan) {
        Ok(plan) if plan.next.is_none() => (plan, Some("it matches no future time".to_owned())),
        Ok(plan) => (plan, None),
        Err(invalid) => (Plan { ticks: Vec::new(), next: None }, Some(invalid.to_string())),
    };

    let text = |at: OffsetDateTime| at.format(&Rfc3339).ok();
    let plan = SchedulePlan {
        id: due.id,
        revision: due.revision,
        ticks: ticks.into_iter().filter_map(text).collect(),
        next: next.and_then(text),
        problem,
    };
    (plan, is_cut)
}

fn ticks_of(due: &DueSchedule) -> Result<(Plan, bool), Invalid> {
    let schedule = Schedule::parse(due.cron.as_deref().unwrap_or_default(), &due.time_zone)?;
    let first = due.next_tick_at.or_else(|| schedule.next_after(due.counts_from?));

    Ok(match first {
        Some(first) if first <= due.now => {
            let plan = schedule.plan(first, due.now, due.catch_up, CATCH_UP_MAX);
            let is_cut = due.catch_up == CatchUp::All && plan.ticks.first() != Some(&first);
            (plan, is_cut)
        }
        next => (Plan { ticks: Vec::new(), next }, false),
    })
}
