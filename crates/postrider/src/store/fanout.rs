//! Table `fanout`: claiming owed events and creating their jobs.
//!
//! A fan-out is atomic. It takes the routing lock in share mode before its statement's snapshot.
//!
//! `fanout_owed` handles every kind of subscription. `fanout_retry` and `fanout_behind` differ from
//! it only in where they take their events from: a failed event, and those that waited behind one.
//! `fanout_single` exists for speed, and cuts the idle latency of handlers by about a third.
//!
//! `fanout_single` starts the jobs of handlers, and `fanout_owed` those of streams. Starting the
//! jobs of handlers there too would make a transaction of a few events 5 % faster, but double the
//! 99th percentile of the latency under load.

use std::collections::HashMap;

use futures_util::join;
use serde_json::value::RawValue;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::fanout_failure::Failure;
use super::lease::started;
use super::lease_batches::by_seq;
use super::stream::{Handed, StreamOffer};
use super::{ClaimedJob, Store};
use crate::Error;
use crate::sql::{self, Query};

/// The code of a fan-out that met types which must be declared first; its hint lists them.
const UNDECLARED_TYPES: &str = "PR008";

/// The result of one fan-out transaction.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Fanned {
    /// Events that were fanned out.
    pub(crate) events: i64,
    /// Jobs that were created.
    pub(crate) jobs: i64,
    /// The highest sequence number among the events.
    pub(crate) last_seq: Option<i64>,
    /// Whether a subscription's filter raised an error.
    pub(crate) filter_failed: bool,
    /// Types that must be declared first; nothing was fanned out then.
    pub(crate) undeclared: Vec<String>,
    /// Ordered events that stay owed, because an earlier event of their key is still owed.
    pub(crate) deferred: i64,
    /// Whether some of the events are for a subscription that filters, coalesces or has lanes.
    pub(crate) has_special: bool,
    /// Whether some of the events are for a batched subscription.
    pub(crate) has_batched: bool,
    /// Whether some of the events may be for webhook endpoints.
    pub(crate) has_webhooks: bool,
    /// Whether all jobs went to the streams of this process, so that nobody needs to claim.
    pub(crate) has_started_all: bool,
}

/// Where a fan-out looks for owed events.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OwedScan<'a> {
    /// The scan starts after this seq.
    pub(crate) above: i64,
    pub(crate) events_max: i32,
    /// The watermark's.
    pub(crate) checkpoint: &'a [i64],
}

/// The statements that are sent together with a fan-out.
#[derive(Default)]
struct Company<'a> {
    /// Those that follow it in its transaction.
    writes: Vec<Query<'a>>,
    /// Those that follow its commit, so that a client which stops reading holds no lock.
    reads: Vec<Query<'a>>,
    /// Whether the fan-out may start jobs, which must not run before it is on disk.
    is_durable: bool,
}

/// The rows of a fan-out that has committed, and of its [`Company`].
struct Answers {
    summary: Vec<Row>,
    writes: Vec<Vec<Row>>,
    reads: Result<Vec<Vec<Row>>, Error>,
}

/// An object from the id of a subscription to the error of its filter.
type FilterErrors = Json<Box<RawValue>>;

/// Jobs that the fan-out of a single event started.
pub(crate) enum Started {
    /// The jobs came with the response.
    Here(Vec<ClaimedJob>),
    /// The jobs are large and must be read by this lease token.
    Apart(i64),
}

impl Store {
    /// Fans out the oldest owed events, and leaves their jobs to claims.
    pub(crate) async fn fan_out_owed(&self, scan: OwedScan<'_>) -> Result<Fanned, Error> {
        self.fan_out(owed_query(&scan, &StreamOffer::default())).await
    }

    /// Fans out the oldest owed events, and does what the owner of some streams asks. Hands nothing
    /// over if types must be declared first, or if the leased jobs could not be read.
    pub(crate) async fn fan_out_to_owner(
        &self,
        scan: OwedScan<'_>,
        offer: &StreamOffer,
    ) -> Result<(Fanned, Option<Handed>), Error> {
        let StreamOffer { session, streams: subscriptions, last_tokens, completed, .. } = offer;
        let (ids, tokens, sizes): (Vec<i64>, Vec<i64>, Vec<i16>) =
            completed.iter().map(|row| (row.id, row.token, row.size)).collect();

        let mut writes = Vec::new();
        if !completed.is_empty() {
            writes.push(
                sql::SettleBatches { ids: &ids, tokens: &tokens, sizes: &sizes, session }.into(),
            );
        }
        if offer.raises_floors {
            writes.push(sql::StreamFloors { subscriptions }.into());
        }
        let reads = vec![
            sql::StreamJobs { session, subscriptions, last_tokens }.into(),
            sql::StreamEvents { session, subscriptions, last_tokens }.into(),
        ];

        let company = Company { writes, reads, is_durable: true };
        let (fanned, answers) = self.fan_out_with(&owed_query(&scan, offer), &company).await?;
        let Some(Answers { writes, reads, .. }) = answers else { return Ok((fanned, None)) };

        let handed = reads.and_then(|mut reads| {
            let events = by_seq(reads.pop().unwrap_or_default())?;
            let has_completed = completed.is_empty() || !writes[0].is_empty();
            Ok(Handed { has_completed, rows: reads.pop().unwrap_or_default(), events })
        });
        let handed = handed.inspect_err(|error| {
            tracing::debug!(%error, "could not read the jobs that a fan-out started");
        });
        Ok((fanned, handed.ok()))
    }

    /// Fans out the events of up to `keys_max` keys that no longer wait behind a failed event.
    pub(crate) async fn fan_out_behind(
        &self,
        keys_max: i64,
        events_max: i32,
    ) -> Result<Fanned, Error> {
        let query = sql::FanoutBehind { keys_max: &keys_max, events_max: &events_max };
        self.fan_out(query.into()).await
    }

    /// Retries the fan-out of a claimed `failure` whose attempt is committed.
    pub(crate) async fn fan_out_failure(
        &self,
        failure: Failure,
        checkpoint: &[i64],
    ) -> Result<Fanned, Error> {
        let query = sql::FanoutRetry {
            seq: &failure.seq,
            attempt: &failure.attempt,
            checkpoint: &checkpoint,
        };
        self.fan_out(query.into()).await
    }

    async fn fan_out(&self, query: Query<'_>) -> Result<Fanned, Error> {
        Ok(self.fan_out_with(&query, &Company::default()).await?.0)
    }

    /// Runs a fan-out that ends in the part `fanout_summary`, and reads that. There are no answers
    /// if types must be declared first.
    async fn fan_out_with(
        &self,
        query: &Query<'_>,
        company: &Company<'_>,
    ) -> Result<(Fanned, Option<Answers>), Error> {
        let mut result = self.fan_out_once(query, company).await;
        if super::is_invalidated(&result) {
            result = self.fan_out_once(query, company).await;
        }

        let answers = match result {
            Err(error) if error.sqlstate() == Some(UNDECLARED_TYPES) => {
                return Ok((undeclared(&error)?, None));
            }
            result => result?,
        };
        let Some(row) = answers.summary.first() else { return Ok((Fanned::default(), None)) };

        let filter_errors: Option<FilterErrors> = row.try_get("filter_errors")?;
        if let Some(errors) = &filter_errors {
            self.query(sql::FilterError { errors }).await?;
        }

        let fanned = Fanned {
            events: row.try_get("events")?,
            jobs: row.try_get("jobs")?,
            last_seq: row.try_get("last_seq")?,
            filter_failed: filter_errors.is_some(),
            undeclared: Vec::new(),
            deferred: row.try_get("deferred")?,
            has_special: row.try_get("has_special")?,
            has_batched: row.try_get("has_batched")?,
            has_webhooks: row.try_get("has_webhooks")?,
            has_started_all: row.try_get("has_started_all")?,
        };
        Ok((fanned, Some(answers)))
    }

    /// Sends the routing lock, a fan-out and its company in one round trip. If a statement fails,
    /// the server turns the commit into a rollback.
    async fn fan_out_once(
        &self,
        query: &Query<'_>,
        company: &Company<'_>,
    ) -> Result<Answers, Error> {
        let connection = &self.connection().await?;

        // Prepare first: a statement that still needed preparing would be sent after the commit.
        let share = Query::from(sql::RoutingShare { is_durable: &company.is_durable });
        let mut writes = Vec::new();
        for query in [&share, query].into_iter().chain(&company.writes) {
            writes.push(self.ready(connection, query).await?);
        }
        let mut reads = Vec::new();
        for query in &company.reads {
            reads.push(self.ready(connection, query).await?);
        }

        let reading = async {
            if reads.is_empty() { Ok(Vec::new()) } else { self.transact(connection, &reads).await }
        };
        let (written, reads) = join!(self.transact(connection, &writes), reading);

        let mut written = written?.into_iter().skip(1);
        Ok(Answers {
            summary: written.next().unwrap_or_default(),
            writes: written.collect(),
            reads,
        })
    }

    /// Tells the workers that jobs may be due, if a job has drawn `id_min` or a higher id. Returns
    /// the newest id.
    pub(crate) async fn announce_jobs(&self, id_min: i64) -> Result<i64, Error> {
        Ok(self.only_row(sql::JobsAnnounce { id_min: &id_min }).await?.try_get("newest_id")?)
    }

    /// Notifies every process of this schema.
    pub(crate) async fn notify(&self, word: &str) -> Result<(), Error> {
        self.query(sql::Notify { payload: &word }).await?;
        Ok(())
    }
}

/// Reads the result of a single-event fan-out and the jobs that it started.
pub(crate) fn fanned_single(rows: &[Row]) -> Result<(Fanned, Started), Error> {
    let none = Started::Here(Vec::new());
    let Some(row) = rows.first() else { return Ok((Fanned::default(), none)) };

    let jobs: i32 = row.try_get("jobs")?;
    let last_seq = Some(row.try_get("last_seq")?);
    let fanned = Fanned { events: 1, jobs: jobs.into(), last_seq, ..Fanned::default() };

    let started = match (row.try_get("lease_token")?, row.try_get::<_, Option<i64>>("id")?) {
        (None, _) => none,
        (Some(token), None) => Started::Apart(token),
        (Some(_), Some(_)) => Started::Here(started(rows, &mut HashMap::new())?),
    };
    Ok((fanned, started))
}

fn owed_query<'a>(scan: &'a OwedScan<'_>, offer: &'a StreamOffer) -> Query<'a> {
    Query::from(sql::FanoutOwed {
        above: &scan.above,
        checkpoint: &scan.checkpoint,
        events_max: &scan.events_max,
        session: &offer.session,
        streams: &offer.streams,
        rooms: &offer.rooms,
        last_tokens: &offer.last_tokens,
        keys_away: &offer.keys_away,
    })
}

/// The empty result of a fan-out whose error lists types that must be declared first.
fn undeclared(error: &Error) -> Result<Fanned, Error> {
    let listed = error.hint().unwrap_or_default();
    let undeclared = serde_json::from_str(listed).map_err(|error| {
        Error::new(crate::ErrorKind::Bug, "undeclared types cannot be read").with_source(error)
    })?;
    Ok(Fanned { undeclared, ..Fanned::default() })
}
