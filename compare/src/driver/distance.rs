//! A proxy that makes the private server seem distant.
//!
//! It delays what clients send, and does not limit how much is under way. It uses threads, because
//! the runtime's timers would round the delay up by a millisecond.

use std::io::{self, Read as _, Write as _};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

/// What the proxy adds to each round trip.
const DELAY: Duration = Duration::from_millis(2);

/// Bytes from a client, and when they are to reach the server.
type Chunk = (Instant, Vec<u8>);

/// Starts a proxy that lasts as long as this process, and returns its port.
pub fn start(server_port: u16) -> io::Result<u16> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let port = listener.local_addr()?.port();

    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            // A failure closes the client's connection, and so is the client's to report.
            let _ = connect(client, server_port);
        }
    });
    Ok(port)
}

fn connect(client: TcpStream, server_port: u16) -> io::Result<()> {
    let server = TcpStream::connect((Ipv4Addr::LOCALHOST, server_port))?;
    server.set_nodelay(true)?;
    client.set_nodelay(true)?;
    let to_client = client.try_clone()?;
    let to_server = server.try_clone()?;

    let (sender, receiver) = channel();
    thread::spawn(move || read_chunks(client, &sender));
    thread::spawn(move || write_when_due(&receiver, to_server));
    thread::spawn(move || {
        let _ = io::copy(&mut &server, &mut &to_client);
        to_client.shutdown(Shutdown::Both)
    });
    Ok(())
}

fn read_chunks(mut client: TcpStream, chunks: &Sender<Chunk>) {
    let mut bytes = vec![0; 64 * 1024];
    while let Ok(length @ 1..) = client.read(&mut bytes) {
        if chunks.send((Instant::now() + DELAY, bytes[..length].to_vec())).is_err() {
            return;
        }
    }
}

fn write_when_due(chunks: &Receiver<Chunk>, mut server: TcpStream) -> io::Result<()> {
    for (due, bytes) in chunks {
        thread::sleep(due.saturating_duration_since(Instant::now()));
        server.write_all(&bytes)?;
    }
    server.shutdown(Shutdown::Write)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_come_back_whole_after_the_delay_and_a_close_is_passed_on() -> io::Result<()> {
        let echo = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let port = start(echo.local_addr()?.port())?;
        thread::spawn(move || {
            let (stream, _) = echo.accept()?;
            io::copy(&mut &stream, &mut &stream)
        });

        let mut client = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
        let sent_at = Instant::now();
        client.write_all(b"select 1")?;
        client.shutdown(Shutdown::Write)?;

        assert_eq!(io::read_to_string(client)?, "select 1");
        assert!(sent_at.elapsed() >= DELAY);
        Ok(())
    }
}
