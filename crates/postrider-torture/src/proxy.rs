//! A proxy that can refuse, cut, delay or silence connections, and hold one at a named point.
//!
//! PostgreSQL is reached through its Unix socket. That is the harder case for the program: the
//! buffer is small, and no TCP timeout ends a connection whose client is silent.

use std::cell::RefCell;
use std::io;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream, UnixStream};
use tokio::sync::{mpsc, oneshot, watch};

use crate::kinds::Point;
use crate::protocol::Conversation;
use crate::spawn;

/// Keeps a connection or handler at its point until dropped.
pub(crate) type Hold = oneshot::Sender<()>;

/// Where a proxy leads.
#[derive(Clone)]
pub(crate) enum Upstream {
    /// The socket of PostgreSQL or PgBouncer.
    Database(PathBuf),
    /// The local port of a broker or webhook receiver.
    Receiver(u16),
}

/// The faults in force. They are counted, because they can overlap.
#[derive(Clone, Copy, Default)]
pub(crate) struct Conditions {
    pub(crate) refusals: i32,
    pub(crate) silences: i32,
    pub(crate) delay_ms: i32,
    /// Raising this closes all open connections.
    pub(crate) cuts: u32,
}

/// A listening proxy.
pub(crate) struct Proxy {
    pub(crate) port: u16,
    pub(crate) upstream: RefCell<Upstream>,
    conditions: watch::Sender<Conditions>,
    traps: RefCell<Vec<(Point, mpsc::Sender<Hold>)>>,
}

/// Finds the end of the next message in one direction, and the point before it.
type Parser<'a> = &'a dyn Fn(&[u8]) -> Option<(usize, Option<Point>)>;

impl Proxy {
    pub(crate) fn start(upstream: Upstream) -> io::Result<Rc<Self>> {
        let socket = bind(0)?;
        let proxy = Rc::new(Self {
            port: socket.local_addr()?.port(),
            upstream: RefCell::new(upstream),
            conditions: watch::Sender::default(),
            traps: RefCell::default(),
        });
        let listening = Rc::clone(&proxy);
        spawn(async move {
            // This socket never listens. It reserves the port while connections are refused.
            let _reserved = socket;
            loop {
                listening.until(&|now| now.refusals == 0).await;
                tokio::select! {
                    () = listening.until(&|now| now.refusals > 0) => {}
                    _ = listening.listen() => crate::pause(100).await,
                }
            }
        });
        Ok(proxy)
    }

    pub(crate) fn change(&self, change: &dyn Fn(&mut Conditions)) {
        self.conditions.send_modify(change);
    }

    /// Asks for a [`Hold`] on whatever passes `point` next.
    pub(crate) fn trap(&self, point: Point, holds: mpsc::Sender<Hold>) {
        self.traps.borrow_mut().push((point, holds));
    }

    /// Lets a fault that waits for `point` begin, and returns when it has.
    pub(crate) async fn pass(&self, point: Point) {
        if let Some(holds) = self.trap_at(point) {
            let (hold, released) = oneshot::channel();
            if holds.try_send(hold).is_ok() {
                let _ = released.await;
            }
        }
    }

    fn trap_at(&self, point: Point) -> Option<mpsc::Sender<Hold>> {
        let mut traps = self.traps.borrow_mut();
        traps.retain(|(_, holds)| !holds.is_closed());
        traps.iter().find(|(wanted, _)| *wanted == point).map(|(_, holds)| holds.clone())
    }

    async fn until(&self, holds: &dyn Fn(&Conditions) -> bool) {
        // The sender lives as long as `self`.
        let _ = self.conditions.subscribe().wait_for(holds).await;
    }

    async fn listen(self: &Rc<Self>) -> io::Result<()> {
        let listener = bind(self.port)?.listen(256)?;
        loop {
            let (client, _) = listener.accept().await?;
            let (proxy, cuts) = (Rc::clone(self), self.conditions.borrow().cuts);
            spawn(async move {
                let is_cut = |now: &Conditions| now.cuts != cuts || now.refusals > 0;
                tokio::select! {
                    biased;
                    () = proxy.until(&is_cut) => {}
                    _ = proxy.connect(client) => {}
                }
            });
        }
    }

    async fn connect(&self, mut client: TcpStream) -> io::Result<()> {
        client.set_nodelay(true)?;
        let upstream = self.upstream.borrow().clone();
        let mut server = match upstream {
            Upstream::Database(path) => UnixStream::connect(path).await?,
            Upstream::Receiver(port) => {
                let mut server = TcpStream::connect(("127.0.0.1", port)).await?;
                server.set_nodelay(true)?;
                return tokio::io::copy_bidirectional(&mut client, &mut server).await.map(drop);
            }
        };
        let (mut from_client, mut to_client) = client.split();
        let (mut from_server, mut to_server) = server.split();
        let conversation = RefCell::new(Conversation::default());
        let request: Parser = &|bytes| conversation.borrow_mut().request(bytes);
        let answer: Parser = &|bytes| conversation.borrow_mut().answer(bytes);
        let ended = tokio::select! {
            ended = self.forward(&mut from_client, &mut to_server, request) => ended,
            ended = self.forward(&mut from_server, &mut to_client, answer) => ended,
        };
        // During a silence, neither side learns that the other has closed.
        self.until(&|now| now.silences == 0).await;
        ended
    }

    async fn forward(
        &self,
        from: &mut (dyn AsyncRead + Unpin),
        to: &mut (dyn AsyncWrite + Unpin),
        parse: Parser<'_>,
    ) -> io::Result<()> {
        let mut buffer = Vec::with_capacity(16 * 1024);
        while from.read_buf(&mut buffer).await? > 0 {
            let (mut sent, mut parsed) = (0, 0);
            while let Some((length, point)) = parse(&buffer[parsed..]) {
                if let Some(point) = point.filter(|point| self.trap_at(*point).is_some()) {
                    let middle = parsed + if point == Point::MidPayload { length / 2 } else { 0 };
                    self.send(to, &buffer[sent..middle]).await?;
                    sent = middle;
                    self.pass(point).await;
                }
                parsed += length;
            }
            self.send(to, &buffer[sent..parsed]).await?;
            buffer.drain(..parsed);
        }
        Ok(())
    }

    async fn send(&self, to: &mut (dyn AsyncWrite + Unpin), bytes: &[u8]) -> io::Result<()> {
        let delay = self.conditions.borrow().delay_ms.unsigned_abs();
        if delay > 0 && !bytes.is_empty() {
            tokio::time::sleep(Duration::from_millis(delay.into())).await;
        }
        self.until(&|now| now.silences == 0).await;
        to.write_all(bytes).await
    }
}

fn bind(port: u16) -> io::Result<TcpSocket> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseport(port != 0)?;
    socket.bind(([127, 0, 0, 1], port).into())?;
    // Set only now for a new port, or the system might pick one that another proxy has.
    socket.set_reuseport(true)?;
    Ok(socket)
}
