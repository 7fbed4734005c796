//! `postrider endpoints test`, `retry` and `enable`: bringing an endpoint back.

use std::process::ExitCode;
use std::time::Duration;

use postrider::webhook::{Endpoint, EndpointState, Endpoints};

use crate::cli::context::Context;
use crate::cli::events::print_outcome;
use crate::cli::failure::Failure;
use crate::cli::fleet;
use crate::cli::output::{exact_time, time};

pub(super) const RETRY_HELP: &str = "\
After five failures in a row, an endpoint gets only one delivery every five
minutes. This command skips the wait; if the delivery succeeds, the rest follow.

Example:
  postrider endpoints retry 7";

/// How long before the disabling the missed events begin, because some were still on their way.
const ON_THEIR_WAY: Duration = Duration::from_secs(60);

/// Enables an endpoint, and says how to send what it has missed. Enabling forgets since when.
pub(super) async fn enable(
    id: i64,
    endpoints: &Endpoints,
    context: &Context,
) -> Result<(), Failure> {
    let disabled_at = endpoints.get(id).await?.disabled_at;
    let endpoint = endpoints.enable(id).await?;
    context.output.print(&endpoint, |_| format!("enabled endpoint {id}"))?;

    let Some(disabled_at) = disabled_at else { return Ok(()) };
    let since = exact_time(endpoint.created_at.max(disabled_at - ON_THEIR_WAY));
    let created = exact_time(endpoint.created_at);
    let database = super::database_flag(context);
    let redeliver = format!("postrider deliveries redeliver{database} --endpoint {id}");

    fleet::note(&format!(
        "note: to send the events that it missed while disabled, and its discarded deliveries:\n  \
         {redeliver} --since {since}\n  {redeliver} --since {created} --discarded"
    ));
    Ok(())
}

/// Sends a test message. `proxy_hint` is added if there is no response.
pub(super) async fn test(
    id: i64,
    proxy_hint: Option<String>,
    endpoints: &Endpoints,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let before = endpoints.get(id).await?.state;
    let sent = endpoints.test(id).await?;

    let response = match (&sent.failure, sent.status) {
        (Some(failure), _) => failure.clone(),
        (None, status) => format!("the receiver returned {}", status.unwrap_or_default()),
    };
    let outcome = match endpoints.get(id).await?.state {
        _ if !sent.delivered => {
            let hint = proxy_hint.filter(|_| sent.status.is_none());
            Err(hint.into_iter().fold(Failure::operation(response), Failure::hint))
        }
        EndpointState::Disabled => {
            Ok(format!("{response}; to enable the endpoint: postrider endpoints enable {id}"))
        }
        EndpointState::Failing => Ok(format!(
            "{response}, but it rejects deliveries or asked for a pause; \
             see: postrider endpoints show {id}"
        )),
        EndpointState::Healthy if before == EndpointState::Failing => Ok(format!(
            "{response}; the endpoint is healthy again, and its waiting deliveries are due now"
        )),
        EndpointState::Healthy => Ok(response),
    };

    print_outcome(context, &sent, outcome)
}

pub(super) async fn retry(
    id: i64,
    endpoints: &Endpoints,
    context: &Context,
) -> Result<(), Failure> {
    let health = endpoints.retry(id).await?;
    context.output.print(&health, |health| match health.waiting.at_least {
        0 => format!("no delivery is waiting; to check it: postrider endpoints test {id}"),
        _ => format!("trying endpoint {id} now; waiting deliveries: {}", health.waiting),
    })?;
    Ok(())
}

/// Says what happens next to a failing endpoint, and nothing about any other.
pub(super) async fn outlook(endpoint: &Endpoint, endpoints: &Endpoints) -> Result<String, Failure> {
    if endpoint.state != EndpointState::Failing {
        return Ok(String::new());
    }

    let id = endpoint.id;
    let health = endpoints.health(endpoint.id).await?;
    let next = match health.next_attempt_at {
        Some(at) => format!("next attempt: {}; to try now: postrider endpoints retry", time(at)),
        None => "to check the receiver: postrider endpoints test".to_owned(),
    };
    let failures = health.failures;
    let waiting = health.waiting;
    Ok(format!("\nfailures in a row: {failures}; waiting deliveries: {waiting}\n{next} {id}\n"))
}
