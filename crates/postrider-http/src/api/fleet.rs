//! `/v1/fleet`: the state of a fleet's databases, and a search across them.

use axum::Json;

use super::resource::{Resource, resource};
use crate::{As, FleetFilter, FleetMatches, FleetPage, FleetSearch, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/fleet" => overview,
        GET "/fleet/search" => search,
    }
}

/// Show the databases of the fleet, the worst first, and its processes
///
/// The figures are those that the processes last reported. The main database is not listed.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/fleet", tag = "fleet",
    params(FleetFilter),
    responses((status = 200, description = "A page of databases.", body = FleetPage)),
))]
async fn overview(
    caller: As<Viewer>,
    Query(filter): Query<FleetFilter>,
) -> Result<Json<FleetPage>, Problem> {
    Ok(Json(FleetPage::read_with(caller.redacted(), &filter).await?))
}

/// Find events and jobs in all databases of the fleet
///
/// Takes at most 20 seconds, and names the databases that it could not search.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/fleet/search", tag = "fleet",
    params(FleetSearch),
    responses((status = 200, description = "The newest matches.", body = FleetMatches)),
))]
async fn search(
    caller: As<Viewer>,
    Query(search): Query<FleetSearch>,
) -> Result<Json<FleetMatches>, Problem> {
    // The search takes an empty field for a missing one, and would cover all tenants.
    if search.tenant.as_deref().is_some_and(|tenant| tenant.trim().is_empty()) {
        return Err(Problem::invalid("tenant", "tenant: is empty; name one, or leave it out"));
    }

    Ok(Json(caller.search_fleet(&search).await?))
}
