//! `/v1/types`: the declared event types.

use axum::Json;
use postrider::admin::{DeclaredType, PageAfter, TypeInfo};
use postrider::{EventType, Exposure};
use serde::Deserialize;

use super::After;
use super::resource::{Resource, resource};
use crate::{As, Body, Operator, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/types" => list,
        POST "/types" => declare,
    }
}

/// List the declared types, by name
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/types", tag = "types",
    params(After),
    responses((status = 200, description = "A page of types.", body = PageAfter<TypeInfo>)),
))]
async fn list(
    caller: As<Viewer>,
    Query(After { after, limit }): Query<After>,
) -> Result<Json<PageAfter<TypeInfo>>, Problem> {
    Ok(Json(caller.redacted().type_page(after.as_deref(), limit.unwrap_or(50)).await?))
}

/// A type to declare.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct NewType {
    /// A dotted noun, then a verb.
    #[cfg_attr(feature = "openapi", schema(example = "order.placed", max_length = 255))]
    name: String,
    /// A one-sentence description of the type.
    #[serde(default)]
    description: String,
    /// Whether events of this type may be sent to external receivers.
    #[serde(default)]
    exposure: Exposure,
    /// The version of this declaration: a lower version never overwrites a higher one.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, default = 1))]
    #[serde(default = "first")]
    version: i32,
}

impl NewType {
    fn into_type(self) -> Result<EventType, postrider::Invalid> {
        let declared = EventType::new(self.name)?;
        let declared = declared.description(self.description).version(self.version);
        Ok(match self.exposure {
            Exposure::External => declared.external(),
            Exposure::Internal => declared,
        })
    }
}

fn first() -> i32 {
    1
}

/// Declare types atomically
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/types", tag = "types",
    request_body = Vec<NewType>,
    responses(
        (status = 200, description = "The result of each declaration.", body = Vec<DeclaredType>),
    ),
))]
async fn declare(
    caller: As<Operator>,
    Body(body): Body<Vec<NewType>>,
) -> Result<Json<Vec<DeclaredType>>, Problem> {
    let types = body.into_iter().map(NewType::into_type).collect::<Result<Vec<_>, _>>()?;
    Ok(Json(caller.redacted().declare_types(&types).await?))
}
