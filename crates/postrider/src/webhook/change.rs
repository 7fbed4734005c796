//! Merges concurrent updates to an endpoint's settings.
//!
//! An update writes only the fields that it changed, however stale its view of the others. Only a
//! caller who knows the header values can direct them to a new server.

use std::collections::BTreeMap;

use postrider_http_client::{Guard, Target};

use super::endpoint::{Endpoint, EndpointSettings, RUNNING_MAX, refused};
use crate::Error;

/// What the caller of an update knows about the endpoint's header values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Headers {
    /// The caller may read them, so they are updated like any other field.
    Read,
    /// The caller has replaced all of them.
    Given,
    /// The caller does not know them, so they stay unchanged and tied to their server.
    Sealed,
}

impl Headers {
    /// Rejects an update that would send header values unknown to the caller to another server.
    pub(crate) fn check(
        self,
        before: &EndpointSettings,
        after: &EndpointSettings,
        guard: &Guard,
    ) -> Result<(), Error> {
        let server = |url| Target::parse(url, guard).ok().map(|target| target.origin());
        let moves = || before.url != after.url && server(&before.url) != server(&after.url);
        if self != Self::Sealed || after.headers.is_empty() || !moves() {
            return Ok(());
        }
        let names = Vec::from_iter(after.headers.keys().map(String::as_str)).join(", ");
        let problem =
            format!("the URL is on another server: re-enter all headers ({names}) or remove them");
        Err(refused("headers", &problem))
    }
}

impl EndpointSettings {
    /// Builds the settings of an endpoint, with its header values.
    pub(crate) fn of(endpoint: &Endpoint, headers: BTreeMap<String, String>) -> Self {
        Self {
            url: endpoint.url.clone(),
            description: endpoint.description.clone(),
            types: endpoint.types.clone(),
            subjects: endpoint.subjects.clone(),
            filter: endpoint.filter.clone(),
            headers,
            format: endpoint.format,
            permanent_statuses: endpoint.permanent_statuses.clone(),
            // An endpoint that predates this limit is clamped to it by its next update.
            running_max: endpoint.running_max.min(RUNNING_MAX),
            rate: endpoint.own_rate,
        }
    }

    /// Applies the fields that differ between `before` and `after`, and the headers of `after` if
    /// the caller replaced them.
    pub(crate) fn changed(self, before: &Self, after: &Self, headers: Headers) -> Self {
        fn pick<T: PartialEq + Clone>(current: T, before: &T, after: &T) -> T {
            if before == after { current } else { after.clone() }
        }
        Self {
            url: pick(self.url, &before.url, &after.url),
            description: pick(self.description, &before.description, &after.description),
            types: pick(self.types, &before.types, &after.types),
            subjects: pick(self.subjects, &before.subjects, &after.subjects),
            filter: pick(self.filter, &before.filter, &after.filter),
            headers: match headers {
                Headers::Given => after.headers.clone(),
                _ => pick(self.headers, &before.headers, &after.headers),
            },
            format: pick(self.format, &before.format, &after.format),
            permanent_statuses: pick(
                self.permanent_statuses,
                &before.permanent_statuses,
                &after.permanent_statuses,
            ),
            running_max: pick(self.running_max, &before.running_max, &after.running_max),
            rate: pick(self.rate, &before.rate, &after.rate),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_update_preserves_concurrent_changes_to_other_fields() {
        let before = EndpointSettings::new("https://a.example/", ["**"]).expect("valid");
        let after = EndpointSettings { running_max: 5, filter: None, ..before.clone() };
        let current = EndpointSettings {
            url: "https://b.example/".to_owned(),
            filter: Some("$.data".to_owned()),
            running_max: 2,
            ..before.clone()
        };
        let expected = EndpointSettings { running_max: 5, ..current.clone() };
        assert_eq!(current.changed(&before, &after, Headers::Read), expected);
    }

    #[test]
    fn supplied_headers_replace_concurrently_set_headers() {
        let headers = |value: &str| BTreeMap::from([("x-key".to_owned(), value.to_owned())]);
        let before = EndpointSettings::new("https://a.example/", ["**"]).expect("valid");
        let before = EndpointSettings { headers: headers("old"), ..before };
        let current = EndpointSettings { headers: headers("secret"), ..before.clone() };
        let changed = |access| current.clone().changed(&before, &before, access).headers;
        assert_eq!(changed(Headers::Given), headers("old"));
        assert_eq!(changed(Headers::Sealed), headers("secret"));
    }

    #[test]
    fn hidden_headers_may_move_only_within_their_server() {
        let guard = Guard::default();
        let at = |url: &str| {
            let settings = EndpointSettings::new(url, ["**"]).expect("valid");
            let headers = BTreeMap::from([("authorization".to_owned(), "x".to_owned())]);
            EndpointSettings { headers, ..settings }
        };
        let before = at("https://a.example/hooks");
        let check = |access: Headers, url: &str| access.check(&before, &at(url), &guard);
        for same in ["https://a.example/hooks", "https://a.example/v2", "https://A.example:443/"] {
            assert!(check(Headers::Sealed, same).is_ok(), "{same}");
        }
        for other in ["https://b.example/hooks", "http://a.example/", "https://a.example:8443/"] {
            let refused = check(Headers::Sealed, other).expect_err(other);
            assert!(refused.to_string().contains("authorization"), "{refused}");
            assert!(check(Headers::Read, other).is_ok() && check(Headers::Given, other).is_ok());
        }
        let bare = EndpointSettings { headers: BTreeMap::new(), ..at("https://b.example/") };
        assert!(Headers::Sealed.check(&before, &bare, &guard).is_ok());
    }
}
