//! Routes whose handlers all have one type.
//!
//! axum compiles its whole service stack again for each type of handler, and every function is a
//! type of its own. [`get`] and [`post`] work like those of axum, but box the handler first.

use std::pin::Pin;
use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::{self, MethodFilter, MethodRouter};

use crate::Web;
use crate::operation::Operation;

/// What axum makes of a call to any `async` function.
type ResponseFuture = Pin<Box<dyn Future<Output = Response> + Send>>;

/// A handler whose type is erased.
#[derive(Clone)]
struct BoxedHandler(Arc<dyn Fn(Request, Web) -> ResponseFuture + Send + Sync>);

impl Handler<Self, Web> for BoxedHandler {
    type Future = ResponseFuture;

    fn call(self, request: Request, web: Web) -> ResponseFuture {
        (self.0)(request, web)
    }
}

/// Routes the requests with `method` to `handler`, whose extractors apply the limits of
/// `operation`.
pub(crate) fn on<T: 'static>(
    method: MethodFilter,
    operation: Option<&'static Operation>,
    handler: impl Handler<T, Web, Future = ResponseFuture>,
) -> MethodRouter<Web> {
    let call = move |mut request: Request, web| {
        if let Some(operation) = operation {
            request.extensions_mut().insert(operation);
        }
        handler.clone().call(request, web)
    };
    routing::on(method, BoxedHandler(Arc::new(call)))
}

/// Routes `GET` and `HEAD` requests to `handler`.
pub fn get<T: 'static>(
    handler: impl Handler<T, Web, Future = ResponseFuture>,
) -> MethodRouter<Web> {
    on(MethodFilter::GET, None, handler)
}

/// Routes `POST` requests to `handler`.
pub fn post<T: 'static>(
    handler: impl Handler<T, Web, Future = ResponseFuture>,
) -> MethodRouter<Web> {
    on(MethodFilter::POST, None, handler)
}
