//! Keeps a sink's credentials, and renews them before they expire.
//!
//! If a renewal fails, the old credentials are used while they last. Those of a cloud are renewed
//! two minutes before the expiry, and their sources are reached with the default certificates, not
//! `ca_file`.

#[cfg(any(feature = "_aws", feature = "kafka"))]
pub(crate) mod aws;
mod client;
mod crypto;
#[cfg(any(feature = "kafka", all(feature = "_aws", feature = "pubsub")))]
pub(crate) mod presign;

use std::process::Stdio;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use reqsign_core::time::Timestamp;
use reqsign_core::{CommandExecute, CommandOutput, Context, Error, OsEnv, SigningCredential};
use reqsign_file_read_tokio::TokioFileRead;

pub(crate) use client::Client;
pub(crate) use crypto::Ring;
#[cfg(feature = "pubsub")]
pub(crate) use crypto::rsa_key;
#[cfg(feature = "_aws")]
pub(crate) use crypto::sha256_hex;

/// The timeout for loading credentials, which may take several requests or run a program.
pub(crate) const LOAD_TIMEOUT: Duration = Duration::from_secs(15);
/// How long credentials must still last to be used when they cannot be renewed.
const REMAINING_MIN: Duration = Duration::from_secs(15);
/// The maximum length of a service's error message, in characters.
const MESSAGE_CHARS_MAX: usize = 500;

/// Credentials and where they came from.
#[derive(Clone)]
pub(crate) struct Found<C> {
    pub(crate) credential: C,
    /// Completes the phrase "the credentials from".
    pub(crate) source: &'static str,
}

/// The cached credentials of one sink.
pub(crate) struct Login<C> {
    context: OnceLock<Context>,
    cached: Mutex<Option<Found<C>>>,
}

impl<C: SigningCredential> Login<C> {
    pub(crate) fn new() -> Self {
        Self { context: OnceLock::new(), cached: Mutex::new(None) }
    }

    /// Returns this sink's [`context`].
    pub(crate) fn context(&self) -> &Context {
        self.context.get_or_init(context)
    }

    fn cached(&self) -> MutexGuard<'_, Option<Found<C>>> {
        self.cached.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the cached credentials, or awaits `load` if they are missing or about to expire.
    pub(crate) async fn get(
        &self,
        load: impl Future<Output = Result<Found<C>, String>>,
    ) -> Result<Found<C>, String> {
        let old = self.cached().clone();
        if let Some(old) = old.as_ref().filter(|old| old.credential.is_valid()) {
            return Ok(old.clone());
        }

        let loaded = tokio::time::timeout(LOAD_TIMEOUT, load).await.unwrap_or_else(|_| {
            Err(format!("no credentials were loaded within {} s", LOAD_TIMEOUT.as_secs()))
        });
        match loaded {
            Ok(found) => Ok(self.cached().insert(found).clone()),
            Err(error) => {
                let until = Timestamp::now() + REMAINING_MIN;
                old.filter(|old| old.credential.is_valid_at(until)).ok_or(error)
            }
        }
    }

    pub(crate) fn forget(&self) {
        *self.cached() = None;
    }
}

/// Returns the access to the environment, files, programs and network that `reqsign` needs.
pub(crate) fn context() -> Context {
    Context::new()
        .with_env(OsEnv)
        .with_file_read(TokioFileRead)
        .with_command_execute(Programs)
        .with_http_send(Client::new(postrider_tls::client_config(Vec::new())))
        .with_crypto(Ring)
}

/// Describes why a source gave no credentials. It leaves out the errors of parsers, which may
/// quote a secret.
pub(crate) fn explain(source: &str, error: &Error) -> String {
    let first: &(dyn std::error::Error + 'static) = error;
    let causes = std::iter::successors(Some(first), |error| error.source());
    let shown = causes.filter(|cause| cause.is::<Error>() || cause.is::<std::io::Error>());
    let texts: Vec<String> = shown.map(|cause| first_line(&cause.to_string())).collect();
    format!("cannot get credentials from {source}: {}", texts.join(": "))
}

/// Returns the start of a service's error message. Later lines may quote the request's headers.
pub(crate) fn first_line(message: &str) -> String {
    message.lines().next().unwrap_or_default().chars().take(MESSAGE_CHARS_MAX).collect()
}

/// Runs the programs that the machine's own configuration names, such as `credential_process`.
#[derive(Debug)]
struct Programs;

impl CommandExecute for Programs {
    async fn command_execute(&self, program: &str, args: &[&str]) -> Result<CommandOutput, Error> {
        let mut command = tokio::process::Command::new(program);
        let output = command.args(args).stdin(Stdio::null()).kill_on_drop(true).output().await;
        let output =
            output.map_err(|error| Error::unexpected(format!("cannot run {program}: {error}")))?;
        let status = output.status.code().unwrap_or(-1);
        Ok(CommandOutput { status, stdout: output.stdout, stderr: output.stderr })
    }
}
