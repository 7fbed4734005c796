//! Reads values from JSON, for request bodies and plan files.
//!
//! Unknown keys are errors. Null clears a nullable field and omits any other. Each error is raised
//! while its value is being read, so that [`crate::input::from_json`] can report its path.

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;

use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::{Described, Field, FieldKind, Values};
use crate::{Backoff, Globs, Rate, Settings, SinkKind};

/// The settings of a `T` that a JSON object gives.
#[derive(Debug)]
pub struct Given<T> {
    /// The values, without defaults.
    pub values: Values,
    described: PhantomData<fn() -> T>,
}

impl<'de, T: Described> Deserialize<'de> for Given<T> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let mut values = Values::new(T::DESCRIPTION);
        from.deserialize_map(Entry { values: &mut values, key: String::new() })?;
        match values.missing() {
            Some(field) => Err(Error::missing_field(field.key)),
            None => Ok(Self { values, described: PhantomData }),
        }
    }
}

/// Reads the field, or the object of fields, at a dotted key.
struct Entry<'a> {
    values: &'a mut Values,
    key: String,
}

impl Entry<'_> {
    /// Returns the names in the object at `prefix`, which is empty or ends with a dot.
    fn names(&self, prefix: &str) -> Vec<&'static str> {
        let name = |field: &Field| field.key.strip_prefix(prefix)?.split('.').next();
        let mut names: Vec<_> = self.values.description().fields().filter_map(name).collect();
        names.dedup();
        names
    }
}

impl<'de> DeserializeSeed<'de> for Entry<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<(), D::Error> {
        let key = self.key.as_str();
        let mut fields = self.values.description().fields();
        if let Some(field) = fields.find(|field| field.key == key || field.alias == Some(key)) {
            if self.values.has(field.key) {
                return Err(Error::duplicate_field(field.name()));
            }

            let value = from.deserialize_option(Typed(field))?;
            if !value.is_null() || field.is_nullable() {
                self.values.set(field.key, value);
            }
            return Ok(());
        }

        if !self.names(&format!("{key}.")).is_empty() {
            return from.deserialize_any(self);
        }

        let (prefix, name) = key.split_at(key.rfind('.').map_or(0, |dot| dot + 1));
        let known = self.names(prefix).join("`, `");
        Err(Error::custom(format!("unknown field `{name}`, expected one of `{known}`")))
    }
}

impl<'de> Visitor<'de> for Entry<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(name) = map.next_key::<String>()? {
            let key = if self.key.is_empty() { name } else { format!("{}.{name}", self.key) };
            map.next_value_seed(Entry { values: &mut *self.values, key })?;
        }
        Ok(())
    }
}

/// Reads one value. Durations, rates and backoffs may also be written as on the command line.
struct Typed(&'static Field);

impl<'de> Visitor<'de> for Typed {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.0.kind {
            FieldKind::Millis(..) => "milliseconds, or a string such as \"90s\"",
            FieldKind::Rate | FieldKind::Backoff => "an object or a string",
            _ => "a string",
        })
    }

    fn visit_none<E: Error>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_some<D: Deserializer<'de>>(self, from: D) -> Result<Value, D::Error> {
        Ok(match self.0.kind {
            FieldKind::Text(_)
            | FieldKind::Secret
            | FieldKind::Pem
            | FieldKind::Choice(..)
            | FieldKind::Time => from.deserialize_str(self)?,
            FieldKind::Millis(..) | FieldKind::Rate | FieldKind::Backoff => {
                from.deserialize_any(self)?
            }
            FieldKind::Number(..) => json!(i32::deserialize(from)?),
            FieldKind::Span => json!(u64::deserialize(from)?),
            FieldKind::Switch => json!(bool::deserialize(from)?),
            FieldKind::Globs => json!(Globs::deserialize(from)?),
            FieldKind::Subjects | FieldKind::Names => json!(Vec::<String>::deserialize(from)?),
            FieldKind::Choices(..) => {
                let words = Vec::<String>::deserialize(from)?;
                self.0
                    .kind
                    .parse(&Vec::from_iter(words.iter().map(String::as_str)))
                    .map_err(Error::custom)?
            }
            FieldKind::Statuses => json!(Vec::<i16>::deserialize(from)?),
            FieldKind::Headers => {
                let headers = BTreeMap::<String, String>::deserialize(from)?.into_iter();
                let keeps_case = self.0.keeps_case;
                let stored =
                    |name: String| if keeps_case { name } else { name.to_ascii_lowercase() };
                headers.map(|(name, value)| (stored(name), value)).collect()
            }
            FieldKind::Json => json!(Box::<RawValue>::deserialize(from)?.get()),
            FieldKind::Sink => json!(SinkKind::deserialize(from)?),
            FieldKind::SinkSettings => json!(Settings::deserialize(from)?.to_stored()),
        })
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Value, E> {
        self.0.kind.parse(&[text]).map_err(E::custom)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Value, E> {
        self.visit_str(&number.to_string())
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Value, E> {
        self.visit_str(&number.to_string())
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Value, A::Error> {
        let object = MapAccessDeserializer::new(map);
        match self.0.kind {
            FieldKind::Rate => Ok(json!(Rate::deserialize(object)?)),
            FieldKind::Backoff => Ok(json!(Backoff::deserialize(object)?)),
            _ => Err(Error::invalid_type(serde::de::Unexpected::Map, &self)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::from_json;
    use crate::{Periodic, Subscription};

    #[test]
    fn errors_have_the_path_of_their_value() {
        for (json, path, problem) in [
            (r#"{"name":"a"}"#, "globs", "missing field"),
            (r#"{"name":1}"#, "name", "expected a string"),
            (r#"{"globs":["a"],"types":["b"]}"#, "types", "duplicate"),
            (r#"{"policy":{"tries":1}}"#, "policy.tries", "expected one of `queue`"),
            (r#"{"policy":{"backoff":5}}"#, "policy.backoff", "not a duration"),
            (r#"{"policy":{"lanes":{"rate":{"jobs":""}}}}"#, "policy.lanes.rate.jobs", "integer"),
        ] {
            let error = from_json::<Given<Subscription>>(json).unwrap_err();
            assert_eq!(error.field(), Some(path), "{error}");
            assert!(error.to_string().contains(problem), "{error}");
        }
    }

    #[test]
    fn null_omits_a_field_and_arguments_keep_their_digits() {
        let json = r#"{"name":"a","kind":"b","cron":"@daily","time_zone":null,"arguments":[1.10]}"#;
        let periodic = from_json::<Given<Periodic>>(json).unwrap().values.into_periodic().unwrap();
        assert_eq!((periodic.time_zone.as_str(), periodic.arguments.get()), ("UTC", "[1.10]"));
    }
}
