//! A private server: start, stop, crash, restart.

mod launch;

use crate::directory::Directory;
use crate::find::find_major;
use crate::initdb::{SUPERUSER, ensure_cluster};
use crate::options::ServerOptions;
use crate::postmaster::{Postmaster, STOP_CLEANLY, STOP_IMMEDIATELY, STOP_SOON, Step};
use crate::system::Shutdown;
use crate::{Binaries, StartError, StopError, Version, find_or_download};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::sleep;

/// How often to poll a server that is starting or exiting.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A running PostgreSQL server that belongs to this process.
///
/// It listens on 127.0.0.1 only, and connecting requires the random password in [`Self::url`].
/// Dropping the value stops the server and deletes temporary data, which usually blocks for a few
/// milliseconds and at most 10 s. [`Self::stop`] does this without blocking and reports errors. If
/// the process dies, even by SIGKILL, a watchdog cleans up. On Windows the server dies with the
/// process, and the next temporary server deletes the temporary data.
///
/// ```no_run
/// use postrider_embedded::{PrivateServer, ServerOptions};
///
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// let mut server = PrivateServer::start(ServerOptions::fast_and_unsafe()).await?;
/// server.kill_hard().await; // what does our program do when PostgreSQL crashes?
/// server.restart().await?; // the same port and password, so that clients find it again
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct PrivateServer {
    // Declared first, so dropped first: the server must be gone before its directory is removed.
    running: Running,
    directory: Directory,
    binaries: Binaries,
    settings: BTreeMap<String, String>,
    start_timeout: Duration,
    password: String,
    port: u16,
}

impl PrivateServer {
    /// Starts a server and waits until it is ready. Creating a cluster takes a second or two.
    ///
    /// # Errors
    ///
    /// [`StartError::Find`] if PostgreSQL is not installed; [`StartError::Directory`],
    /// [`StartError::AlreadyRunning`] or [`StartError::OtherVersion`] if the directory is unusable;
    /// [`StartError::Ended`] or [`StartError::NotReady`], with the end of the log, if the server
    /// did not come up. No processes or temporary files are left behind.
    pub async fn start(options: ServerOptions) -> Result<Self, StartError> {
        let binaries = match options.binaries.clone() {
            Some(binaries) => binaries,
            None => find_or_download().await?,
        };

        let start_timeout = options.start_timeout;
        let (directory, password, options, binaries) = blocking(move || {
            let directory =
                Directory::acquire(options.directory.as_deref(), &options.temporary_in)?;

            // Existing data must stay usable after another version is installed.
            let major = directory.data_major().and_then(|major| major.parse::<u16>().ok());
            let binaries = match major {
                Some(major)
                    if options.binaries.is_none() && major != binaries.version().major() =>
                {
                    find_major(major).unwrap_or(binaries)
                }
                _ => binaries,
            };

            let password = ensure_cluster(&directory, &binaries, &options)?;
            Ok((directory, password, options, binaries))
        })
        .await?;

        let mut server = Self {
            running: Running(None),
            directory,
            binaries,
            settings: options.settings,
            start_timeout,
            password,
            port: 0,
        };

        server.launch_on(options.port).await?;
        Ok(server)
    }

    /// Returns the superuser's URL, `postgres://USER:PASSWORD@127.0.0.1:PORT/postgres`. It does not
    /// change across [`Self::restart`].
    pub fn url(&self) -> String {
        format!("postgres://{SUPERUSER}:{}@127.0.0.1:{}/postgres", self.password, self.port)
    }

    /// Returns the port on 127.0.0.1.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Returns the cluster's data directory (PGDATA). The log, `postgres.log`, is next to it.
    pub fn data_dir(&self) -> PathBuf {
        self.directory.data()
    }

    /// Returns the path of the server's log.
    pub fn log_file(&self) -> PathBuf {
        self.directory.log()
    }

    /// Returns the directory of the PostgreSQL binaries, for tests that need tools such as `psql`.
    pub fn bin_dir(&self) -> &Path {
        self.binaries.directory()
    }

    /// Returns the ID of the server's main process, or `None` after [`Self::kill_hard`].
    pub fn pid(&self) -> Option<u32> {
        self.running.0.as_ref().map(Postmaster::pid)
    }

    /// Returns the server's version.
    pub fn version(&self) -> Version {
        self.binaries.version()
    }

    /// Stops the server: closes open sessions, flushes persistent data to disk and deletes
    /// temporary data. Escalates to stronger signals if the server does not stop within 10 s.
    ///
    /// # Errors
    ///
    /// [`StopError::Survived`] when the server cannot be stopped, [`StopError::Cleanup`] when the
    /// temporary data cannot be removed.
    pub async fn stop(mut self) -> Result<(), StopError> {
        let stop = move || {
            let temporary = self.directory.is_temporary();
            self.running.stop(if temporary { &STOP_IMMEDIATELY } else { &STOP_CLEANLY })?;
            self.directory.remove_if_temporary().map_err(|source| {
                let path = self.directory.path().to_path_buf();
                StopError::Cleanup { path, source }
            })
        };
        tokio::task::spawn_blocking(stop).await.expect("stopping does not panic")
    }

    /// Kills the server's main process with SIGKILL, like the OOM killer, and waits for it to exit.
    /// The other processes notice and exit by themselves. [`Self::restart`] brings the server back
    /// through crash recovery. On Windows, all of the server's processes are killed at once.
    pub async fn kill_hard(&mut self) {
        let Some(mut postmaster) = self.running.0.take() else {
            return;
        };
        postmaster.signal(Shutdown::Kill);
        while postmaster.ended().is_none() {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Stops the server if it runs, as [`Self::stop`] does but keeping the data, and starts it
    /// again with the same settings on the same port.
    ///
    /// # Errors
    ///
    /// Any error from [`Self::start`]. The server is then stopped, and the call can be retried.
    ///
    /// # Panics
    ///
    /// When the running server cannot be stopped even by SIGKILL.
    pub async fn restart(&mut self) -> Result<(), StartError> {
        let mut running = Running(self.running.0.take());
        let stopped = tokio::task::spawn_blocking(move || running.stop(&STOP_CLEANLY)).await;
        stopped.expect("stopping does not panic").expect("SIGKILL ends a process");
        self.launch_on(Some(self.port)).await
    }
}

impl Drop for PrivateServer {
    fn drop(&mut self) {
        let steps: &[Step] =
            if self.directory.is_temporary() { &STOP_IMMEDIATELY } else { &STOP_SOON };
        // `drop` cannot report errors.
        let _ = self.running.stop(steps);
    }
}

/// A server that is stopped when dropped.
#[derive(Debug)]
struct Running(Option<Postmaster>);

impl Running {
    fn stop(&mut self, steps: &[Step]) -> Result<(), StopError> {
        let Some(mut postmaster) = self.0.take() else {
            return Ok(());
        };
        if postmaster.stop(steps) {
            return Ok(());
        }
        Err(StopError::Survived { pid: postmaster.pid() })
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.stop(&STOP_SOON);
    }
}

/// Runs `work` on the blocking thread pool.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, StartError> + Send + 'static,
) -> Result<T, StartError> {
    tokio::task::spawn_blocking(work).await.expect("starting does not panic")
}
