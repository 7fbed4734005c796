//! The statements, each as a struct whose fields are its parameters.
//!
//! The build script generates the structs from the files in `sql/queries` and `sql/calls`, so
//! `ClaimJobs` is `claim_jobs.sql`. `sql/README.md` describes those files.

pub(crate) mod calls;
#[cfg(feature = "engine")]
mod queries;

use std::sync::{Arc, OnceLock};

#[cfg(feature = "engine")]
pub(crate) use self::queries::*;
use crate::Schema;

/// The texts of a list of statements, for one schema. Each is rendered when it first runs, and is
/// then the same for every call, so that its prepared plan is reused.
#[derive(Debug, Clone)]
struct Texts {
    schema: Schema,
    rendered: Arc<[OnceLock<String>]>,
}

impl Texts {
    fn new(schema: &Schema, statements: usize) -> Self {
        let rendered = std::iter::repeat_with(OnceLock::new).take(statements).collect();
        Self { schema: schema.clone(), rendered }
    }

    fn get(&self, index: usize, template: &str) -> &str {
        self.rendered[index].get_or_init(|| self.schema.render(template))
    }
}
