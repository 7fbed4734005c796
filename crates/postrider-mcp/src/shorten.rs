//! Shortens a JSON document to a size limit.
//!
//! Invariants: the result is valid JSON within the limit; only the largest parts are cut, and each
//! cut is marked; everything else keeps its text, so numbers keep their digits.

use std::collections::BTreeMap;

use serde_json::Value;
use serde_json::value::RawValue;

/// The least space for a part that is cut. With less, a list loses items instead.
const PART_BYTES_MIN: usize = 512;
/// The nesting below which a part is cut as text.
const DEPTH_MAX: usize = 12;

/// Splits an object into its members, without parsing them.
pub(crate) fn members(json: &str) -> Option<BTreeMap<String, &RawValue>> {
    serde_json::from_str(json).ok()
}

/// Shortens `json` to at most `limit` bytes, which must be at least [`PART_BYTES_MIN`].
pub(crate) fn shorten(json: &str, limit: usize) -> String {
    part(json, limit, 0)
}

fn part(json: &str, limit: usize, depth: usize) -> String {
    if json.len() <= limit {
        return json.to_owned();
    }

    let structured = match json.as_bytes().first() {
        Some(b'{') if depth < DEPTH_MAX => object(json, limit, depth),
        Some(b'[') if depth < DEPTH_MAX => list(json, limit, depth),
        _ => None,
    };
    structured.unwrap_or_else(|| text(json, limit))
}

fn object(json: &str, limit: usize, depth: usize) -> Option<String> {
    let members = members(json)?.into_iter();
    let parts: Vec<_> =
        members.map(|(name, value)| (format!("{}:", Value::from(name)), value.get())).collect();
    Some(format!("{{{}}}", join(&parts, limit, depth)?))
}

/// Keeps both ends of a list, because some lists have their newest item first and others last.
fn list(json: &str, limit: usize, depth: usize) -> Option<String> {
    let items: Vec<&RawValue> = serde_json::from_str(json).ok()?;
    let mut kept = items.len().min(limit / 2);
    while kept > 0 {
        let omitted = items.len() - kept;
        let marker = format!("\"[{omitted} items omitted]\"");

        let (first, rest) = items.split_at(kept.div_ceil(2));
        let all = first.iter().map(|item| item.get());
        let all = all.chain((omitted > 0).then_some(marker.as_str()));
        let all = all.chain(rest[omitted..].iter().map(|item| item.get()));
        let parts: Vec<_> = all.map(|item| (String::new(), item)).collect();
        if let Some(joined) = join(&parts, limit, depth) {
            return Some(format!("[{joined}]"));
        }
        kept /= 2;
    }
    None
}

/// Joins labelled parts, leaving room for brackets. The parts that are too large get equal space.
fn join(parts: &[(String, &str)], limit: usize, depth: usize) -> Option<String> {
    let labels: usize = parts.iter().map(|(label, _)| label.len() + 1).sum();
    let mut free = limit.checked_sub(labels + 2)?;
    let mut sizes: Vec<usize> = parts.iter().map(|(_, json)| json.len()).collect();
    sizes.sort_unstable();

    let mut share = usize::MAX;
    for (index, size) in sizes.iter().enumerate() {
        let equal = free / (sizes.len() - index);
        if *size > equal {
            share = equal;
            break;
        }
        free -= size;
    }

    if share < PART_BYTES_MIN {
        return None;
    }

    let parts = parts.iter().map(|(label, json)| label.clone() + &part(json, share, depth + 1));
    Some(parts.collect::<Vec<_>>().join(","))
}

/// Replaces a part with a string that contains its beginning.
fn text(json: &str, limit: usize) -> String {
    let decoded = serde_json::from_str::<String>(json).ok();
    let whole = decoded.as_deref().unwrap_or(json);
    let mut kept = limit;
    loop {
        let (start, rest) = whole.split_at(whole.floor_char_boundary(kept));
        let cut = Value::from(format!("{start}[{} bytes omitted]", rest.len())).to_string();
        if cut.len() <= limit || kept == 0 {
            return cut;
        }
        kept = kept * 7 / 8;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_large_parts_are_cut_and_numbers_keep_their_digits() {
        let long = "é\"".repeat(5000);
        let json = format!(r#"{{"data":{{"n":1.10e400,"text":{}}},"id":7}}"#, json!(long));
        let short = shorten(&json, 2000);
        assert!(short.starts_with(r#"{"data":{"n":1.10e400,"text":"é\"é"#), "{short}");
        assert!(short.ends_with(r#" bytes omitted]"},"id":7}"#), "{short}");
        assert_eq!(shorten(&json, json.len()), json);
    }

    #[test]
    fn a_long_list_keeps_both_ends_and_counts_the_rest() {
        let short = shorten(&json!((0..10_000).collect::<Vec<_>>()).to_string(), 1000);
        let items: Vec<Value> = serde_json::from_str(&short).unwrap();
        assert_eq!((&items[0], items.last().unwrap()), (&json!(0), &json!(9999)));
        assert!(items.contains(&json!(format!("[{} items omitted]", 10_001 - items.len()))));
    }

    #[test]
    fn every_shape_becomes_valid_json_within_the_limit() {
        let wide: BTreeMap<_, _> = (0..3000).map(|key| (key.to_string(), key)).collect();
        let shapes = [
            json!(wide).to_string(),
            json!(vec![json!({ "error": "\u{1}".repeat(900) }); 40]).to_string(),
            json!({ "k".repeat(9000): 1 }).to_string(),
            format!("{}{}", "[".repeat(9000), "]".repeat(9000)),
            format!("[{}]", " ".repeat(9000)),
            "9".repeat(9000),
        ];
        for json in &shapes {
            for limit in [PART_BYTES_MIN, 1500, 8000] {
                let short = shorten(json, limit);
                assert!(short.len() <= limit, "{limit}: {short}");
                serde_json::from_str::<Value>(&short).unwrap();
            }
        }
    }
}
