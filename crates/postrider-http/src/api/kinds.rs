//! `/v1/kinds`: declare job kinds. They are listed, paused and deleted as subscriptions.
//!
//! Returns 409 if an event subscription has the same name.

use axum::Json;
use postrider::admin::KindDeclared;
use postrider::{Kind, Policy};
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::{As, Body, Operator, Problem, Web};

pub(super) fn router() -> OpenApiRouter<Web> {
    OpenApiRouter::new().routes(routes!(declare))
}

/// A job kind to declare.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewKind {
    /// The name.
    #[schema(example = "mail.receipt", max_length = 128)]
    name: String,
    /// Who runs its jobs; `handler` by default.
    #[serde(default)]
    sink: JobSink,
    /// How its jobs are run.
    #[serde(default)]
    policy: Policy,
    /// The version of this declaration: a lower version never overwrites a higher one.
    #[schema(minimum = 1, default = 1)]
    #[serde(default = "super::types::first")]
    version: i32,
}

/// Who runs the jobs of a kind.
#[derive(Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum JobSink {
    /// Handlers in an engine, or `postrider tail`.
    #[default]
    Handler,
    /// Pull clients with a consumer token.
    Pull,
}

/// Declare a job kind
#[utoipa::path(post, path = "/kinds", tag = "jobs", request_body = NewKind, responses(
    (status = 200, description = "The result.", body = KindDeclared),
))]
async fn declare(
    caller: As<Operator>,
    Body(new): Body<NewKind>,
) -> Result<Json<KindDeclared>, Problem> {
    let kind = Kind::<Value>::named(new.name)?.policy(new.policy).version(new.version);
    let kind = if new.sink == JobSink::Pull { kind.for_pull() } else { kind };
    Ok(Json(caller.admin().declare_kind(kind).await?))
}
