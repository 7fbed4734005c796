//! The result of declaring a periodic job, shared by the HTTP API and the command line.
//!
//! It shows how the expression was understood, since cron dialects disagree.

use postrider::admin::PeriodicDeclared;
use postrider::{Error, Periodic};
use serde::Serialize;
use time::OffsetDateTime;

use crate::RedactedAdmin;

/// The result of declaring a periodic job, and how its expression was understood.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "schemas", derive(utoipa::ToSchema))]
pub struct DeclaredSchedule {
    /// Whether the declaration changed anything.
    #[serde(flatten)]
    pub result: PeriodicDeclared,
    /// The next three ticks in the schedule's time zone. Empty if a newer version exists.
    pub next_ticks: Vec<Tick>,
    /// The parts of the expression that other schedulers read differently.
    pub warnings: Vec<String>,
}

/// A time at which a schedule ticks.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "schemas", derive(utoipa::ToSchema))]
pub struct Tick(#[serde(with = "time::serde::rfc3339")] pub OffsetDateTime);

impl DeclaredSchedule {
    /// Declares a periodic job.
    pub(crate) async fn declare_with(
        admin: &RedactedAdmin,
        periodic: &Periodic,
    ) -> Result<Self, Error> {
        // The ticks are computed first, so that nothing can fail once the declaration is stored.
        let ticks = admin.next_ticks(periodic).await?;
        let result = admin.declare_periodic(periodic).await?;
        let next_ticks = match result {
            PeriodicDeclared::NewerStands(_) => Vec::new(),
            _ => ticks.into_iter().map(Tick).collect(),
        };
        Ok(Self { result, next_ticks, warnings: periodic.warnings() })
    }
}
