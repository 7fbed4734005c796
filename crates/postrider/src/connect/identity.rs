//! Tells whether two connections have reached the same database.

use std::sync::atomic::{AtomicBool, Ordering};

use tokio_postgres::Client;

use super::only_text;
use crate::{Error, ErrorKind};

/// Returns the database's oid and the start of its server, as `OID@SECONDS`.
pub(super) async fn identity_of(client: &Client) -> Result<Option<String>, Error> {
    only_text(client, include_str!("../../sql/session/identity.sql")).await
}

/// The identity that an application has read through a connection of its own.
///
/// It is compared only until it has matched once, because a restart or a failover changes it.
pub(super) struct ExpectedIdentity {
    text: String,
    has_matched: AtomicBool,
}

impl ExpectedIdentity {
    pub(super) fn new(text: &str) -> Self {
        Self { text: text.to_owned(), has_matched: AtomicBool::new(false) }
    }

    /// Fails if `client`, which is connected to `place`, has reached another database.
    pub(super) async fn check(&self, client: &Client, place: &str) -> Result<(), Error> {
        if self.has_matched.load(Ordering::Relaxed) {
            return Ok(());
        }

        let found = identity_of(client).await?.unwrap_or_default();
        // A standby has the oid of its primary but a start of its own, so it gives the oid alone.
        let oid = found.split('@').next();
        if self.text == found || Some(self.text.as_str()) == oid {
            self.has_matched.store(true, Ordering::Relaxed);
            return Ok(());
        }

        let message =
            format!("the engine has reached another database than the application: {place}");
        Err(Error::new(ErrorKind::Configuration, message).with_hint(
            "if the application connects through a connector or a tunnel, give the engine a URL \
             of its own to the same database",
        ))
    }
}
