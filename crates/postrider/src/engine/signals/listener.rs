//! The process's single `LISTEN` connection, which the relay also uses for its locks.
//!
//! Behind a pooler in transaction mode, `LISTEN` succeeds but delivers nothing. The process
//! therefore notifies itself and treats the listener as up only when that notification arrives. The
//! catch-up scan always follows `LISTEN`, and the connection never leaves a transaction open.
//!
//! The connection is replaced if it closes, misses a heartbeat, or leads to a read-only server,
//! such as the old primary after a failover. Meanwhile the poll finds the work. If the server or a
//! pooler has no slot for it, the pool gives up connections until it gets one.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};
use tokio_postgres::Client;

use super::{ListeningConnection, Part, Signals};
use crate::connect::{Notice, STALLED_AFTER, TOO_MANY_CONNECTIONS, only_text};
use crate::store::{Room, Store};
use crate::{Database, Error, ErrorKind};

/// The interval and timeout of the liveness check. A half-open socket is detected within their sum,
/// a closed connection immediately.
const HEARTBEAT: Duration = Duration::from_secs(5);
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(5);
/// The warning for a listener that does not receive its own notification.
const NO_NOTIFICATIONS: &str = "the listener receives no notifications; polling. Is it behind a \
    pooler in transaction mode, or is the notification queue of the server half full?";
/// The bounds of the reconnect backoff.
const RECONNECT_MIN: Duration = Duration::from_millis(200);
const RECONNECT_MAX: Duration = Duration::from_secs(5);

/// Listens until `stop` turns true.
pub(crate) async fn run(
    database: Database,
    store: Store,
    signals: Arc<Signals>,
    mut stop: watch::Receiver<bool>,
) {
    let wakes = &signals.wakes;
    let room = store.room_for(&database);
    let mut wait = RECONNECT_MIN;
    while !*stop.borrow() {
        let began = Instant::now();
        let wait_before = wait;
        let ended = tokio::select! {
            ended = listen(&database, &store, &signals, &room, &mut wait) => ended,
            never = store.notify_followers() => match never {},
            _ = stop.wait_for(|stop| *stop) => break,
        };

        wakes.set_listening(false);
        if let Err(error) = ended {
            crate::log_rarely!(
                warn, cause = error,
                %error, "the listening connection is down; polling until it is back"
            );
            signals.health.failed(Part::Listener, &error);
            if error.sqlstate() == Some(TOO_MANY_CONNECTIONS) {
                wait = RECONNECT_MIN;
            }
        } else if began.elapsed() < HEARTBEAT {
            // The relay may fail on every new connection.
            wait = wait_before;
        }

        tokio::select! {
            () = tokio::time::sleep(wait) => wait = (wait * 2).min(RECONNECT_MAX),
            _ = stop.wait_for(|stop| *stop) => break,
        }
    }
    wakes.set_listening(false);
}

/// Listens on one connection until that connection fails, or the relay closes it.
async fn listen(
    database: &Database,
    store: &Store,
    signals: &Arc<Signals>,
    room: &Room,
    wait: &mut Duration,
) -> Result<(), Error> {
    let shared = (Arc::clone(signals), store.clone());
    let database = database.clone().with_purpose("listen");
    let connect =
        database.connect_with(move |notice: Notice| on_notification(&notice, &shared.0, &shared.1));
    let (client, driver) = connect.await.inspect_err(|error| match error.sqlstate() {
        Some(TOO_MANY_CONNECTIONS) => room.make(),
        _ => room.release(),
    })?;
    let mut driver = tokio::spawn(driver);

    let listen = store
        .schema
        .render(include_str!("../../../sql/session/listen.sql"))
        .replace("{channel_name}", &store.schema.channel());
    answered(&driver, first_answer(&client, room)).await?;
    let set_up = async {
        database.set_up(&client).await?;
        client.batch_execute(&listen).await?;
        takes_writes(&client).await
    };
    answered(&driver, set_up).await?;
    *wait = RECONNECT_MIN;

    let connection = Arc::new(ListeningConnection { client, close: Notify::new() });
    signals.connection.send_replace(Arc::downgrade(&connection));

    let wakes = &signals.wakes;
    // Notifications sent before LISTEN took effect are lost, so wake every loop once.
    wakes.everything();

    loop {
        if !wakes.is_listening() {
            // Receiving this notification proves that notifications get through.
            store.notify("hello").await?;
        }
        tokio::select! {
            () = tokio::time::sleep(HEARTBEAT) => {}
            () = connection.close.notified() => break,
            _ = &mut driver => {
                return Err(Error::new(ErrorKind::Unreachable, "the connection ended"));
            }
        }

        answered(&driver, takes_writes(&connection.client)).await?;
        if !wakes.is_listening() {
            crate::log_rarely!(warn, cause = "silent", "{NO_NOTIFICATIONS}");
            signals.health.set_failing(Part::Listener, NO_NOTIFICATIONS.to_owned());
        }
    }

    // The driver takes its leave, unless it still waits for an answer.
    drop(connection);
    let _ = timeout(RECONNECT_MIN, &mut driver).await;
    driver.abort();
    Ok(())
}

/// Waits until a new connection answers, and makes room while it does not. A full pooler in session
/// mode delays the first statement until another client leaves.
async fn first_answer(client: &Client, room: &Room) -> Result<(), Error> {
    let mut answer = pin!(client.batch_execute(""));
    loop {
        match timeout(STALLED_AFTER, &mut answer).await {
            Ok(answer) => {
                room.release();
                return Ok(answer?);
            }
            Err(_) => room.make(),
        }
    }
}

/// Checks that the connection is alive and the server is writable. A read-only server does not
/// deliver the primary's notifications.
async fn takes_writes(client: &Client) -> Result<(), Error> {
    let read_only = only_text(client, include_str!("../../../sql/session/heartbeat.sql")).await?;
    if read_only.as_deref() == Some("on") {
        let message = "the server of the listening connection is read-only";
        return Err(Error::new(ErrorKind::Unreachable, message));
    }
    Ok(())
}

/// Awaits a response, and closes the connection on timeout.
async fn answered(
    driver: &JoinHandle<()>,
    answer: impl Future<Output = Result<(), Error>>,
) -> Result<(), Error> {
    match timeout(HEARTBEAT_TIMEOUT, answer).await {
        Ok(answer) => answer,
        Err(_) => {
            driver.abort();
            Err(silent())
        }
    }
}

fn silent() -> Error {
    let message = "the connection is not responding; its socket is half open";
    Error::new(ErrorKind::Unreachable, message)
}

/// Acts on one notification.
fn on_notification(notice: &Notice, signals: &Signals, store: &Store) {
    let wakes = &signals.wakes;
    match Notification::parse(&notice.payload) {
        Some(Notification::Owed) => wakes.owed.notify_one(),
        Some(Notification::Enqueued) => {
            wakes.enqueued.notify_one();
            wakes.due();
        }
        Some(Notification::Due) => wakes.due(),
        Some(Notification::Fanned) => wakes.fan_out_notified(),
        Some(Notification::Started) => wakes.fanned_and_started(),
        Some(Notification::Replay) => wakes.replay.notify_one(),
        Some(Notification::Help) => wakes.relay.notify_one(),
        Some(Notification::Changed) => wakes.everything(),
        Some(Notification::Following) => store.followers.note_announcement(),
        Some(Notification::Hello) => {
            // The relay can now use the wake lock.
            if !wakes.is_listening() {
                wakes.set_listening(true);
                wakes.relay.notify_one();
            }
            signals.health.set_ok(Part::Listener);
        }
        None => {}
    }
}

/// The payload of a notification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Notification {
    /// An event was recorded while a relay slept.
    Owed,
    /// A job was enqueued while a relay slept.
    Enqueued,
    /// Jobs may have been enqueued without a notification while the leader was awake.
    Due,
    /// A relay committed a fan-out.
    Fanned,
    /// A relay committed a fan-out, and its own worker has started all the jobs.
    Started,
    /// A relay has a backlog and wants the helpers to help.
    Help,
    /// Types, subscriptions or routes changed, or an operator requeued an event.
    Changed,
    /// A replay was started or resumed.
    Replay,
    /// An application is waiting for the end or the log of a job.
    Following,
    /// A probe; receiving it proves that the listener works.
    Hello,
}

impl Notification {
    /// Parses a payload, ignoring unknown payloads from newer releases.
    fn parse(payload: &str) -> Option<Self> {
        match payload {
            "owed" => Some(Self::Owed),
            "enqueued" => Some(Self::Enqueued),
            "due" => Some(Self::Due),
            "fanned" => Some(Self::Fanned),
            "started" => Some(Self::Started),
            "help" => Some(Self::Help),
            "changed" => Some(Self::Changed),
            "replay" => Some(Self::Replay),
            "following" => Some(Self::Following),
            "hello" => Some(Self::Hello),
            _ => None,
        }
    }
}
