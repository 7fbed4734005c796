//! The query string of a page.
//!
//! An unknown filter is refused with status 400: ignoring it would show more rows than the reader
//! believes, and offer bulk actions on them.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use postrider::Invalid;
use postrider::fields::parse_time;
use postrider_http::{Problem, Query, Web};
use serde::de::{self, DeserializeOwned, Visitor};
use time::OffsetDateTime;

use super::display;

/// The outcome of the previous action, which a redirect may add to any page.
const OUTCOME: &str = "did";

/// The prefixes of parameters that mail programs, chats and cache busters append to links.
const TRACKING: [&str; 6] = ["utm_", "mc_", "fbclid", "gclid", "msclkid", "_"];

/// The parameters of a page, which are the fields of the struct `T`.
pub(super) struct PageQuery<T>(pub(super) T);

/// Marks a request whose unknown parameters are ignored.
#[derive(Debug, Clone, Copy)]
pub(super) struct IgnoreUnknown;

impl<T: DeserializeOwned> FromRequestParts<Web> for PageQuery<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, web: &Web) -> Result<Self, Problem> {
        if parts.extensions.get::<IgnoreUnknown>().is_none() {
            check::<T>(parts.uri.query().unwrap_or_default())?;
        }
        Query::from_request_parts(parts, web).await.map(|Query(query)| Self(query))
    }
}

fn check<T: DeserializeOwned>(query: &str) -> Result<(), Problem> {
    let mut known = Vec::new();
    // Deserializing from `FieldNames` always fails, but only after it has noted the field names.
    let _ = T::deserialize(FieldNames(&mut known));
    check_names(query, known)
}

/// Rejects a parameter that is not `known`. This part is not compiled again for each page.
fn check_names(query: &str, mut known: Vec<&str>) -> Result<(), Problem> {
    known.retain(|name| *name != OUTCOME);
    let is_accepted = |name: &str| {
        name == OUTCOME
            || known.contains(&name)
            || TRACKING.iter().any(|prefix| name.starts_with(prefix))
    };

    let mut names = form_urlencoded::parse(query.as_bytes()).map(|(name, _)| name);
    let Some(name) = names.find(|name| !is_accepted(name)) else { return Ok(()) };
    let hint = if known.is_empty() {
        "remove it from the address; this page has no filters".to_owned()
    } else {
        format!("remove it from the address, or use one of: {}", known.join(", "))
    };
    let detail = format!("this page has no filter `{}`", display::truncate(&name, 40));
    Err(Problem::invalid("query", detail).hint(hint))
}

/// Collects the field names of a struct. `deny_unknown_fields` would not do, since the same structs
/// also read forms and the portal's links.
struct FieldNames<'a>(&'a mut Vec<&'static str>);

impl<'de> de::Deserializer<'de> for FieldNames<'_> {
    type Error = de::value::Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        self.0.extend(fields);
        self.deserialize_any(visitor)
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Self::Error> {
        Err(de::Error::custom("only field names are read"))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

/// Returns the trimmed text, or `None` if it is empty.
pub(super) fn non_empty(text: &str) -> Option<String> {
    Some(text.trim()).filter(|text| !text.is_empty()).map(str::to_owned)
}

/// Parses a filter that is empty, a timestamp, or an age such as `12h`.
pub(super) fn time_filter(
    name: &'static str,
    text: &str,
) -> Result<Option<OffsetDateTime>, Invalid> {
    let parsed = non_empty(text).map(|text| parse_time(&text)).transpose();
    parsed.map_err(|problem| Invalid::new(name, problem))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{FlashQuery, events};

    #[test]
    fn an_unknown_filter_is_refused_with_the_known_ones() {
        let problem = check::<events::Params>("state=owed&day=today").unwrap_err();
        assert_eq!(problem.detail(), "this page has no filter `day`");
        assert!(problem.hinted().unwrap().ends_with("type, subject, tenant, state, before"));
        assert!(check::<FlashQuery>("a=b").unwrap_err().hinted().unwrap().ends_with("no filters"));
    }

    #[test]
    fn tracking_parameters_are_not_filters() {
        for query in ["", "type=a&did=paused&", "utm_source=mail&fbclid=1&_=17"] {
            assert!(check::<events::Params>(query).is_ok(), "{query}");
        }
    }
}
