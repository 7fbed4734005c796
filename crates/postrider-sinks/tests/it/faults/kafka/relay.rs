//! Speaks Kafka's protocol between a link and a broker: it keeps clients on the links, and has
//! requests refused as a broker does just before it takes over a partition.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};

use crate::faults::link::Link;
use crate::kafka_gateway::{read_frame, replace_address, write_frame};

/// The number of the request that stores records.
const PRODUCE: [u8; 2] = [0, 0];
/// The error codes `INVALID_REQUIRED_ACKS` and `NOT_LEADER_OR_FOLLOWER`.
const INVALID_ACKS: u8 = 21;
const NOT_LEADER: u8 = 6;
/// How long a request that will be refused waits for the client to send another behind it.
const NEXT_REQUEST_WAIT: Duration = Duration::from_millis(300);

/// A relay for each broker.
pub(super) struct Relays {
    pub(super) links: Vec<Link>,
    is_refusing: Arc<AtomicBool>,
}

impl Relays {
    pub(super) async fn to(brokers: &[SocketAddr]) -> Self {
        let mut listeners = Vec::new();
        for _ in brokers {
            listeners.push(TcpListener::bind("127.0.0.1:0").await.unwrap());
        }
        let link = |listener: &TcpListener| Link::to(listener.local_addr().unwrap().to_string());
        let links = listeners.iter().map(link).collect();
        let relays = Self { links, is_refusing: Arc::default() };

        let advertised = relays.links.iter().map(Link::address);
        let addresses: Vec<_> = brokers.iter().copied().zip(advertised).collect();
        for (listener, &broker) in listeners.into_iter().zip(brokers) {
            let addresses = addresses.clone();
            let is_refusing = Arc::clone(&relays.is_refusing);
            tokio::spawn(async move {
                while let Ok((client, _)) = listener.accept().await {
                    let is_refusing = Arc::clone(&is_refusing);
                    tokio::spawn(relay(client, broker, addresses.clone(), is_refusing));
                }
            });
        }
        relays
    }

    /// While this is on, the first request to store records is refused on each connection.
    pub(super) fn set_refusing(&self, is_on: bool) {
        self.is_refusing.store(is_on, Ordering::Relaxed);
    }
}

/// Passes on one request at a time, as a broker handles them.
async fn relay(
    mut client: TcpStream,
    broker: SocketAddr,
    addresses: Vec<(SocketAddr, SocketAddr)>,
    is_refusing: Arc<AtomicBool>,
) -> io::Result<()> {
    let mut broker = TcpStream::connect(broker).await?;
    client.set_nodelay(true)?;
    broker.set_nodelay(true)?;

    let mut has_refused = false;
    loop {
        let mut request = read_frame(&mut client).await?;
        let is_on = is_refusing.load(Ordering::Relaxed);
        let is_refused = request[..2] == PRODUCE && is_on && !has_refused;
        has_refused = is_on && (has_refused || is_refused);

        if is_refused {
            spoil_acks(&mut request);
            let _ = tokio::time::timeout(NEXT_REQUEST_WAIT, client.peek(&mut [0])).await;
        }
        write_frame(&mut broker, &request).await?;

        let mut response = read_frame(&mut broker).await?;
        if is_refused {
            blame_leadership(&mut response);
        }
        for (own, advertised) in &addresses {
            response = replace_address(response, *own, *advertised);
        }
        write_frame(&mut client, &response).await?;
    }
}

/// Asks for an impossible number of acknowledgements. The broker then stores nothing, and writes
/// the refusal in whichever version of Kafka's protocol the client speaks.
fn spoil_acks(request: &mut [u8]) {
    // After the client's name come no tagged fields and no transactional id, or only the latter.
    // Either takes two bytes.
    let acks = 10 + usize::from(request[9]) + 2;
    assert_eq!(request[acks..acks + 2], [0xff, 0xff], "the sink asks all replicas");
    request[acks..acks + 2].copy_from_slice(&[0, 7]);
}

/// Replaces the error of each partition, which stands before the offset -1.
fn blame_leadership(response: &mut [u8]) {
    let refusal = [[0, INVALID_ACKS].as_slice(), &[0xff; 8]].concat();
    while let Some(start) = response.windows(refusal.len()).position(|bytes| bytes == refusal) {
        response[start + 1] = NOT_LEADER;
    }
}
