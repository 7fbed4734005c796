//! The statements of `sql/calls`. Their parameters are all text, so that any driver can run them.
#![cfg_attr(not(feature = "webhook"), allow(dead_code, reason = "other features run the rest"))]

use std::borrow::Cow;

use super::Texts;
use crate::Schema;

include!(concat!(env!("OUT_DIR"), "/calls.rs"));

/// A statement with the values of its parameters.
pub(crate) struct Call<'a> {
    index: usize,
    template: Cow<'static, str>,
    pub(crate) values: Vec<Option<&'a str>>,
}

impl<'a> Call<'a> {
    fn new(index: usize, values: &[Option<&'a str>]) -> Self {
        Self { index, template: Cow::Borrowed(ALL[index]), values: values.to_vec() }
    }

    /// Returns the text with its placeholders, such as `{schema}`.
    pub(crate) fn template(&self) -> &str {
        &self.template
    }

    /// Fills a placeholder with SQL that cannot be a parameter, such as the name of a function.
    /// Only [`Call::template`] has the result.
    pub(crate) fn with(self, placeholder: &str, sql: &str) -> Self {
        Self { template: self.template.replace(placeholder, sql).into(), ..self }
    }

    /// Returns the values as tokio-postgres takes them for an unnamed statement.
    #[cfg(feature = "engine")]
    pub(crate) fn typed(&self) -> Vec<(super::Param<'_>, tokio_postgres::types::Type)> {
        let typed = |value| (value as super::Param<'_>, tokio_postgres::types::Type::TEXT);
        self.values.iter().map(typed).collect()
    }
}

/// The texts of the calls for one schema. Cheap to create and clone.
#[derive(Debug, Clone)]
pub(crate) struct CallTexts(Texts);

impl CallTexts {
    pub(crate) fn new(schema: &Schema) -> Self {
        Self(Texts::new(schema, ALL.len()))
    }

    pub(crate) fn of(&self, call: &Call<'_>) -> &str {
        self.0.get(call.index, ALL[call.index])
    }
}
