//! `postrider listen`: a local webhook receiver.
//!
//! The raw body is verified; a request that fails is printed and rejected with 401. An invalid
//! secret or a port that is in use exits with code 2.

use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use postrider::fields::parse_duration;
use postrider::text::json_for_terminal;
use postrider::webhook::{SignedHeaders, Verifier};
use postrider_webhook::Now;
use serde::Serialize;
use tokio::net::TcpListener;

use super::context::Context;
use super::failure::Failure;
use super::fields::Flags;
use super::output::{Output, safe, short};
use super::signals::Signals;
use super::verify::verifier;

/// The largest body that is read.
const BODY_BYTES_MAX: usize = 16 << 20;

const AFTER_HELP: &str = "\
Prints each request and whether its signature is valid. Requests that fail
verification get a 401 response. To reach endpoints on this machine, the sender
needs --webhook-allow 127.0.0.1; `postrider up` allows them by default.
With --preset and the endpoint's other style flags, it verifies that signature.

Examples:
  postrider listen --secret whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw
  postrider listen --secret s3cr3t --preset github
  postrider listen --answer 500 --times 3          fail three times, then accept
  postrider listen --answer 429 --retry-after 30
  postrider listen --delay 20s                     exceed the sender's timeout";

/// Arguments of `listen`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The address to listen on.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:8787")]
    address: SocketAddr,
    /// The endpoint's secret or public key. If omitted, signatures are not verified.
    #[arg(long, env = "POSTRIDER_WEBHOOK_SECRET", hide_env_values = true)]
    secret: Option<String>,
    /// The HTTP status to respond with.
    #[arg(long, value_name = "STATUS", default_value_t = 200)]
    #[arg(value_parser = clap::value_parser!(u16).range(200..=599))]
    answer: u16,
    /// Use the --answer status this many times, then respond with 200. [default: always]
    #[arg(long, value_name = "N")]
    times: Option<u64>,
    /// The Retry-After header to send with the --answer status: seconds or a date.
    #[arg(long, value_name = "TEXT")]
    retry_after: Option<String>,
    /// How long to wait before responding.
    #[arg(long, value_name = "SPAN", default_value = "0s", value_parser = parse_duration)]
    delay: Duration,
    #[command(flatten)]
    style: Flags<Verifier>,
}

/// The state shared by all connections.
struct Receiver {
    args: Args,
    verifier: Verifier,
    output: Output,
    seen: AtomicU64,
}

/// The output for one request.
#[derive(Debug, Serialize)]
struct RequestLog<'a> {
    id: &'a str,
    /// `null` when there is no secret to verify with.
    verified: Option<bool>,
    reason: Option<String>,
    answered: u16,
    body: &'a str,
}

impl RequestLog<'_> {
    fn describe(&self) -> String {
        let verdict = match (self.verified, &self.reason) {
            (None, _) => "not verified (no --secret)".to_owned(),
            (Some(true), _) => "verified".to_owned(),
            (_, reason) => format!("REJECTED: {}", reason.as_deref().unwrap_or_default()),
        };

        let id = safe(self.id);
        let body = safe(&short(self.body, 2000));
        format!("{id}  {verdict}  responded {}\n{body}\n", self.answered)
    }
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let verifier = verifier(&args.style, args.secret.as_deref())?;

    let listener = TcpListener::bind(args.address).await.map_err(|error| {
        Failure::usage(format!("cannot listen on {}: {error}", args.address))
            .hint("try another port: --address 127.0.0.1:8788")
    })?;
    let address = listener.local_addr().unwrap_or(args.address);
    eprintln!("listening on http://{address}/; stop with Ctrl-C");

    let receiver = Receiver { args, verifier, output: context.output, seen: AtomicU64::new(0) };
    let receiver = Arc::new(receiver);

    tokio::select! {
        () = accept(listener, receiver) => {}
        () = Signals::new().first() => {}
    }
    Ok(ExitCode::SUCCESS)
}

/// Serves each connection in a task of its own, and never returns.
async fn accept(listener: TcpListener, receiver: Arc<Receiver>) {
    loop {
        // Ignore connections that close before they are accepted.
        let Ok((stream, _)) = listener.accept().await else { continue };

        let receiver = Arc::clone(&receiver);
        tokio::spawn(async move {
            let service = service_fn(move |request| Arc::clone(&receiver).respond(request));
            let server = hyper::server::conn::http1::Builder::new();
            // The sender reports broken connections.
            let _ = server.serve_connection(TokioIo::new(stream), service).await;
        });
    }
}

impl Receiver {
    async fn respond(
        self: Arc<Self>,
        request: Request<Incoming>,
    ) -> Result<Response<Full<Bytes>>, !> {
        let (parts, body) = request.into_parts();
        let Ok(body) = Limited::new(body, BODY_BYTES_MAX).collect().await else {
            return Ok(response(StatusCode::PAYLOAD_TOO_LARGE, None));
        };
        let body = body.to_bytes();

        let checked = check(&self.verifier, &parts.headers, &body);
        tokio::time::sleep(self.args.delay).await;

        let nth = self.seen.fetch_add(1, Ordering::Relaxed);
        let is_over = self.args.times.is_some_and(|times| nth >= times);
        let status = match &checked {
            Some(Err(_)) => 401,
            _ if is_over => 200,
            _ => self.args.answer,
        };

        let id = header(&parts.headers, &self.verifier.names().id);
        let body = String::from_utf8_lossy(&body);
        let entry = RequestLog {
            id,
            verified: checked.as_ref().map(Result::is_ok),
            reason: checked.and_then(Result::err),
            answered: status,
            body: &body,
        };
        self.print(&entry);

        let retry_after = self.args.retry_after.as_deref().filter(|_| status == self.args.answer);
        Ok(response(StatusCode::from_u16(status).unwrap_or(StatusCode::OK), retry_after))
    }

    fn print(&self, entry: &RequestLog<'_>) {
        use std::io::Write as _;
        let line = if self.output.json {
            json_for_terminal(&serde_json::to_string(entry).unwrap_or_default())
        } else {
            entry.describe()
        };

        // Respond to the sender even if standard output is closed.
        let _ = writeln!(std::io::stdout().lock(), "{line}");
    }
}

fn header<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// Verifies a request's signature if there is a secret, returning the reason on failure.
fn check(verifier: &Verifier, headers: &HeaderMap, body: &[u8]) -> Option<Result<(), String>> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
    let names = verifier.names();
    let signed = SignedHeaders {
        id: header(headers, &names.id),
        timestamp: header(headers, &names.timestamp),
        signature: header(headers, &names.signature),
    };

    let verified = verifier.verify(signed, body, Now::At(now))?;
    Some(verified.map(drop).map_err(|refusal| refusal.to_string()))
}

fn response(status: StatusCode, retry_after: Option<&str>) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(Bytes::new()));
    *response.status_mut() = status;
    if let Some(value) = retry_after.and_then(|text| text.parse().ok()) {
        response.headers_mut().insert("retry-after", value);
    }
    response
}
