//! Version 0.1.1 running beside features that it does not know.
//!
//! These tests cover the code that exists only so that its engines and commands can run on the
//! current schema. What its programs and its libraries' recording need is tested elsewhere.

mod children;
mod endpoint_styles;
mod job_context;
mod large_bodies;

use crate::release::{Release, release};

const RELEASE: Release = release(56);

const _: () = assert!(
    RELEASE.is_compatible(),
    "0.1.1 no longer runs on the current schema: delete this module, and the code that it tests"
);
