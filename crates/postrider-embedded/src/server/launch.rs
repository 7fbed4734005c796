//! Launches a private server: picks a port, waits for any previous server, then for readiness.

use super::{POLL_INTERVAL, PrivateServer, Running};
use crate::postmaster::{Postmaster, STOP_SOON};
use crate::{ReservedPort, StartError, system};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How long a previous server in the same directory may take to exit. If its owner was killed, its
/// watchdog stops it within 20 s, and usually much sooner.
const PREDECESSOR_TIMEOUT: Duration = Duration::from_secs(20);

/// How often to check whether the previous server has exited.
const PREDECESSOR_PAUSE: Duration = Duration::from_millis(200);

/// How many ports to try if another process takes the chosen one first.
const PORT_TRIES: usize = 5;

impl PrivateServer {
    /// Launches on the given port, or on any free one.
    pub(super) async fn launch_on(&mut self, port: Option<u16>) -> Result<(), StartError> {
        if let Some(port) = port {
            self.port = port;
            return self.launch_after_predecessor().await;
        }

        for _ in 0..PORT_TRIES {
            let reserved =
                ReservedPort::new().map_err(|_| StartError::NoPort { detail: String::new() })?;
            self.port = reserved.number();
            match self.launch_after_predecessor().await {
                Err(StartError::NoPort { .. }) => {}
                other => return other,
            }
        }
        Err(StartError::NoPort { detail: format!("port {} is taken", self.port) })
    }

    /// Launches once any previous server in the directory has exited. We hold the directory lock,
    /// so that server's owner is dead and its watchdog is stopping it.
    async fn launch_after_predecessor(&mut self) -> Result<(), StartError> {
        let deadline = Instant::now() + PREDECESSOR_TIMEOUT;
        loop {
            match self.launch().await {
                Err(StartError::AlreadyRunning { .. }) if Instant::now() < deadline => {
                    sleep(PREDECESSOR_PAUSE).await;
                }
                other => return other,
            }
        }
    }

    /// Launches once and waits until the server is ready.
    async fn launch(&mut self) -> Result<(), StartError> {
        self.directory.rotate_log()?;
        // `spawn` blocks, but only to fork and to read one line from the child: about a
        // millisecond.
        let postmaster =
            Postmaster::spawn(&self.directory, &self.binaries, self.port, &self.settings)?;
        // From here on, dropping the future stops the server.
        self.running = Running(Some(postmaster));

        let ready = self.wait_until_ready().await;
        if ready.is_err() {
            let mut failed = Running(self.running.0.take());
            let stop = tokio::task::spawn_blocking(move || failed.stop(&STOP_SOON));
            // The startup error matters more than a failure to stop.
            let _ = stop.await;
        }
        ready
    }

    async fn wait_until_ready(&mut self) -> Result<(), StartError> {
        let deadline = Instant::now() + self.start_timeout;
        let url = self.url();
        loop {
            let status = self.running.0.as_mut().and_then(Postmaster::ended);
            if let Some(status) = status {
                return Err(self.exit_error(&status.to_string()));
            }

            let attempt = tokio_postgres::connect(&url, tokio_postgres::NoTls);
            let limit = Duration::from_secs(2) * system::START_TIME_FACTOR;
            let last = match timeout(limit, attempt).await {
                Ok(Ok(_)) => return Ok(()),
                Ok(Err(error)) => error.to_string(),
                Err(_) => "it accepted a connection but did not respond".to_owned(),
            };

            if Instant::now() >= deadline {
                let log = self.directory.log_tail();
                return Err(StartError::NotReady { limit: self.start_timeout, last, log });
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Classifies an early exit from the log, recognizing the causes that a retry can fix.
    fn exit_error(&self, status: &str) -> StartError {
        let log = self.directory.log_tail();

        // The first appears while a previous server runs, the second while its children linger.
        let in_use = ["lock file \"postmaster.pid\" already exists", "is still in use"];
        if in_use.iter().any(|words| log.contains(words)) {
            let hint = log.lines().find_map(|line| line.split_once("HINT:  "));
            let owner = hint.map(|(_, text)| text.to_owned()).unwrap_or_default();
            let directory = self.directory.path().to_path_buf();
            return StartError::AlreadyRunning { directory, owner };
        }

        if log.contains(system::PORT_TAKEN) {
            return StartError::NoPort { detail: format!("port {} is taken", self.port) };
        }
        StartError::Ended { status: status.to_owned(), log }
    }
}
