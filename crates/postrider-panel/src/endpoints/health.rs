//! Failing and disabled endpoints: their banners, and the button that tries one now.

use axum::response::Response;
use maud::{Markup, html};
use postrider::webhook::{Endpoint, EndpointHealth, EndpointState};
use postrider_http::{Path, Problem, RedactedEndpoints};
use time::OffsetDateTime;

use super::{EndpointContext, EndpointUser, Id, Layout};
use crate::parts::{ButtonStyle, button, time};
use crate::{attention, display, flash};

/// An endpoint is disabled after this many days without a successful delivery.
const DISABLE_AFTER_DAYS: i64 = 5;

/// Renders the endpoints that need an operator, whichever page of the list they are on.
pub(super) async fn concerns(
    ctx: &EndpointContext,
    endpoints: &RedactedEndpoints,
) -> Result<Markup, Problem> {
    let Layout::Panel(frame) = &ctx.layout else { return Ok(html! {}) };
    Ok(attention::summary(frame, &endpoints.concerns().await?))
}

/// Renders the warning for a failing or disabled endpoint.
pub(super) async fn warning(ctx: &EndpointContext, endpoint: &Endpoint) -> Result<Markup, Problem> {
    Ok(match (endpoint.state, endpoint.failing_since) {
        (EndpointState::Disabled, _) => html! { ul .alerts { li {
            strong { "This endpoint is disabled: "
                (endpoint.disabled_reason.as_deref().unwrap_or_default()) }
            span {}
            p { "Its waiting deliveries were discarded. Fix the cause, enable the endpoint, \
                 then resend the events it missed." }
        } } },
        (EndpointState::Failing, Some(since)) => {
            failing(ctx, endpoint, since, &ctx.endpoints.health(endpoint.id).await?)
        }
        _ => html! {},
    })
}

fn failing(
    ctx: &EndpointContext,
    endpoint: &Endpoint,
    since: OffsetDateTime,
    health: &EndpointHealth,
) -> Markup {
    let error = endpoint.last_error.as_deref().unwrap_or("no error was recorded");
    let now = ctx.now();
    let ends = since + time::Duration::days(DISABLE_AFTER_DAYS);

    let waiting = match health.waiting.at_least {
        0 => "No delivery is waiting".to_owned(),
        1 => "1 delivery is waiting".to_owned(),
        _ => format!("{} deliveries are waiting", display::count(health.waiting)),
    };
    html! { ul .alerts { li .mild[endpoint.warned_percent < 90] {
        strong { "Started failing " (time(since, now)) ": " (error) }
        span .since { (display::many(health.failures.into(), "failure", "failures in a row")) }
        p {
            (waiting)
            @if let Some(at) = health.next_attempt_at {
                "; the next attempt is " @if at > now { (time(at, now)) } @else { "due now" }
            }
            ". After five failures in a row, only one delivery is tried every five minutes. \
             One successful delivery or test resumes the rest; otherwise the endpoint "
            @if ends > now { "will be disabled " (time(ends, now)) }
            @else { "may be disabled at its next failure" }
            @if endpoint.warned_percent > 0 {
                "; over " (endpoint.warned_percent) "% of the grace period has passed"
            }
            "."
        }
        @if ctx.may_act() && health.next_attempt_at.is_some() { div .acts {
            (button(ctx.csrf(), &ctx.at(endpoint.id, "/retry"), "Try now",
                ButtonStyle::Primary, ""))
        } }
    } } }
}

pub(super) async fn retry<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
) -> Result<Response, Problem> {
    let ctx = user.context().await?;
    let health = ctx.endpoints.retry(id).await?;
    let code = if health.waiting.at_least > 0 { "trying" } else { "none-waiting" };
    Ok(flash::redirect(&ctx.at(id, ""), code))
}

/// Renders what an accepted test did to an endpoint that was in the state `before`.
pub(super) fn after_test(ctx: &EndpointContext, before: EndpointState, after: &Endpoint) -> Markup {
    html! { @match (before, after.state) {
        (_, EndpointState::Disabled) => div .said {
            "The endpoint is still disabled. "
            (button(ctx.csrf(), &ctx.at(after.id, "/enable"), "Enable", ButtonStyle::Primary, ""))
        },
        (_, EndpointState::Failing) => p .said {
            "The endpoint is still failing: its receiver rejects deliveries, or asked for a pause."
        },
        (EndpointState::Failing, _) => p .said {
            "The endpoint is healthy again, and its waiting deliveries are being sent."
        },
        _ => {},
    } }
}
