//! Drops the databases of finished tests while other tests are still running.
//!
//! A thousand tests would leave nine gigabytes behind, in half a million files. A failed drop is
//! retried, and any leftovers are deleted with the server. The server must be private to this run,
//! so that every process that creates a database is on this machine.

use nix::errno::Errno;
use nix::sys::signal::kill;
use nix::unistd::Pid;
use std::time::Duration;
use tokio_postgres::{Client, NoTls, SimpleQueryMessage};

/// The interval between cleanups.
const PAUSE: Duration = Duration::from_secs(2);

/// Lists the test databases. Each name starts with the ID of the process that created it.
const LIST: &str = "select datname from pg_database where datname ~ '^t_[0-9a-f]{16}$'";

/// Drops abandoned databases periodically, until cancelled.
pub(super) async fn tidy_up(url: String) {
    loop {
        tokio::time::sleep(PAUSE).await;
        let Ok((client, connection)) = tokio_postgres::connect(&url, NoTls).await else { continue };
        // The task ends when the client is dropped.
        tokio::spawn(connection);
        let _ = drop_abandoned(&client).await;
    }
}

async fn drop_abandoned(client: &Client) -> Result<(), tokio_postgres::Error> {
    for message in client.simple_query(LIST).await? {
        if let SimpleQueryMessage::Row(row) = message
            && let Some(name) = row.get(0)
            && is_abandoned(name)
        {
            client.batch_execute(&format!("drop database {name} with (force)")).await?;
        }
    }
    Ok(())
}

/// Returns whether the process that created a database has exited.
fn is_abandoned(name: &str) -> bool {
    let number = name.get("t_".len()..10).and_then(|number| i32::from_str_radix(number, 16).ok());
    number.is_some_and(|number| kill(Pid::from_raw(number), None) == Err(Errno::ESRCH))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_database_is_abandoned_once_its_creator_has_exited() {
        let mut child = std::process::Command::new("true").spawn().unwrap();
        let name = |id: u32| format!("t_{id:08x}00000000");
        child.wait().unwrap();
        assert!(is_abandoned(&name(child.id())));
        assert!(!is_abandoned(&name(std::process::id())));
        assert!(!is_abandoned("template_0123456789abcdef"));
    }
}
