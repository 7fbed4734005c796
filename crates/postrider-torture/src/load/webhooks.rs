//! A webhook receiver behind a proxy, which fails now and then.

use std::cell::RefCell;
use std::rc::Rc;

use postrider_checker::{Delivery, Fact, Writer};
use postrider_harness::Upstream;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::proxy::Proxy;
use crate::random::Random;
use crate::world::World;
use crate::{Result, pause, spawn};

/// The largest request.
const REQUEST_MAX: u64 = 1 << 20;

struct Receiver {
    world: Rc<World>,
    name: String,
    writer: Writer,
    random: RefCell<Random>,
}

/// Starts the receiver of an endpoint, and returns its URL.
pub(super) async fn start(world: &Rc<World>, name: &str) -> Result<String> {
    let listener = TcpListener::bind(("127.0.0.1", 0)).await?;
    let proxy = Proxy::start(Upstream::Tcp(listener.local_addr()?.to_string()))?;
    let url = format!("http://127.0.0.1:{}/", proxy.port);
    world.receivers.borrow_mut().push(proxy);
    let receiver = Rc::new(Receiver {
        world: Rc::clone(world),
        name: name.into(),
        writer: world.journal.writer(name)?,
        random: RefCell::new(Random::new(world.plan.seed, name)),
    });
    let accepting = async move {
        loop {
            let mut stream = BufReader::new(listener.accept().await?.0);
            let receiver = Rc::clone(&receiver);
            spawn(async move { while receiver.answer(&mut stream).await.is_ok() {} });
        }
    };
    world.start(name.into(), Box::pin(accepting));
    Ok(url)
}

impl Receiver {
    async fn answer(&self, stream: &mut BufReader<TcpStream>) -> Result {
        let (mut request, mut head) = ((&mut *stream).take(REQUEST_MAX), String::new());
        while request.read_line(&mut head).await? > "\r\n".len() {}
        head.make_ascii_lowercase();
        let header = |name| head.lines().find_map(|line| line.strip_prefix(name)).ok_or(name);
        let length = header("content-length: ")?.parse::<u64>()?.min(REQUEST_MAX);
        request.read_exact(&mut vec![0; length as usize]).await?;
        let (item, recipient) = (header("webhook-id: ")?.into(), self.name.clone());
        let delivery = Delivery { item, recipient, ..Delivery::default() };
        self.world.journal.write(&self.writer, Fact::Started(delivery.clone()));
        let work_ms = self.random.borrow_mut().between(0, 10);
        pause(work_ms).await;
        let fails = self.world.has_load.get() && self.random.borrow_mut().one_in(40);
        let (fact, status) = match fails {
            true => (Fact::Failed(delivery), "500 Internal Server Error"),
            false => (Fact::Succeeded(delivery), "200 OK"),
        };
        self.world.journal.write(&self.writer, fact);
        let response = format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\n\r\n");
        Ok(stream.write_all(response.as_bytes()).await?)
    }
}
