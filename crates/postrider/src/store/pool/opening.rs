//! Opens a connection for a pool, in a task of its own.
//!
//! A connection counts only once it has answered. A full pooler in session mode accepts the login,
//! and delays the first statement until one of its other clients leaves. The task holds its pool
//! only weakly, and is aborted with it.

use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Weak;

use deadpool_postgres::ClientWrapper;
use futures_util::FutureExt as _;
use tokio::time::{Instant, sleep_until, timeout};
use tokio_postgres::Client;

use super::state::{Attempt, State};
use super::{Backends, Pool, silent};
use crate::connect::{STALLED_AFTER, TOO_MANY_CONNECTIONS};
use crate::store::KeptPlans;
use crate::{Database, Error, ErrorKind};

/// Makes one attempt, and tells the pool how it ended.
pub(super) async fn run(pool: Weak<Pool>, attempt: Attempt) {
    if let Some(not_before) = attempt.not_before {
        sleep_until(not_before).await;
        if !is_needed(&pool, attempt) {
            return;
        }
    }

    let Some((database, backends)) =
        pool.upgrade().map(|pool| (pool.database.clone(), pool.backends.clone()))
    else {
        return;
    };

    // The application's password callback may panic, and callers must not wait for ever then.
    let began = Instant::now();
    let opening = Box::pin(open(&pool, attempt, &database, &backends));
    let opened = AssertUnwindSafe(opening).catch_unwind().await;
    let opened = opened.unwrap_or_else(|_| Err(panicked()));

    change(&pool, |state| match opened {
        Ok(Some((client, plans))) => state.note_opened(attempt, client, plans),
        Ok(None) => {}
        Err(error) if error.sqlstate() == Some(TOO_MANY_CONNECTIONS) => {
            tracing::debug!("the server has no free connection; waiting for one");
            state.note_full(attempt, &error, database.full_wait_set());
        }
        Err(error) => {
            tracing::debug!(%error, "a new connection failed");
            state.note_failed(attempt, &error, began, database.full_wait_set());
        }
    });
}

/// Logs in and sets the connection up. Returns `None` if it stalled until nobody needed it.
async fn open(
    pool: &Weak<Pool>,
    attempt: Attempt,
    database: &Database,
    backends: &Backends,
) -> Result<Option<(ClientWrapper, KeptPlans)>, Error> {
    let (client, driver) = database.connect_with(|_| ()).await?;
    let owner = Weak::clone(pool);
    let driver = tokio::spawn(async move {
        driver.await;
        // A reserved connection is replaced at once, before another client takes its slot.
        change(&owner, State::forget_closed);
    });
    let client = ClientWrapper::new(client, driver);

    let setting_up = async {
        if !answers_while_needed(pool, attempt, &client).await? {
            return Ok(None);
        }
        set_up(database, backends, &client).await.map(Some)
    };

    let limit = database.answer_limit_set();
    let plans = timeout(limit, setting_up).await.unwrap_or_else(|_| Err(silent(limit)))?;
    Ok(plans.map(|plans| (client, plans)))
}

/// Applies the settings, or on shared backends finds out what each transaction needs.
async fn set_up(
    database: &Database,
    backends: &Backends,
    client: &Client,
) -> Result<KeptPlans, Error> {
    if backends.are_shared() {
        database.settings(client).await?.refresh(client).await?;
    } else {
        database.set_up(client).await?;
    }

    match backends {
        Backends::KeepingPlans(schema) => KeptPlans::find(database, client, schema).await,
        Backends::Dedicated | Backends::Shared => Ok(KeptPlans::default()),
    }
}

/// Waits for the answer to an empty statement. Returns `false` if nobody needs it any more.
async fn answers_while_needed(
    pool: &Weak<Pool>,
    attempt: Attempt,
    client: &Client,
) -> Result<bool, Error> {
    let mut answer = pin!(client.batch_execute(""));
    loop {
        if let Ok(answer) = timeout(STALLED_AFTER, &mut answer).await {
            answer?;
            return Ok(true);
        }

        tracing::debug!("a new connection has not answered yet; a pooler may be full");
        change(pool, State::note_stalled);
        if !is_needed(pool, attempt) {
            return Ok(false);
        }
    }
}

fn is_needed(pool: &Weak<Pool>, attempt: Attempt) -> bool {
    change(pool, |state| state.keep_if_needed(attempt)).unwrap_or(false)
}

fn change<T>(pool: &Weak<Pool>, change: impl FnOnce(&mut State) -> T) -> Option<T> {
    Some(pool.upgrade()?.change(change))
}

fn panicked() -> Error {
    Error::new(ErrorKind::Unreachable, "connecting panicked")
        .with_hint("see the log; if there is a password callback, check it first")
}
