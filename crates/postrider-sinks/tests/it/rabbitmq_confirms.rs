//! RabbitMQ against a mock: the confirms and returns that a single healthy server never gives.

use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex};

use postrider_core::{Settings, Sink};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::support::{answers, keyed, kinds};

const METHOD: u8 = 1;
const HEADER: u8 = 2;
const BODY: u8 = 3;

/// A message as the mock received it.
#[derive(Clone)]
struct Published {
    /// The number of its channel among all that the mock has opened, from 1.
    channel: usize,
    tag: u64,
    /// The content header, which has the properties.
    header: Vec<u8>,
}

/// What the mock sends after a message.
enum Reply {
    /// Confirms the messages up to this tag.
    AckUpTo(u64),
    Nack(u64),
    /// Returns a message with this content header.
    Return(Vec<u8>),
    HangUp,
}

/// What the connections of a mock share.
struct Mock {
    script: fn(&Published) -> Vec<Reply>,
    channels: Mutex<usize>,
}

/// Starts a server that answers each message by `script`, and opens a sink for it.
async fn open(script: fn(&Published) -> Vec<Reply>) -> (Arc<dyn Sink>, Arc<Mock>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let settings = Settings::from([("url", format!("amqp://{}", listener.local_addr().unwrap()))]);
    let mock = Arc::new(Mock { script, channels: Mutex::new(0) });

    let shared = Arc::clone(&mock);
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            tokio::spawn(serve(socket, Arc::clone(&shared)));
        }
    });
    (postrider_sinks::rabbitmq().open(&settings).unwrap(), mock)
}

fn frame(kind: u8, channel: u16, payload: &[u8]) -> Vec<u8> {
    let size = u32::try_from(payload.len()).unwrap();
    [&[kind][..], &channel.to_be_bytes(), &size.to_be_bytes(), payload, &[0xCE]].concat()
}

fn method(channel: u16, class: u8, number: u8, arguments: &[u8]) -> Vec<u8> {
    frame(METHOD, channel, &[&[0, class, 0, number], arguments].concat())
}

async fn serve(mut socket: TcpStream, mock: Arc<Mock>) -> io::Result<()> {
    socket.read_exact(&mut [0; 8]).await?;
    socket.write_all(&method(0, 10, 10, b"\0\x09\0\0\0\0\0\0\0\x05PLAIN\0\0\0\x05en_US")).await?;

    let mut latest: HashMap<u16, Published> = HashMap::new();
    loop {
        let kind = socket.read_u8().await?;
        let channel = socket.read_u16().await?;
        let mut payload = vec![0; socket.read_u32().await? as usize];
        socket.read_exact(&mut payload).await?;
        socket.read_u8().await?;

        let response = match (kind, &payload[..]) {
            // Start-Ok gets a Tune without heartbeats, and Open its Open-Ok.
            (METHOD, [0, 10, 0, 11, ..]) => method(0, 10, 30, &[0, 99, 0, 2, 0, 0, 0, 0]),
            (METHOD, [0, 10, 0, 40, ..]) => method(0, 10, 41, &[0]),
            // A channel is opened.
            (METHOD, [0, 20, 0, 10, ..]) => {
                let mut channels = mock.channels.lock().unwrap();
                *channels += 1;
                latest.insert(channel, Published { channel: *channels, tag: 0, header: vec![] });
                method(channel, 20, 11, &[0; 4])
            }
            // Confirms are selected, or a channel or the connection is closed.
            (METHOD, [0, 85, 0, 10, ..] | [0, 20, 0, 40, ..] | [0, 10, 0, 50, ..]) => {
                method(channel, payload[1], payload[3] + 1, &[])
            }
            (HEADER, _) => {
                let published = latest.get_mut(&channel).unwrap();
                published.tag += 1;
                published.header = payload;
                continue;
            }
            (BODY, _) => {
                let replies = (mock.script)(&latest[&channel]).into_iter();
                let frames: Option<Vec<_>> = replies.map(|reply| reply.frames(channel)).collect();
                let Some(frames) = frames else { return Ok(()) };
                frames.concat()
            }
            _ => continue,
        };
        socket.write_all(&response).await?;
    }
}

impl Reply {
    fn frames(self, channel: u16) -> Option<Vec<u8>> {
        let confirm = |number, tag: u64, is_multiple: u8| {
            method(channel, 60, number, &[&tag.to_be_bytes()[..], &[is_multiple]].concat())
        };
        match self {
            Self::AckUpTo(tag) => Some(confirm(80, tag, 1)),
            Self::Nack(tag) => Some(confirm(120, tag, 0)),
            Self::Return(mut header) => {
                // The body's size becomes zero, so that no body follows.
                header[4..12].fill(0);
                let returned = method(channel, 60, 50, b"\x01\x38\x08NO_ROUTE\0\x01a");
                Some([returned, frame(HEADER, channel, &header)].concat())
            }
            Self::HangUp => None,
        }
    }
}

#[tokio::test]
async fn a_nack_gets_the_next_batch_a_new_channel_and_fails_no_other_message() {
    // The first channel refuses all but its second message, which it confirms after the third.
    let (sink, mock) = open(|published| match (published.channel, published.tag) {
        (1, 2) => vec![],
        (1, 3) => vec![Reply::Nack(3), Reply::AckUpTo(2)],
        (1, tag) => vec![Reply::Nack(tag)],
        (_, tag) => vec![Reply::AckUpTo(tag)],
    })
    .await;

    let first = answers(&*sink, &keyed(&["a", "b", "c"])).await;
    assert_eq!(kinds(&first), ["unreachable", "done", "unreachable"]);
    assert!(first[0].contains("for the routing key `"));
    for _ in 0..2 {
        assert_eq!(answers(&*sink, &keyed(&["a", "c"])).await, ["done"; 2]);
    }
    assert_eq!(*mock.channels.lock().unwrap(), 2, "a channel without a nack is kept");
}

#[tokio::test]
async fn an_event_and_its_replay_that_are_both_returned_are_both_undelivered() {
    let (sink, _) = open(|published| {
        let returned = Reply::Return(published.header.clone());
        if published.tag == 1 { vec![returned] } else { vec![returned, Reply::AckUpTo(2)] }
    })
    .await;

    let mut batch = keyed(&["a"]);
    batch.push(batch[0].clone());
    batch[1].is_replay = true;
    assert_eq!(kinds(&answers(&*sink, &batch).await), ["unreachable"; 2]);
}

#[tokio::test]
async fn an_answer_that_fits_no_message_or_a_lost_connection_delivers_nothing() {
    /// A content header without properties, and so without a message id.
    const ANONYMOUS: [u8; 14] = [0, 60, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

    let scripts: [fn(&Published) -> Vec<Reply>; 3] = [
        |published| match published.channel {
            1 => vec![Reply::Return(ANONYMOUS.into()), Reply::AckUpTo(1)],
            _ => vec![Reply::AckUpTo(published.tag)],
        },
        |published| vec![Reply::AckUpTo(if published.channel == 1 { 7 } else { published.tag })],
        |published| match published.channel {
            1 => vec![Reply::HangUp],
            _ => vec![Reply::AckUpTo(published.tag)],
        },
    ];
    for script in scripts {
        let (sink, _) = open(script).await;
        assert_eq!(kinds(&answers(&*sink, &keyed(&["a"])).await), ["retry"]);
        assert_eq!(answers(&*sink, &keyed(&["a"])).await, ["done"]);
    }
}
