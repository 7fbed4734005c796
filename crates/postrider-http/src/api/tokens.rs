//! `/v1/tokens`: access tokens for the API and the panel.
//!
//! Returns 404 for an unknown name, and 409 for a name that is taken. Invariant: a token is
//! returned only when it is created.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use postrider::admin::{ListedToken, NewToken, Page, Role, TokenInfo};
use serde::{Deserialize, Serialize};

use super::resource::{Resource, resource};
use crate::{Administrator, As, Body, Path, Problem, Query, Web, new_token};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/tokens" => list,
        POST "/tokens" => create,
        DELETE "/tokens/{name}" => revoke,
    }
}

/// Which tokens to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// A token to create.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct CreateToken {
    /// The name of the token's holder, as shown in the audit log.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 128))]
    name: String,
    /// The token's role.
    role: Role,
    /// The number of days until the token expires.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 3650, default = 90))]
    days: Option<u32>,
    /// For a consumer: the subscriptions and job kinds with the sink `handler` that its workers may
    /// pull, with their internal types.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    handles: Vec<String>,
}

/// A new token, including its secret value.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct Created {
    /// The token. It is not shown again.
    token: String,
    #[serde(flatten)]
    info: TokenInfo,
}

/// A page of a list, with a cursor to the next page.
// Generated clients know this type by the name that `Page<TokenInfo>` would have.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[cfg_attr(feature = "openapi", schema(as = Page_TokenInfo))]
struct TokenPage {
    /// The rows, newest first.
    #[cfg_attr(feature = "openapi", schema(inline))]
    items: Vec<ListedToken>,
    /// Pass this as `before` to get the next page; `None` at the end.
    next: Option<i64>,
}

/// List the tokens, newest first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/tokens", tag = "tokens",
    params(ListParams),
    responses((status = 200, description = "A page of tokens, without secrets.", body = TokenPage)),
))]
async fn list(
    caller: As<Administrator>,
    Query(params): Query<ListParams>,
) -> Result<Json<TokenPage>, Problem> {
    let limit = params.limit.unwrap_or(50);
    let Page { items, next } = caller.redacted().tokens_with_handles(params.before, limit).await?;
    Ok(Json(TokenPage { items, next }))
}

/// Create a token
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/tokens", tag = "tokens",
    request_body = CreateToken,
    responses((status = 201, description = "The token, shown once.", body = Created)),
))]
async fn create(
    caller: As<Administrator>,
    State(web): State<Web>,
    Body(body): Body<CreateToken>,
) -> Result<(StatusCode, Json<Created>), Problem> {
    let CreateToken { name, role, days, handles } = body;
    let token = new_token();
    let hash = web.token_hash(&token);
    let lifetime = Duration::from_secs(u64::from(days.unwrap_or(90)) * 86_400);

    let info = caller
        .redacted()
        .create_worker_token(&NewToken { name, role, hash, lifetime }, &handles)
        .await?;
    Ok((StatusCode::CREATED, Json(Created { token, info })))
}

/// Revoke a token
///
/// The token stops working immediately, and its panel sessions end.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/tokens/{name}", tag = "tokens",
    params(("name" = String, Path)),
    responses((status = 204, description = "The token was revoked.")),
))]
async fn revoke(
    caller: As<Administrator>,
    Path(name): Path<String>,
) -> Result<StatusCode, Problem> {
    caller.redacted().revoke_token(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}
