//! The events and jobs that a search finds, in one form for both.

use postrider::admin::{EventRef, EventSummary, JobSummary};
use serde::Serialize;
use time::OffsetDateTime;

use crate::{Problem, RedactedAdmin};

/// An event or a job in a database of a fleet.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "schemas", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FleetMatch {
    /// Its database.
    pub database: String,
    /// `event` or `job`.
    pub object: &'static str,
    /// Its database with its seq or id, as in `acme:42`. Paths accept this as an id.
    pub id: String,
    /// The event's type, or the job's subscription or kind.
    pub name: String,
    /// The subject of the event, if there is one.
    pub subject: Option<String>,
    /// Its tenant.
    pub tenant: String,
    /// Its state.
    pub state: &'static str,
    /// When it was recorded or created.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
}

/// Finds the event and the job with an id.
pub(crate) async fn by_id(
    database: &str,
    admin: &RedactedAdmin,
    id: EventRef,
) -> Result<Vec<FleetMatch>, Problem> {
    let mut items = Vec::from_iter(event(database, admin, id).await?);
    if let EventRef::Seq(number) = id {
        items.extend(job(database, admin, number).await?);
    }
    Ok(items)
}

pub(crate) async fn event(
    database: &str,
    admin: &RedactedAdmin,
    id: EventRef,
) -> Result<Option<FleetMatch>, Problem> {
    let Some(found) = admin.event(id).await? else { return Ok(None) };
    Ok(found.event.map(|event| FleetMatch {
        database: database.to_owned(),
        object: "event",
        id: format!("{database}:{}", found.seq),
        name: event.event_type,
        subject: Some(event.subject),
        tenant: event.tenant,
        state: found.state.as_str(),
        at: event.occurred_at,
    }))
}

pub(crate) async fn job(
    database: &str,
    admin: &RedactedAdmin,
    id: i64,
) -> Result<Option<FleetMatch>, Problem> {
    Ok(admin.job(id).await?.map(|job| of_job(database, job.summary)))
}

pub(crate) fn of_event(database: &str, event: EventSummary) -> FleetMatch {
    FleetMatch {
        database: database.to_owned(),
        object: "event",
        id: format!("{database}:{}", event.seq),
        name: event.event_type,
        subject: Some(event.subject),
        tenant: event.tenant,
        state: event.state.as_str(),
        at: event.occurred_at,
    }
}

pub(crate) fn of_job(database: &str, job: JobSummary) -> FleetMatch {
    FleetMatch {
        database: database.to_owned(),
        object: "job",
        id: format!("{database}:{}", job.id),
        name: job.subscription,
        subject: job.subject,
        tenant: job.tenant,
        state: job.state.as_str(),
        at: job.created_at,
    }
}
