//! A guard process that kills running commands if this process dies.
//!
//! The guard is a small shell script that learns the running process groups through a socket. Only
//! this process holds the other end, so the socket closes however this process exits, and the guard
//! then kills the remaining groups. A parent-death signal would not work: it fires when the
//! spawning thread exits, reaches only the shell, and exists only on Linux.
//!
//! A command does not start until the guard knows its group. A dead guard is replaced when the next
//! command starts.

use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::Stdio;
use std::sync::{Mutex, MutexGuard, PoisonError};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::process::Command;

/// The guard's script. It stores the groups as `/12/34/`.
const SCRIPT: &str = r#"trap '' HUP INT TERM
running=/
while read -r word group; do
  case $word in
    begun) running=$running$group/ ;;
    ended) case $running in
      */"$group"/*) running=${running%%/"$group"/*}/${running#*/"$group"/} ;;
    esac ;;
  esac
done
IFS=/
for group in $running; do
  test -z "$group" || kill -s KILL -- "-$group"
done"#;

/// The running process groups and the socket to the guard.
struct Watched {
    running: BTreeSet<Pid>,
    guard: Option<UnixStream>,
}

static WATCHED: Mutex<Watched> = Mutex::new(Watched { running: BTreeSet::new(), guard: None });

fn watched() -> MutexGuard<'static, Watched> {
    WATCHED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Registers a process group before its command starts.
///
/// # Errors
/// Fails if no guard is running and none can be started.
pub(super) fn register(group: Pid) -> io::Result<()> {
    let mut watched = watched();
    watched.running.insert(group);
    if watched.send("begun", group) {
        return Ok(());
    }

    watched.guard = Some(start()?);
    let running: Vec<Pid> = watched.running.iter().copied().collect();
    if running.into_iter().all(|group| watched.send("begun", group)) {
        Ok(())
    } else {
        Err(io::ErrorKind::BrokenPipe.into())
    }
}

/// Unregisters a process group after its command has exited.
pub(super) fn unregister(group: Pid) {
    let mut watched = watched();
    if watched.running.remove(&group) {
        // A dead guard does not need the update.
        watched.send("ended", group);
    }
}

/// Kills the process groups of all running commands.
pub(super) fn kill_all() {
    for group in &watched().running {
        // The group may have just exited.
        let _ = killpg(*group, Signal::SIGKILL);
    }
}

impl Watched {
    /// Sends a message to the guard, and returns whether that succeeded.
    fn send(&mut self, word: &str, group: Pid) -> bool {
        let Some(guard) = &mut self.guard else { return false };
        let is_sent = guard.write_all(format!("{word} {group}\n").as_bytes()).is_ok();
        if !is_sent {
            self.guard = None;
        }
        is_sent
    }
}

/// Starts a guard and returns the socket to it.
fn start() -> io::Result<UnixStream> {
    let (ours, theirs) = UnixStream::pair()?;
    // A hung guard must not block this process.
    ours.set_nonblocking(true)?;
    Command::new("/bin/sh")
        .args(["-c", SCRIPT])
        .current_dir("/")
        .stdin(OwnedFd::from(theirs))
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        // Signals sent to our process group must not reach the guard.
        .process_group(0)
        .spawn()?;
    Ok(ours)
}
