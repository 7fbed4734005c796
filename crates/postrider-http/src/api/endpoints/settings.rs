//! Request bodies for creating and updating endpoints. The library validates the values.
//!
//! Invariant: an update leaves omitted fields unchanged, and null resets a nullable field.

use std::collections::BTreeMap;

use postrider::webhook::{BodyFormat, EndpointSettings, Signing};
use postrider::{Globs, Rate};
use serde::{Deserialize, Deserializer};
use utoipa::ToSchema;

/// An endpoint to create.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewEndpoint {
    /// The http or https URL that receives the webhooks.
    #[schema(example = "https://example.com/hooks", max_length = 4096)]
    url: String,
    /// The event types to receive, as 1 to 100 globs.
    #[schema(value_type = Vec<String>, example = json!(["order.**"]))]
    types: Globs,
    /// The tenant that owns the endpoint, and whose events it receives.
    #[serde(default)]
    pub(super) tenant: String,
    /// How its webhooks are signed.
    #[serde(default)]
    pub(super) signing: Signing,
    /// Your own secret. One is generated if omitted.
    pub(super) secret: Option<String>,
    #[serde(default)]
    description: String,
    /// The subjects to receive, where `*` matches any text. An empty list matches all.
    #[serde(default)]
    subjects: Vec<String>,
    /// A PostgreSQL JSON path over the event.
    filter: Option<String>,
    /// Headers sent with each request. Their values are never returned.
    #[serde(default)]
    headers: BTreeMap<String, String>,
    #[serde(default)]
    format: BodyFormat,
    /// Response statuses that discard a delivery immediately, in addition to 410.
    #[serde(default)]
    permanent_statuses: Vec<i16>,
    /// The limit on concurrent requests across all processes. Defaults to 1.
    #[schema(minimum = 1, maximum = 50)]
    running_max: Option<i32>,
    /// The rate limit for requests.
    rate: Option<Rate>,
}

impl NewEndpoint {
    pub(super) fn settings(self) -> EndpointSettings {
        EndpointSettings {
            url: self.url,
            description: self.description,
            types: self.types,
            subjects: self.subjects,
            filter: self.filter,
            headers: lowercase(self.headers),
            format: self.format,
            permanent_statuses: self.permanent_statuses,
            running_max: self.running_max.unwrap_or(1),
            rate: self.rate,
        }
    }
}

/// Changes to an endpoint. Omitted fields stay unchanged.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct EndpointChange {
    url: Option<String>,
    #[schema(value_type = Option<Vec<String>>)]
    types: Option<Globs>,
    description: Option<String>,
    subjects: Option<Vec<String>>,
    /// Null removes the filter.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<String>)]
    filter: Option<Option<String>>,
    /// Replaces all headers.
    headers: Option<BTreeMap<String, String>>,
    format: Option<BodyFormat>,
    permanent_statuses: Option<Vec<i16>>,
    #[schema(minimum = 1, maximum = 50)]
    running_max: Option<i32>,
    /// Null for no limit.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<Rate>)]
    rate: Option<Option<Rate>>,
}

impl EndpointChange {
    /// Takes the replacement headers, if there are any.
    pub(super) fn headers(&mut self) -> Option<BTreeMap<String, String>> {
        self.headers.take().map(lowercase)
    }

    /// Applies every change except the headers.
    pub(super) fn apply(self, settings: &mut EndpointSettings) {
        put(&mut settings.url, self.url);
        put(&mut settings.types, self.types);
        put(&mut settings.description, self.description);
        put(&mut settings.subjects, self.subjects);
        put(&mut settings.filter, self.filter);
        put(&mut settings.format, self.format);
        put(&mut settings.permanent_statuses, self.permanent_statuses);
        put(&mut settings.running_max, self.running_max);
        put(&mut settings.rate, self.rate);
    }
}

fn put<T>(target: &mut T, value: Option<T>) {
    if let Some(value) = value {
        *target = value;
    }
}

/// Distinguishes a null field from an omitted one.
fn nullable<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    from: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(from).map(Some)
}

/// Lowercases header names, which are case-insensitive.
fn lowercase(headers: BTreeMap<String, String>) -> BTreeMap<String, String> {
    headers.into_iter().map(|(name, value)| (name.to_ascii_lowercase(), value)).collect()
}
