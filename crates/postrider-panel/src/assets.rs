//! The stylesheet, script and icon, embedded in the binary.
//!
//! Invariant: each URL contains a content hash, so browsers can cache it forever and still get new
//! content immediately.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::LazyLock;

use axum::Router;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use postrider_http::{Web, get};

/// A static file.
pub(super) struct Asset {
    text: &'static str,
    kind: &'static str,
    path: LazyLock<String>,
}

impl Asset {
    /// Returns the file's URL path.
    pub(super) fn path(&self) -> &str {
        &self.path
    }
}

fn path(name: &str, text: &str) -> String {
    let mut hasher = DefaultHasher::new();
    text.hash(&mut hasher);
    format!("/assets/{:016x}/{name}", hasher.finish())
}

const STYLE_TEXT: &str = concat!(
    include_str!("../assets/panel.css"),
    include_str!("../assets/charts.css"),
    include_str!("../assets/job.css"),
    include_str!("../assets/lists.css"),
    include_str!("../assets/overview.css"),
    include_str!("../assets/portal.css"),
    include_str!("../assets/workers.css"),
);
const SCRIPT_TEXT: &str = include_str!("../assets/panel.js");
const ICON_TEXT: &str = include_str!("../assets/icon.svg");

/// The stylesheet.
pub(super) static STYLE: Asset = Asset {
    text: STYLE_TEXT,
    kind: "text/css; charset=utf-8",
    path: LazyLock::new(|| path("panel.css", STYLE_TEXT)),
};
/// The script that keeps pages up to date.
pub(super) static SCRIPT: Asset = Asset {
    text: SCRIPT_TEXT,
    kind: "text/javascript; charset=utf-8",
    path: LazyLock::new(|| path("panel.js", SCRIPT_TEXT)),
};
/// The favicon.
pub(super) static ICON: Asset = Asset {
    text: ICON_TEXT,
    kind: "image/svg+xml",
    path: LazyLock::new(|| path("icon.svg", ICON_TEXT)),
};

pub(super) fn router() -> Router<Web> {
    [&STYLE, &SCRIPT, &ICON].into_iter().fold(Router::new(), |router, asset| {
        let headers =
            [(CONTENT_TYPE, asset.kind), (CACHE_CONTROL, "public, max-age=31536000, immutable")];
        router.route(asset.path(), get(move || async move { (headers, asset.text) }))
    })
}
