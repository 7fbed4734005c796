//! Checks for schedules whose ticks get no job.

use super::Finding;
use crate::Error;
use crate::admin::{Admin, ScheduleFilter};

/// Returns one warning if any schedule has a problem.
pub(super) async fn problems(admin: &Admin) -> Result<Option<Finding>, Error> {
    let filter = ScheduleFilter { only_problems: true, limit: 1, ..ScheduleFilter::default() };
    let page = admin.schedules(&filter).await?;

    Ok(page.items.first().map(|newest| {
        let others = if page.next.is_some() { ", and others have problems too" } else { "" };
        let problem = newest.problem.as_deref().unwrap_or_default();
        let found = format!("schedule {} enqueues no jobs{others}: {problem}", newest.id);
        let advice = "declare the kind, which ends this warning at the next tick; or set or delete \
                      the schedule; see: postrider schedules list --problems";
        Finding::warning("schedules", found, advice).number("schedule_id", newest.id)
    }))
}
