//! The routes of one resource, and their descriptions.
//!
//! Invariant: routes and descriptions match. With the feature `openapi`, a route without a
//! description does not compile. A described handler without a route is dead code. The test in
//! `document.rs` compares their methods and paths.

use axum::routing::MethodRouter;

use crate::Web;

/// The operations of one file of the API.
pub(super) struct Resource {
    /// Each operation's path below `/v1`, and its handler.
    pub(super) routes: Vec<(&'static str, MethodRouter<Web>)>,
    /// Derives the OpenAPI document of these operations.
    #[cfg(feature = "openapi")]
    pub(super) describe: fn() -> utoipa::openapi::OpenApi,
}

/// Builds a [`Resource`] from lines such as `GET "/queues" => list,`.
macro_rules! resource {
    ($($method:ident $path:literal => $handler:ident,)+) => {{
        #[cfg(feature = "openapi")]
        #[derive(utoipa::OpenApi)]
        #[openapi(paths($($handler),+))]
        struct Descriptions;

        $crate::api::resource::Resource {
            routes: vec![$({
                static OPERATION: $crate::operation::Operation =
                    $crate::operation::Operation::new(stringify!($method), $path);
                let method = axum::routing::MethodFilter::$method;
                ($path, $crate::handler::on(method, Some(&OPERATION), $handler))
            },)+],
            #[cfg(feature = "openapi")]
            describe: <Descriptions as utoipa::OpenApi>::openapi,
        }
    }};
}

pub(super) use resource;
