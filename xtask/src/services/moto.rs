//! Starts moto, the emulator of AWS for the tests of the SQS and SNS sinks.

use std::net::{Ipv4Addr, SocketAddr};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, bail};
use postrider_embedded::ReservedPort;
use tokio::net::TcpStream;

use super::{Process, Service, State, is_set};
use crate::process::command;

/// Where tests find the emulator.
const VARIABLE: &str = "POSTRIDER_TEST_AWS_URL";
const PROGRAM: &str = "moto_server";
/// The startup timeout, generous enough for a busy machine.
const STARTS_WITHIN: Duration = Duration::from_secs(240);

pub(super) async fn start() -> anyhow::Result<Service> {
    let service = |state| Service { name: "moto", state };
    if is_set(VARIABLE) {
        return Ok(service(State::Configured { location: format!("the one in {VARIABLE}") }));
    }

    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, ReservedPort::new()?.keep()));
    let mut moto = command(PROGRAM, &["-H", "127.0.0.1", "-p", &address.port().to_string()]);
    // Its AWS library must not look for the credentials of this machine.
    moto.env("AWS_EC2_METADATA_DISABLED", "true").kill_on_drop(true);
    moto.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());

    let mut child = match moto.spawn() {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            return Ok(service(State::Missing { how: "run `cargo xtask setup`".to_owned() }));
        }
        spawned => spawned.with_context(|| format!("cannot start {PROGRAM}"))?,
    };

    let listening = async {
        while TcpStream::connect(address).await.is_err() {
            if let Some(status) = child.try_wait()? {
                bail!("{PROGRAM} ended with {status}; run it to see why");
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        Ok(())
    };
    let listening = tokio::time::timeout(STARTS_WITHIN, listening).await;
    listening.with_context(|| format!("{PROGRAM} did not start in time"))??;

    let url = format!("http://{address}");
    let version = format!("at {url}");
    let process = Process::Moto(Box::new(child));
    Ok(service(State::Started { version, variables: vec![(VARIABLE, url)], process }))
}
