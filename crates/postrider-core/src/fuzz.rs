//! Properties of this crate's parsers, checked on mutated input.

use serde_json::Value;
use serde_json::value::RawValue;
use time::UtcOffset;

use crate::input::{self, JsonRecords};
use crate::{Glob, Template, TraceContext, TypeName, TypeSchema, cloudevents, text};

const JSON: &[&str] = &[
    r#"{"a": [1, -2.5e3, {"b": null}], "é\u00e9": "\ud83d\ude00\\", "c": true}"#,
    "[{\"a\": 1},\r\n {\"a\": \"}\"}]\n{\"b\": {}}\n",
    "{'a': True, “b”: NaN, c: 1,} // comment",
];

#[test]
fn json_is_read_as_serde_reads_it_and_nul_is_never_stored() {
    postrider_fuzz::text(JSON, &|json| {
        let reference = serde_json::from_str::<Value>(json).ok();
        match input::from_json::<Value>(json) {
            Ok(value) => assert_eq!(Some(&value), reference.as_ref()),
            Err(error) => assert!(!error.to_string().contains('\0')),
        }
        let is_storable = crate::json::check_json("data", json).is_ok();
        _ = crate::has_large_exponents(json);
        if let Some(value) = reference.filter(|_| input::from_json::<Box<RawValue>>(json).is_ok()) {
            assert_eq!(is_storable, !value.to_string().replace(r"\\", "").contains(r"\u0000"));
        }
    });
}

/// Returns the records up to the first error, and whether there was none.
fn records(bytes: &[u8], chunk_size: usize) -> (Vec<(usize, Value)>, bool) {
    let mut records = JsonRecords::default();
    let mut found = Vec::new();
    for chunk in bytes.chunks(chunk_size).chain([&[][..]]) {
        records.push(chunk);
        while let Some(record) = records.next_record().transpose() {
            match record.and_then(|record| Ok((record.line, record.parse::<Value>()?))) {
                Ok(record) => found.push(record),
                Err(_) => return (found, false),
            }
        }
    }
    (found, true)
}

#[test]
fn files_in_any_encoding_give_the_same_records_in_chunks_of_any_size() {
    let text = "\u{feff}{\"a\": \"😀\"}\r\n{}";
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let utf32: Vec<u8> = text.chars().map(u32::from).flat_map(u32::to_be_bytes).collect();
    postrider_fuzz::bytes(&[JSON[0].as_bytes(), JSON[1].as_bytes(), &utf16, &utf32], &|bytes| {
        assert_eq!(records(bytes, 3), records(bytes, usize::MAX));
        assert!(!input::decode(bytes).unwrap_or_default().contains(['\0', '\r']));
        let pem = input::decode_pem(bytes);
        assert_eq!(input::decode_pem(pem.as_bytes()), pem);
    });
}

#[test]
fn an_accepted_time_can_be_converted_to_utc() {
    let examples =
        ["2027-01-31T06:00:00.5Z", "2027-01-31 07:00:00 +01", "9999-12-31T23:59:59-0100"];
    postrider_fuzz::text(&examples, &|text| {
        if let Ok(time) = input::timestamp::parse(text) {
            assert!(time.checked_to_offset(UtcOffset::UTC).is_some());
        }
    });
}

#[test]
fn a_type_name_is_a_glob_that_matches_itself_and_a_template_keeps_no_brace() {
    postrider_fuzz::text(&["order.placed", "a-b.*.c_1", "a.**", "x.{tenant}.{type}"], &|text| {
        let glob = Glob::parse(text);
        if let Ok(glob) = &glob {
            assert_eq!(Glob::parse(glob.as_str()).unwrap().to_regex(), glob.to_regex());
        }
        if let Ok(name) = TypeName::parse(text) {
            assert!(glob.unwrap().matches(&name));
        }
        if let Ok(template) = Template::parse("topic", text) {
            assert!(!template.sample().contains(['{', '}']));
        }
    });
}

#[test]
fn a_trace_context_survives_printing() {
    postrider_fuzz::text(&["00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"], &|text| {
        if let Some(context) = TraceContext::parse(text) {
            assert_eq!(TraceContext::parse(&context.to_string()), Some(context));
        }
        assert!(TraceContext::state(text).len() <= 512);
    });
}

#[test]
fn a_stored_schema_compiles_to_the_same_rules() {
    let examples = [
        r#"{"type":"object","required":["a"],"properties":{"a":{"enum":[1,"x"]}}}"#,
        r##"{"$defs":{"a":{"minimum":1,"multipleOf":2}},"items":{"$ref":"#/$defs/a"}}"##,
        r#"{"anyOf":[{"pattern":"^[a-z]\\d{2}(x|y)$"},{"not":{"const":null}}]}"#,
        r#"{"maxLength":3,"minItems":1,"uniqueItems":true,"additionalProperties":false}"#,
    ];
    postrider_fuzz::text(&examples, &|text| {
        if let Ok(Ok(schema)) = serde_json::from_str::<Value>(text).map(TypeSchema::new) {
            assert_eq!(TypeSchema::new(schema.as_json().clone()).unwrap().rules(), schema.rules());
        }
    });
}

#[test]
fn escaped_text_is_safe_where_it_is_shown() {
    postrider_fuzz::text(&["<p a=\"\u{202e}\">\u{1b}[0m é\n<textarea>\u{2066}"], &|input| {
        assert!(!text::for_terminal(input).contains(text::is_unseen));
        assert!(!text::for_page(input).contains('\u{202e}'));
        assert!(cloudevents::header_value(input).bytes().all(|byte| (32..127).contains(&byte)));
        let stored = text::storable(input);
        assert!(stored.len() <= text::ERROR_BYTES_MAX && !stored.contains('\0'));
    });
}
