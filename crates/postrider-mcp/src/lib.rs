//! The Model Context Protocol (MCP) server behind `postrider mcp` and `/mcp`.
//!
//! Each tool is an operation of the HTTP API, called within the process through a [`Delegate`]. Its
//! description and arguments come from the OpenAPI document, and the API checks the role, redacts
//! and audits. This crate adds the protocol, confirmations and a limit on the size of results.
//!
//! Invariants: a destructive tool changes nothing without a confirmation; `/mcp` keeps no state
//! between requests, so any server can answer any of them.

// The deprecated items of `postrider-http` hand out results that are not redacted.
#![deny(deprecated)]

mod api;
mod approval;
mod argument;
mod confirmation;
mod database;
mod operation;
mod preview;
mod server;
mod shorten;
mod tools;

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::response::Response;
use axum::routing::post;
use postrider_http::{Delegate, Problem, Web};
use rmcp::service::{QuitReason, ServerInitializeError};
use rmcp::transport::async_rw::AsyncRwTransport;
use rmcp::transport::streamable_http_server::session::never::NeverSessionManager;
use rmcp::transport::{StreamableHttpServerConfig, StreamableHttpService};

use server::Server;

/// The protocol's name in the audit log.
pub const PROTOCOL: &str = "MCP";

/// The maximum size of a message from a client, in bytes.
const MESSAGE_BYTES_MAX: usize = 64 * 1024;

/// Builds the route `/mcp`, for the streamable HTTP transport.
pub fn router() -> Router<Web> {
    Router::new().route("/mcp", post(respond))
}

async fn respond(State(web): State<Web>, request: Request) -> Result<Response, Problem> {
    let (mut parts, body) = request.into_parts();
    let caller = Delegate::of_request(&web, &mut parts, PROTOCOL).await?;

    // The SDK's check of hosts is off, because the HTTP server has already checked the origin, and
    // the host of a request without a token.
    let config = StreamableHttpServerConfig::default()
        .disable_allowed_hosts()
        .with_legacy_session_mode(false)
        .with_json_response(true)
        .with_max_request_body_bytes(MESSAGE_BYTES_MAX);

    let server = move || Ok(Server { caller: caller.clone(), has_session: false });
    let sessions = Arc::new(NeverSessionManager::default());
    let service = StreamableHttpService::new(server, sessions, config);
    Ok(Box::pin(service.handle(Request::from_parts(parts, body))).await.map(Body::new))
}

/// Serves one client on standard input and output, until the input ends.
///
/// # Errors
/// A message for the user, if the input does not begin a session or the session breaks.
pub async fn serve_stdio(caller: Delegate) -> Result<(), String> {
    let (input, output) = rmcp::transport::stdio();
    let transport =
        AsyncRwTransport::new_server(input, output).with_max_line_length(MESSAGE_BYTES_MAX);

    let server = Server { caller, has_session: true };
    let session = match Box::pin(rmcp::serve_server(server, transport)).await {
        Ok(session) => session,
        Err(ServerInitializeError::ConnectionClosed(_)) => return Ok(()),
        Err(ServerInitializeError::ExpectedInitializeRequest(_)) => {
            return Err("the first message does not begin an MCP session".to_owned());
        }
        Err(error) => return Err(format!("the MCP session could not begin: {error}")),
    };

    match session.waiting().await {
        Ok(QuitReason::JoinError(error)) | Err(error) => {
            Err(format!("the MCP session failed: {error}"))
        }
        Ok(_) => Ok(()),
    }
}
