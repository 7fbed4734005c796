//! A minimal HTTP client for calling `serve`, and a minimal server for `serve` to call.

use std::rc::Rc;
use std::time::Duration;

use postrider_harness::Upstream;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::kinds::Target;
use crate::proxy::Proxy;
use crate::world::World;
use crate::{Result, spawn};

/// The largest request that a server reads.
const REQUEST_MAX: u64 = 1 << 20;
/// Half the lease of a pull, so that a client never works on events whose lease has expired.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A request or a response.
pub(crate) struct Message {
    /// The first line and the headers.
    head: String,
    pub(crate) body: String,
}

impl Message {
    /// Returns a response, whose body is JSON or empty.
    pub(crate) fn response(status: u16, body: &str) -> Self {
        let length = body.len();
        let head = format!(
            "HTTP/1.1 {status} \r\ncontent-type: application/json\r\ncontent-length: {length}"
        );
        Self { head, body: body.into() }
    }

    /// Returns the status of a response.
    pub(crate) fn status(&self) -> Option<u16> {
        self.head.split(' ').nth(1)?.parse().ok()
    }

    /// Returns the value of a header, or an empty text.
    pub(crate) fn header(&self, name: &str) -> &str {
        let mut headers = self.head.lines().filter_map(|line| line.split_once(": "));
        headers.find(|(found, _)| found.eq_ignore_ascii_case(name)).map_or("", |(_, value)| value)
    }
}

/// Starts a server behind a proxy that the fault `receiver-outage` acts on. Returns its URL.
pub(crate) async fn serve(
    world: &Rc<World>,
    name: &str,
    answer: impl AsyncFn(Message) -> Message + 'static,
) -> Result<String> {
    let listener = TcpListener::bind(("127.0.0.1", 0)).await?;
    let proxy = Proxy::start(Upstream::Tcp(listener.local_addr()?.to_string()))?;
    let url = format!("http://127.0.0.1:{}/", proxy.port);
    world.receivers.borrow_mut().push(proxy);

    let answer = Rc::new(answer);
    let accepting = async move {
        loop {
            let mut stream = BufReader::new(listener.accept().await?.0);
            let answer = Rc::clone(&answer);
            spawn(async move {
                while let Some(request) = read_request(&mut stream).await {
                    let Message { head, body } = answer(request).await;
                    // The next read notices a closed connection.
                    let _ = stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).await;
                }
            });
        }
    };

    world.start(name.into(), Box::pin(accepting));
    Ok(url)
}

/// Reads the next request, unless the connection ends first.
async fn read_request(stream: &mut BufReader<TcpStream>) -> Option<Message> {
    let mut limited = stream.take(REQUEST_MAX);
    let mut request = Message { head: String::new(), body: String::new() };
    while limited.read_line(&mut request.head).await.ok()? > "\r\n".len() {}

    let length = request.header("content-length").parse::<u64>().ok()?.min(REQUEST_MAX);
    let mut body = vec![0; length as usize];
    limited.read_exact(&mut body).await.ok()?;
    request.body = String::from_utf8_lossy(&body).into_owned();
    Some(request)
}

/// Posts JSON to a `serve` process. It uses HTTP/1.0, so the response ends with the connection.
/// Each of the `headers` is one line, without the line ending.
pub(crate) async fn post(
    world: &World,
    server: Target,
    path: &str,
    headers: &[String],
    body: &str,
) -> Result<Message> {
    let port = world.process(server).http_port.get().ok_or("the server is down")?;

    let headers: String = headers.iter().flat_map(|line| [line, "\r\n"]).collect();
    let request = format!(
        "POST {path} HTTP/1.0\r\nhost: 127.0.0.1:{port}\r\n{headers}\
         content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    );

    let mut response = String::new();
    let exchange = async {
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await?;
        stream.write_all(request.as_bytes()).await?;
        stream.read_to_string(&mut response).await
    };
    tokio::time::timeout(TIMEOUT, exchange).await??;

    let (head, body) = response.split_once("\r\n\r\n").ok_or("the response is incomplete")?;
    Ok(Message { head: head.into(), body: body.into() })
}
