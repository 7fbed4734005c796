//! Finds out whether a value would come back from its JSON as it is.
//!
//! Few payloads can be compared with `==`, so this compares what `serde` shows of the two values.
//! That includes which options are `Some` and the names of structs, but no field that it skips.

use std::mem::discriminant;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_json::value::RawValue;

use crate::value::marked_json;

/// Checks that `json`, which `value` was written as, is read back as that value.
///
/// # Errors
/// The words that follow the value's name, if it is not. They do not show the whole value.
pub fn check_round_trip<T: Serialize + DeserializeOwned>(
    value: &T,
    json: &RawValue,
) -> Result<(), String> {
    let read: T = serde_json::from_str(json.get())
        .map_err(|error| format!("cannot be read back from its own JSON: {error}"))?;

    // JSON does not show the variant of an untagged enum.
    if discriminant(value) == discriminant(&read) && !differs(value, &read) {
        return Ok(());
    }
    Err("would come back from JSON as another value. Look for a `Some` of `None` or of `()`, an \
         untagged enum whose variants look alike, or a field that is written but not read"
        .to_owned())
}

/// Whether `serde` shows that `read` is another value than `given`.
fn differs<T: Serialize>(given: &T, read: &T) -> bool {
    let is_same = |one: &[u8], other: &[u8]| one == other || unordered(one) == unordered(other);

    // A map whose keys are options has no marked form.
    let (Ok(before), Ok(after)) = (marked_json(given), marked_json(read)) else { return false };

    // A value that is encrypted with a new nonce each time differs even from itself.
    !is_same(&before, &after) && marked_json(given).is_ok_and(|again| is_same(&before, &again))
}

/// Parses JSON and sorts it, because hash maps and sets come back in another order.
fn unordered(json: &[u8]) -> Option<Value> {
    fn sort(value: &mut Value) {
        match value {
            Value::Array(items) => {
                items.iter_mut().for_each(sort);
                items.sort_by_cached_key(Value::to_string);
            }
            Value::Object(fields) => {
                fields.values_mut().for_each(sort);
                fields.sort_keys();
            }
            _ => {}
        }
    }

    let mut value = serde_json::from_slice(json).ok()?;
    sort(&mut value);
    Some(value)
}

#[cfg(test)]
mod tests {
    use std::collections::{HashMap, HashSet};
    use std::sync::atomic::{AtomicU32, Ordering};

    use serde::Deserialize;

    use super::*;
    use crate::exact_json;

    fn check<T: Serialize + DeserializeOwned>(value: T) -> Result<(), String> {
        check_round_trip(&value, &exact_json(&value).expect("JSON"))
    }

    #[derive(Serialize, Deserialize)]
    struct Paid {
        id: i64,
    }

    #[derive(Serialize, Deserialize)]
    struct Refunded {
        id: i64,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Change {
        Paid(Paid),
        Refunded(Refunded),
    }

    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Id {
        Order(i64),
        User(i64),
    }

    /// Is written with another number each time.
    #[derive(Deserialize)]
    struct Sealed(#[expect(dead_code, reason = "only the writing matters")] u32);

    impl Serialize for Sealed {
        fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            static NONCE: AtomicU32 = AtomicU32::new(0);
            serializer.serialize_u32(NONCE.fetch_add(1, Ordering::Relaxed))
        }
    }

    #[derive(Serialize, Deserialize)]
    struct Unread {
        #[serde(skip_deserializing)]
        count: i64,
    }

    #[derive(Serialize, Deserialize)]
    struct Renamed {
        #[serde(rename(serialize = "total"))]
        amount: i64,
    }

    #[test]
    fn a_value_that_would_change_is_found() {
        for problem in [
            check(Some(None::<i64>)),
            check(vec![Some(())]),
            check(Change::Refunded(Refunded { id: 1 })),
            check(Id::User(1)),
            check(Unread { count: 1 }),
        ] {
            assert!(problem.expect_err("changes").starts_with("would come back"));
        }
        assert!(check(Renamed { amount: 1 }).expect_err("unreadable").contains("`amount`"));
    }

    #[test]
    fn every_other_value_passes() {
        let sets = (0..50).map(|key| (key, HashSet::<i32>::from_iter(0..50)));
        let raw = RawValue::from_string("[1e16, null]".to_owned()).expect("JSON");

        assert_eq!(check(HashMap::<i32, _>::from_iter(sets)), Ok(()));
        assert_eq!(check((Some(Some(0.1)), None::<()>, u128::MAX, 1e300, raw)), Ok(()));
        assert_eq!(check(Change::Paid(Paid { id: 1 })), Ok(()));
        assert_eq!(check(Id::Order(1)), Ok(()));
        assert_eq!(check(Sealed(0)), Ok(()));
    }
}
