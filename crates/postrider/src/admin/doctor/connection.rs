//! Checks of the connection: whether it goes through a pooler, and whether notifications arrive.
//!
//! Engines ignore the probe notification.

use std::time::{Duration, Instant};

use tokio::sync::mpsc;
use tokio_postgres::Client;

use super::Finding;
use crate::connect::{Notice, Pooling};
use crate::store::{KeptPlans, PlansKeptBy, ServerInfo, Store};
use crate::{Database, Error, Schema};

/// How long a wake-up may take before it counts as lost.
const WAKE_UP_TIMEOUT: Duration = Duration::from_secs(3);
/// A wake-up slower than this adds noticeable latency.
const WAKE_UP_SLOW: Duration = Duration::from_millis(500);

pub(super) fn pooler(pooling: Pooling, info: &ServerInfo, port: u16) -> Finding {
    match pooling {
        Pooling::Statement => {
            let advice = "set its pool_mode to transaction, or connect directly to the server";
            let found =
                "connected through a pooler in statement mode, which allows no transactions";
            Finding::problem("pooler", found, advice)
        }
        Pooling::Transaction => {
            let found = "connected through a pooler in transaction mode: LISTEN and session locks \
                         are unavailable";
            let advice = "give engines a direct --session-url, or run them with --poll-only; if \
                          they have one, there is nothing to do";
            Finding::warning("pooler", found, advice)
        }
        Pooling::Session => match info.port {
            Some(server_port) if server_port != i32::from(port) => {
                let found = format!(
                    "port {port} forwards to the server's port {server_port} and preserves \
                     sessions, like a direct connection"
                );
                Finding::ok("pooler", found)
            }
            _ => Finding::ok("pooler", "no pooler that shares sessions was detected"),
        },
    }
}

/// Finds out how an engine with this login keeps its plans behind a pooler in transaction mode.
pub(super) async fn plans(
    database: &Database,
    client: &Client,
    schema: &Schema,
) -> Result<Finding, Error> {
    let plans = database.in_time(KeptPlans::find(database, client, schema)).await?;

    Ok(match plans.kept_by() {
        PlansKeptBy::Pooler => {
            Finding::ok("plans", "frequent statements keep their plans as prepared statements")
        }
        PlansKeptBy::Functions => {
            Finding::ok("plans", "frequent statements keep their plans through functions")
        }
        PlansKeptBy::Nothing => {
            let found = "frequent statements are planned on every call, because their functions \
                         are missing or this role may not call them";
            let advice = format!(
                "connect as an `engine` role, use the program that last migrated, or run: {}",
                schema.migrate_command()
            );
            Finding::warning("plans", found, advice)
        }
    })
}

/// Sends a notification the way a producer does, and measures how long it takes to arrive.
pub(super) async fn wake_up(database: &Database, store: &Store, pooling: Pooling) -> Finding {
    if pooling != Pooling::Session {
        let found = "not possible through the pooler: engines on this URL must poll";
        let advice = "give them a direct --session-url, or run them with --poll-only";
        return Finding::warning("wake-up", found, advice);
    }

    match measure_latency(database, store).await {
        Ok(Some(took)) => {
            let ms = i64::try_from(took.as_millis()).unwrap_or(i64::MAX);
            let found = format!("a notification arrived after {:.1} ms", took.as_secs_f64() * 1e3);
            let finding = if took <= WAKE_UP_SLOW {
                Finding::ok("wake-up", found)
            } else {
                let advice = "check whether the server or the network is overloaded";
                Finding::warning("wake-up", found, advice)
            };
            finding.number("heard_after_ms", ms)
        }
        Ok(None) => {
            let found = format!("no notification arrived within {} s", WAKE_UP_TIMEOUT.as_secs());
            let advice = "engines fall back to polling once a second; check for a full \
                          notification queue or a proxy in front of the server";
            Finding::problem("wake-up", found, advice)
        }
        Err(error) => {
            let found = format!("the check failed: {error}");
            Finding::problem("wake-up", found, "check why LISTEN or NOTIFY fails")
        }
    }
}

async fn measure_latency(database: &Database, store: &Store) -> Result<Option<Duration>, Error> {
    let probe = format!("doctor {}", uuid::Uuid::new_v4());
    let (sender, mut receiver) = mpsc::unbounded_channel();
    let connect = database.connect_with(move |notice: Notice| {
        // The receiver is gone after a timeout.
        let _ = sender.send(notice.payload);
    });
    let (client, driver) = connect.await?;
    let driver = tokio::spawn(driver);

    let listen = include_str!("../../../sql/session/listen.sql")
        .replace("{channel_name}", &store.schema.channel());
    client.batch_execute(&listen).await?;

    let notified = Instant::now();
    store.notify(&probe).await?;
    let arrival = async { while receiver.recv().await.is_some_and(|payload| payload != probe) {} };
    let took =
        tokio::time::timeout(WAKE_UP_TIMEOUT, arrival).await.ok().map(|()| notified.elapsed());

    drop(client);
    driver.abort();
    Ok(took)
}
