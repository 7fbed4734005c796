//! A subscription as it is stored, and its columns. An invalid hand-edited value is an error.

use postrider_core::{
    Backoff, Exposure, Globs, Lanes, Policy, Priority, Rate, Settings, SinkKind, Source,
    Subscription,
};
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::event_type::{StoredType, matched};
use crate::Error;

/// A live subscription as it is stored.
#[derive(Debug, Clone)]
pub(crate) struct StoredSubscription {
    pub(crate) id: i32,
    /// The declaration, with its declared globs.
    pub(crate) declared: Subscription,
    /// The names that it had before, which still stand for it.
    pub(crate) former_names: Vec<String>,
    /// The globs in force.
    pub(crate) globs: Globs,
    /// The globs that live sessions have registered.
    pub(crate) registered: Globs,
    pub(crate) created_at: OffsetDateTime,
    pub(crate) paused_at: Option<OffsetDateTime>,
    pub(crate) filter_error: Option<String>,
}

impl StoredSubscription {
    /// Whether it has or had this name.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        self.declared.name == name || self.former_names.iter().any(|former| former == name)
    }

    /// Splits the matching types into delivered types and withheld internal types. `types` must be
    /// sorted by name, and so is the result.
    pub(crate) fn split<'a>(
        &self,
        types: &'a [StoredType],
    ) -> (Vec<&'a StoredType>, Vec<&'a StoredType>) {
        let external = self.declared.sink.is_external();
        matched(types, &self.globs)
            .into_iter()
            .partition(|declared| !external || declared.exposure != Exposure::Internal)
    }
}

/// Returns the values of the columns `sink` and `custom_sink`; see `sql/README.md`.
pub(super) fn sink_columns(sink: SinkKind) -> (&'static str, Option<&'static str>) {
    match sink {
        SinkKind::Custom(_) => (SinkKind::Webhook.as_str(), Some(sink.as_str())),
        _ => (sink.as_str(), None),
    }
}

fn stored_lanes(row: &Row) -> Result<Option<Lanes>, Error> {
    let Some(by) = row.try_get::<_, Option<&str>>("lane_by")? else { return Ok(None) };
    let on_failure: Option<&str> = row.try_get("lane_on_failure")?;
    let rate = match row.try_get("lane_rate_jobs")? {
        Some(jobs) => Some(Rate { jobs, per_ms: row.try_get("lane_rate_per_ms")? }),
        None => None,
    };
    Ok(Some(Lanes {
        by: by.parse()?,
        running_max: row.try_get("lane_running_max")?,
        in_order: on_failure.map(str::parse).transpose()?,
        rate,
    }))
}

pub(super) fn stored_subscription(row: &Row) -> Result<StoredSubscription, Error> {
    let sink: &str = row.try_get("sink")?;
    let Json(backoff): Json<Backoff> = row.try_get("backoff")?;
    let priority = match row.try_get::<_, i16>("priority")? {
        1 => Priority::High,
        2 => Priority::Normal,
        3 => Priority::Low,
        _ => Priority::Bulk,
    };

    let globs = |column: &str| -> Result<Globs, Error> {
        Ok(Globs::parse(row.try_get::<_, Vec<String>>(column)?)?)
    };

    let declared = Subscription {
        name: row.try_get("name")?,
        globs: globs("declared_globs")?,
        source: match row.try_get("source")? {
            "enqueue" => Source::Enqueue,
            _ => Source::Events,
        },
        tenant: row.try_get("tenant")?,
        filter: row.try_get("filter")?,
        sink: sink.parse().or_else(|_| SinkKind::custom(sink))?,
        settings: row.try_get::<_, Json<Settings>>("settings")?.0,
        coalesce: row.try_get("coalesces")?,
        policy: Policy {
            queue: row.try_get("queue")?,
            max_attempts: row.try_get("max_attempts")?,
            backoff,
            timeout_ms: row.try_get("timeout_ms")?,
            priority,
            lanes: stored_lanes(row)?,
        },
        version: row.try_get("version")?,
    };

    let discard_event: Option<&str> = row.try_get("discard_event")?;
    let declared = discard_event.into_iter().fold(declared, Subscription::discard_event);
    let cancel_event: Option<&str> = row.try_get("cancel_event")?;
    let declared = cancel_event.into_iter().fold(declared, Subscription::cancel_event);
    let batch_max: Option<i32> = row.try_get("batch_max")?;
    let declared = batch_max.into_iter().fold(declared, Subscription::batch);
    let is_pipelined: bool = row.try_get("is_pipelined")?;

    Ok(StoredSubscription {
        id: row.try_get("id")?,
        declared: if is_pipelined { declared.pipelined() } else { declared },
        former_names: row.try_get("former_names")?,
        globs: globs("globs")?,
        registered: globs("registered_globs")?,
        created_at: row.try_get("created_at")?,
        paused_at: row.try_get("paused_at")?,
        filter_error: row.try_get("filter_error")?,
    })
}
