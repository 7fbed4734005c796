//! Checks of the connection: whether it goes through a pooler, and whether notifications arrive.
//!
//! Engines ignore the probe notification.

use std::time::{Duration, Instant};

use tokio::sync::mpsc;
use tokio_postgres::Client;

use super::{Finding, Level};
use crate::connect::{Notice, Pooling};
use crate::store::{KeptPlans, PlansKeptBy, ServerInfo, Store};
use crate::{Database, Error, Schema};

/// How long a wake-up may take before it counts as lost.
const WAKE_UP_TIMEOUT: Duration = Duration::from_secs(3);
/// A wake-up slower than this adds noticeable latency.
const WAKE_UP_SLOW: Duration = Duration::from_millis(500);

const POOLED: &str = "connected through a pooler in transaction mode";

/// Where engines listen for notifications.
#[derive(Clone, Copy)]
pub(super) enum Listening<'a> {
    /// On the database's own URL, as far as the doctor knows.
    OnMain,
    /// On a session URL.
    On(&'a Database),
    /// They are set to poll.
    Never,
}

/// Checks the pooler, and each way by which notifications should arrive.
pub(super) async fn findings(
    database: &Database,
    store: &Store,
    pooling: Pooling,
    info: &ServerInfo,
    listening: Listening<'_>,
) -> Vec<Finding> {
    let of_session_url = match listening {
        Listening::On(direct) => Some(Box::pin(session_url(direct, database, store)).await),
        Listening::OnMain | Listening::Never => None,
    };

    let mut findings = match (pooling, listening, of_session_url.as_ref().map(|it| it.level)) {
        (Pooling::Transaction, Listening::Never, _) => {
            vec![Finding::ok("pooler", format!("{POOLED}, and engines are set to poll"))]
        }
        (Pooling::Transaction, _, Some(Level::Ok)) => {
            vec![Finding::ok("pooler", format!("{POOLED}, and engines listen on the session URL"))]
        }
        (Pooling::Transaction, _, Some(_)) => {
            let found = format!("{POOLED}, so engines depend on the session URL");
            vec![Finding::warning("pooler", found, "follow the advice of the check `wake-up`")]
        }
        _ => vec![pooler(pooling, info, database.port()), wake_up(database, store, pooling).await],
    };

    findings.extend(of_session_url);
    findings
}

/// Checks that a notification which is sent through `main` arrives at the session URL. A failure is
/// only a warning, because a deployment may run the doctor where only the pooler can be reached.
async fn session_url(direct: &Database, main: &Database, store: &Store) -> Finding {
    let direct = direct.clone().or_password_source_of(main);
    let direct = direct.with_purpose("doctor").pool_size(1).full_wait(Duration::ZERO);
    let place = direct.place();
    let advice = "set POSTRIDER_SESSION_URL to a direct connection to the same database";

    let pooling = async { direct.pooling(&direct.connect().await?).await };
    let fault = match pooling.await {
        Ok(Pooling::Session) => match measure_latency(&direct, store).await {
            Ok(Some(took)) => return arrival(took, &format!(" on the session URL at {place}")),
            Ok(None) => "gets no notifications from this database".to_owned(),
            Err(error) => format!("could not be checked: {error}"),
        },
        Ok(_) => "leads to a pooler that shares sessions".to_owned(),
        Err(error) => format!("cannot be used: {error}"),
    };
    Finding::warning("wake-up", format!("the session URL at {place} {fault}"), advice)
}

fn pooler(pooling: Pooling, info: &ServerInfo, port: u16) -> Finding {
    match pooling {
        Pooling::Statement => {
            let advice = "set its pool_mode to transaction, or connect directly to the server";
            let found =
                "connected through a pooler in statement mode, which allows no transactions";
            Finding::problem("pooler", found, advice)
        }
        Pooling::Transaction => {
            let found = format!("{POOLED}: LISTEN and session locks are unavailable");
            let advice = "give engines a direct --session-url, or run them with --poll-only; tell \
                          the doctor with POSTRIDER_SESSION_URL or POSTRIDER_POLL_ONLY";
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
async fn wake_up(database: &Database, store: &Store, pooling: Pooling) -> Finding {
    if pooling != Pooling::Session {
        let found = "not possible through the pooler: engines on this URL must poll";
        let advice = "give them a direct --session-url, or run them with --poll-only";
        return Finding::warning("wake-up", found, advice);
    }

    match measure_latency(database, store).await {
        Ok(Some(took)) => arrival(took, ""),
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

/// Judges the time that a notification took. `way` says where it arrived, if that is of interest.
fn arrival(took: Duration, way: &str) -> Finding {
    let found = format!("a notification arrived{way} after {:.1} ms", took.as_secs_f64() * 1e3);
    let finding = if took <= WAKE_UP_SLOW {
        Finding::ok("wake-up", found)
    } else {
        Finding::warning("wake-up", found, "check whether the server or the network is overloaded")
    };
    finding.number("heard_after_ms", i64::try_from(took.as_millis()).unwrap_or(i64::MAX))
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
    let has_arrived = tokio::time::timeout(WAKE_UP_TIMEOUT, hears(&mut receiver, &probe)).await;
    let took = (has_arrived == Ok(true)).then(|| notified.elapsed());

    drop(client);
    driver.abort();
    Ok(took)
}

/// Waits for the probe among the notifications. Returns false if the connection ends first.
async fn hears(notifications: &mut mpsc::UnboundedReceiver<String>, probe: &str) -> bool {
    while let Some(payload) = notifications.recv().await {
        if payload == probe {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_connection_that_ends_has_not_heard_the_probe() {
        let (sender, mut notifications) = mpsc::unbounded_channel();
        sender.send("other".to_owned()).unwrap();
        drop(sender);
        assert!(!hears(&mut notifications, "probe").await);
    }
}
