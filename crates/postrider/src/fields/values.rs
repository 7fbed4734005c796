//! The values of described settings, and their conversion to the library's types.

use std::collections::BTreeMap;
use std::fmt;

use serde::Deserialize as _;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::limits::{PEM_BYTES_MAX, SECRET_BYTES_MAX, STATUSES_MAX, SUBJECTS_MAX};
use super::{Described, Description, Field, FieldKind, KIND, PERIODIC, SUBSCRIPTION, text};
use crate::{Invalid, Kind, LANE_RUNNING_MAX, Periodic, Policy, Rate, Subscription};

/// Some or all of the settings of one object, by key. Null stands for a field's default.
#[derive(Clone)]
pub struct Values {
    description: &'static Description,
    by_key: BTreeMap<&'static str, Value>,
}

impl Values {
    /// Creates an empty set of values.
    #[must_use]
    pub fn new(description: &'static Description) -> Self {
        Self { description, by_key: BTreeMap::new() }
    }

    /// Takes the described fields from a serialized object.
    pub(crate) fn of(description: &'static Description, object: &Value) -> Self {
        let entry = |field: &Field| {
            let value = field.key.split('.').try_fold(object, |object, name| object.get(name))?;
            Some((field.key, value.clone()))
        };
        Self { description, by_key: description.fields().filter_map(entry).collect() }
    }

    /// Returns the description of the values.
    #[must_use]
    pub fn description(&self) -> &'static Description {
        self.description
    }

    /// Returns whether a value was given, even if it is null.
    #[must_use]
    pub fn has(&self, key: &str) -> bool {
        self.by_key.contains_key(key)
    }

    /// Returns a value, or null.
    #[must_use]
    pub fn get(&self, key: &str) -> &Value {
        self.by_key.get(key).unwrap_or(&Value::Null)
    }

    /// Returns a string value, or the empty string.
    #[must_use]
    pub fn text(&self, key: &str) -> &str {
        self.get(key).as_str().unwrap_or_default()
    }

    /// Sets a value.
    pub fn set(&mut self, key: &'static str, value: impl Into<Value>) {
        self.by_key.insert(key, value.into());
    }

    /// Returns the first required field without a value.
    #[must_use]
    pub fn missing(&self) -> Option<&'static Field> {
        let mut fields = self.description.fields();
        fields.find(|field| self.description.requires(field) && self.get(field.key).is_null())
    }

    /// Overwrites these values with `changes`.
    #[must_use]
    pub fn with(mut self, changes: &Self) -> Self {
        self.by_key.extend(changes.by_key.clone());
        self
    }

    /// Keeps only the values that differ from `before`.
    #[must_use]
    pub fn changed_from(mut self, before: &Self) -> Self {
        self.by_key.retain(|key, value| before.get(key) != value);
        self
    }

    /// Gives each field without a value its default, or null if it has none.
    #[must_use]
    pub fn with_defaults(mut self) -> Self {
        for field in self.description.fields() {
            if self.get(field.key).is_null() {
                let parse = |text| field.kind.parse(&field.kind.split(text)).ok();
                self.set(field.key, field.default.and_then(parse));
            }
        }
        self
    }

    /// Formats the settings for display, except for the name and empty values.
    #[must_use]
    pub fn shown(&self) -> Vec<(&'static Field, String)> {
        let fields = self.description.fields();
        let fields = fields.filter(|field| field.key != "name" && !field.flag.is_empty());
        let texts = fields.map(|field| (field, field.kind.format(self.get(field.key)).join(" ")));
        texts.filter(|(_, text)| !text.is_empty()).collect()
    }

    /// Returns the values as nested objects, without nulls and including secrets.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let mut object = json!({});
        for field in self.description.fields().filter(|field| !self.get(field.key).is_null()) {
            let entry = field.key.split('.').fold(&mut object, |object, name| &mut object[name]);
            *entry = match field.kind {
                FieldKind::Json => serde_json::from_str(self.text(field.key)).unwrap_or_default(),
                _ => self.get(field.key).clone(),
            };
        }
        object
    }

    /// Returns the values like [`Values::to_json`], but without the sealed ones.
    #[must_use]
    pub fn to_public_json(&self) -> Value {
        let mut public = self.clone();
        for field in self.description.fields().filter(|field| field.kind.is_sealed()) {
            public.by_key.remove(field.key);
        }
        public.to_json()
    }

    /// Checks that the required fields are present and all values are within their limits.
    ///
    /// # Errors
    /// [`Invalid`] for the first invalid field.
    pub fn check(&self) -> Result<(), Invalid> {
        if let Some(field) = self.missing() {
            return Err(Invalid::new(field.name(), "is required"));
        }

        let mut given = self.description.fields().filter(|field| !self.get(field.key).is_null());
        given.try_for_each(|field| {
            check(field.kind, self.get(field.key)).map_err(|why| Invalid::new(field.name(), why))
        })
    }

    /// Builds and validates a subscription.
    ///
    /// # Errors
    /// [`Invalid`] for the first invalid field.
    pub fn into_subscription(self) -> Result<Subscription, Invalid> {
        self.check()?;
        let subscription: Subscription = typed("settings", &self.with_lanes()?.to_json())?;
        subscription.check().map(|()| subscription)
    }

    /// Builds and validates a job kind.
    ///
    /// # Errors
    /// [`Invalid`] for the first invalid field.
    pub fn into_kind(self) -> Result<Kind<()>, Invalid> {
        let kind = Kind::named(self.text("name"))?;
        let kind = if self.text("sink") == "pull" { kind.for_pull() } else { kind };
        self.check()?;

        let policy: Option<Policy> =
            typed("policy", &self.clone().with_lanes()?.to_json()["policy"])?;
        let policy = policy.unwrap_or_default();
        policy.check()?;

        let kind = self.get("discard_event").as_str().into_iter().fold(kind, Kind::discard_event);
        let kind = self.get("cancel_event").as_str().into_iter().fold(kind, Kind::cancel_event);
        kind.clone().into_subscription().check()?;
        Ok(kind.policy(policy).version(self.with_defaults().typed("version")?))
    }

    /// Builds and validates a periodic job.
    ///
    /// # Errors
    /// [`Invalid`] for the first invalid field.
    pub fn into_periodic(self) -> Result<Periodic, Invalid> {
        self.check()?;
        let all = self.with_defaults();
        let arguments = RawValue::from_string(all.typed("arguments")?);

        let periodic = Periodic {
            time_zone: all.typed("time_zone")?,
            arguments: arguments.map_err(|error| Invalid::new("arguments", error.to_string()))?,
            priority: all.typed("priority")?,
            catch_up: all.typed("catch_up")?,
            catch_up_max: all.typed("catch_up_max")?,
            version: all.typed("version")?,
            ..Periodic::new(all.text("name"), all.text("kind"), all.text("cron"))?
        };
        periodic.check().map(|()| periodic)
    }

    /// Converts one value.
    pub(crate) fn typed<T: DeserializeOwned>(&self, key: &'static str) -> Result<T, Invalid> {
        typed(key, self.get(key))
    }

    /// Fills in the lanes that an order or a rate limit implies.
    fn with_lanes(mut self) -> Result<Self, Invalid> {
        let is_set = |name| !self.get(&format!("policy.lanes.{name}")).is_null();
        if is_set("by") {
            return Ok(self);
        }

        if is_set("in_order") {
            self.set("policy.lanes.by", "key");
        } else if is_set("running_max") {
            let problem = "needs lanes: by key, tenant or subscription";
            return Err(Invalid::new("running_max", problem));
        } else if is_set("rate") {
            self.set("policy.lanes.by", "subscription");
            self.set("policy.lanes.running_max", LANE_RUNNING_MAX);
        }
        Ok(self)
    }
}

fn typed<T: DeserializeOwned>(field: &'static str, value: &Value) -> Result<T, Invalid> {
    T::deserialize(value).map_err(|error| Invalid::new(field, error.to_string()))
}

/// Checks the limits of a value.
fn check(kind: FieldKind, value: &Value) -> Result<(), String> {
    let fits = |text: &Value, max: usize| {
        text.as_str().is_some_and(|text| text.len() <= max && !text.contains('\0'))
    };
    let within = |number: &Value, min: i64, max: i64| {
        number.as_i64().is_some_and(|n| (min..=max).contains(&n))
    };
    let all = |max: usize, is_valid: &dyn Fn(&Value) -> bool| {
        value.as_array().is_some_and(|items| items.len() <= max && items.iter().all(is_valid))
    };

    match kind {
        FieldKind::Text(max) if !fits(value, max) => {
            Err(format!("must be at most {max} bytes, without NUL"))
        }
        FieldKind::Secret if !fits(value, SECRET_BYTES_MAX) => {
            Err("must be at most 4,096 bytes, without NUL".to_owned())
        }
        FieldKind::Pem if !fits(value, PEM_BYTES_MAX) => {
            Err("must be PEM text of at most 32 KiB".to_owned())
        }
        FieldKind::Number(min, max) | FieldKind::Millis(min, max) if !within(value, min, max) => {
            Err(format!("must be between {min} and {max}"))
        }
        FieldKind::Subjects if !all(SUBJECTS_MAX, &|one| one != "" && fits(one, 1024)) => {
            Err("at most 100 are allowed, of 1 to 1,024 bytes each".to_owned())
        }
        FieldKind::Statuses if !all(STATUSES_MAX, &|status| within(status, 300, 599)) => {
            Err("must be at most 50 statuses from 300 to 599".to_owned())
        }
        FieldKind::Rate => {
            let rate = Rate::deserialize(value).map_err(|error| error.to_string())?;
            text::check_rate(rate).map(drop)
        }
        _ => Ok(()),
    }
}

impl fmt::Debug for Values {
    /// Prints only the keys, since values can be secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.by_key.keys()).finish()
    }
}

impl Described for Subscription {
    const DESCRIPTION: &'static Description = &SUBSCRIPTION;
}

impl Described for Kind<()> {
    const DESCRIPTION: &'static Description = &KIND;
}

impl Described for Periodic {
    const DESCRIPTION: &'static Description = &PERIODIC;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_described_defaults_are_those_of_the_rust_types() {
        let lanes = json!({ "lanes": { "by": "key" } });
        let least = json!({ "name": "a", "globs": ["b"], "policy": lanes });
        let described = Values::of(&SUBSCRIPTION, &least).with_defaults().into_subscription();
        assert_eq!(described.unwrap(), Subscription::deserialize(&least).unwrap());
        let least = json!({ "name": "a", "kind": "b", "cron": "@daily" });
        let described = Values::of(&PERIODIC, &least).into_periodic();
        assert_eq!(format!("{described:?}"), format!("{:?}", Periodic::new("a", "b", "@daily")));
    }
}
