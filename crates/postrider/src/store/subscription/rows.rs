//! Encoding and decoding subscription rows. An invalid hand-edited value is an error.

use postrider_core::{
    Backoff, Globs, Lanes, Policy, Priority, Rate, Settings, SinkKind, Source, Subscription,
};
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use crate::Error;
use crate::store::subscription::StoredSubscription;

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
