//! Event type schemas are enforced at record time, from SQL and every other interface.

use postrider::{Check, EventType, TypeSchema};
use serde_json::{Value, json};

use crate::fixture::Fixture;

/// In each line a schema, data that it allows, and data that it does not.
const CASES: &str = r##"
{"type": "object"} | [{}] | [[], null, 1]
{"type": ["integer", "null"]} | [1, 1.0, null] | [1.5, "1"]
{"enum": ["a", 1, null]} | ["a", 1, null] | ["b", 2, true, {}]
{"type": "string", "enum": ["a", "bb"], "maxLength": 1, "nullable": true} | ["a", null] | [1, "bb"]
{"type": "string", "nullable": false, "example": 1} | ["a"] | [null]
{"items": {"properties": {"a": {"nullable": true, "allOf": [{"type": "object"}]}}}}
  | [[{}, {"a": null}, {"a": {}}]]
  | [[{"a": 1}]]
{"not": {"type": "string", "nullable": true}} | [1] | ["a", null]
{"minimum": 0, "exclusiveMinimum": true, "maximum": 1, "exclusiveMaximum": false} | [1] | [0, 2]
{"const": true} | [true] | [false, "true"]
{"required": ["a \"b"]} | [{"a \"b": null}, []] | [{}, {"b": 1}]
{"properties": {"a": {"properties": {"b": {"type": "string"}}}}}
  | [{}, {"a": 1}, {"a": {"b": ""}}]
  | [{"a": {"b": 1}}]
{"items": {"items": {"type": "number"}}} | [[], [[1], []], {"a": "b"}, ["x"]] | [[[1], ["x"]]]
{"additionalProperties": false, "properties": {"a": true}} | [{"a": 1}, 3] | [{"a": 1, "b": 2}]
{"additionalProperties": {"type": "string"}, "properties": {"a": true}}
  | [{"a": 1, "b": "2"}]
  | [{"b": 2}]
{"minimum": -1, "exclusiveMaximum": 2.5} | [-1, 2.4, "9"] | [-1.1, 2.5]
{"multipleOf": 0.01} | [1.13, "x"] | [1.131]
{"minItems": 1, "maxItems": 2} | [[1], ""] | [[], [1, 2, 3]]
{"minLength": 1, "maxLength": 2} | ["é", "éé", 12345] | ["", "ééé"]
{"items": {"properties": {"a": {"maxLength": 1}}}}
  | [[{}, 3, {"a": "b"}], [{"a": 22}]]
  | [[{}, 3, {"a": "bb"}]]
{"pattern": "^a+$"} | ["aa", 1] | ["ab"]
{"contains": {"const": 1}} | [[0, 1], 3] | [[], [0]]
{"anyOf": [{"type": "null"}, {"type": "string", "maxLength": 1}]} | [null, "a"] | ["aa", 1]
{"properties": {"a": {"not": {"type": "null"}}}} | [{}, {"a": 1}] | [{"a": null}]
{"oneOf": [{"minimum": 1}, {"maximum": 3}]} | [0, 4] | [2, "x"]
{"allOf": [{"minimum": 1}, {"maximum": 3}]} | [2] | [0, 4]
{"if": {"required": ["a"]}, "then": {"required": ["b"]}, "else": {"required": ["c"]}}
  | [{"a": 1, "b": 1}, {"c": 1}]
  | [{"a": 1, "c": 1}, {"b": 1}]
{"$defs": {"id": {"type": "integer"}}, "properties": {"a": {"$ref": "#/$defs/id"}}}
  | [{"a": 1}]
  | [{"a": "x"}]
{"properties": {"a": false}} | [{"b": 1}] | [{"a": 1}]
{"uniqueItems": true}
  | [[], [1, "1", {"a": 1}], "aa"]
  | [[1, 1.0], [{"a": 1, "b": 2}, {"b": 2, "a": 1}]]
{"properties": {"a": {"items": {"uniqueItems": true}}}}
  | [{"a": [[1], [1]]}, {}]
  | [{"a": [[1, 1]]}]
{"minProperties": 1, "maxProperties": 2} | [{"a": 1}, [], "aaa"] | [{}, {"a": 1, "b": 2, "c": 3}]
{"patternProperties": {"^n_": {"type": "number"}, "s$": {"maxLength": 1}}}
  | [{"n_a": 1, "b": "c"}, {"as": "1"}, 3]
  | [{"n_a": "1"}, {"as": "11"}, {"n_s": "1"}]
{"patternProperties": {"^x": true}, "properties": {"a": true}, "additionalProperties": false}
  | [{"x1": 1, "a": 2}]
  | [{"b": 1}]
{"additionalProperties": {"maxLength": 1}, "properties": {"a": true}}
  | [{"a": "11", "b": "1"}]
  | [{"b": "11"}]
{"propertyNames": {"pattern": "^[a-z]+$", "maxLength": 2}} | [{"ab": 1}, 1] | [{"A": 1}, {"abc": 1}]
{"prefixItems": [{"type": "string"}, {"maxLength": 1}], "items": {"type": "number"}}
  | [[], ["a"], ["a", "b", 1], "x"]
  | [[1], ["a", "bb"], ["a", "b", "c"]]
{"prefixItems": [true], "items": {"maxLength": 1}} | [[], ["aa"], ["aa", "a"]] | [["a", "a", "aa"]]
{"prefixItems": [true], "items": false} | [[], [1]] | [[1, 2]]
{"dependentRequired": {"a": ["b"]}} | [{"a": 1, "b": 1}, {"b": 1}, {}, 1] | [{"a": 1}]
{"dependentSchemas": {"a": {"required": ["b"]}}} | [{"a": 1, "b": 1}, {}, 1] | [{"a": 1}]
{"dependencies": {"a": ["b"], "c": {"required": ["d"]}}} | [{"b": 1}] | [{"a": 1}, {"c": 1}]
{"contains": {"const": 1}, "minContains": 0} | [[], [0]] | []
{"const": {"a": [1, {"b": null}]}}
  | [{"a": [1.0, {"b": null}]}]
  | [{"a": [1, {"b": 0}]}, {"a": [1]}, {"a": [1, {}]}, {"a": [1, {"b": null}], "c": 1}, {}, 1, []]
{"enum": [[], {}, [[1]]]} | [[], {}, [[1]]] | [[1], {"a": 1}, [[]], null, [[1, 2]]]
{"format": "date"}
  | ["2024-02-29", "2000-02-29", 1]
  | ["2023-02-29", "1900-02-29", "2024-04-31", "24-1-1"]
{"format": "date-time"}
  | ["2024-02-28T23:59:60Z", "2024-01-31t00:00:00.123+05:30"]
  | ["2024-01-31", "2024-01-31T24:00:00Z", "2024-01-31T00:00:00", "2024-01-32T00:00:00Z"]
{"format": "time"} | ["08:30:06Z"] | ["08:30:06", "8:30:06Z"]
{"format": "duration"}
  | ["P4DT12H30M5S", "P3W", "PT36H", "P1Y"]
  | ["P", "PT", "P1D2H", "4DT", "P1Y2D"]
{"format": "email"}
  | ["a.b+c@example.com", "\"a b\"@example.com", "a@[127.0.0.1]"]
  | ["a", "a@", ".a@b.c", "a..b@c.d", "a b@c.d"]
{"format": "hostname"} | ["example.com", "a"] | ["-a.com", "a_b", "a..b", ""]
{"format": "ipv4"} | ["192.168.0.1"] | ["256.0.0.1", "01.2.3.4", "1.2.3"]
{"format": "ipv6"}
  | ["::", "::1", "1::", "1:2:3:4:5:6:7:8", "fe80::1:2", "::ffff:1.2.3.4", "1:2:3:4:5:6:7::"]
  | ["1", ":", ":::", "1::2::3", "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9",
  "1:2:3:4:5:6:7::8", "12345::", "::1.2.3"]
{"format": "uuid"}
  | ["019a0000-0000-7000-8000-00000000000F"]
  | ["019a00000000700080000000000000ff", "x"]
{"format": "uri"}
  | ["https://a.b/c?d=%20#e", "urn:x:y"]
  | ["/a", "a b:c", "https://a.b/%2", "a:b#c#d"]
{"format": "uri-reference"} | ["/a?b", "", "#x"] | ["a b", "\\a"]
{"format": "json-pointer"} | ["", "/a~1b/0"] | ["a", "/~2"]
{"format": "relative-json-pointer"} | ["0#", "1/a", "2"] | ["/a", "01"]
{"format": "int32"} | [2147483647, "x"] | [2147483648, -2147483649]
{"format": "int64"} | [9223372036854775807] | [9223372036854775808]
{"anyOf": [{"format": "date"}, {"prefixItems": [{"const": 1}]}]} | ["2024-01-01", [1], []] | []
{"not": {"format": "date"}} | ["x"] | ["2024-01-01", 1]
"##;

fn placed(schema: Value, check: Check) -> EventType {
    EventType::new("order.placed").unwrap().schema(TypeSchema::new(schema).unwrap(), check)
}

#[tokio::test(flavor = "multi_thread")]
async fn each_keyword_allows_and_refuses_as_the_standard_says() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let record = "select postrider.record('order.placed', 's', $1)::text";
    // A line that is indented goes on.
    for case in CASES.replace("\n  ", " ").trim().lines() {
        let parts: Vec<Value> =
            case.split(" | ").map(|part| serde_json::from_str(part).unwrap()).collect();
        let [schema, allowed, refused] = parts.try_into().unwrap();
        admin.declare_types(&[placed(schema.clone(), Check::Enforce)]).await.unwrap();
        for data in allowed.as_array().unwrap() {
            let result = fixture.client.query_one(record, &[data]).await;
            result.unwrap_or_else(|error| panic!("{schema} refuses {data}: {error:?}"));
        }
        for data in refused.as_array().unwrap() {
            let error = fixture.client.query_one(record, &[data]).await;
            let error = error.expect_err(&format!("{schema} allows {data}"));
            let report = error.as_db_error().unwrap();
            assert_eq!(report.code().code(), "PR002", "{schema} and {data}: {report}");
            assert!(report.message().starts_with("data: "), "{schema} and {data}: {report}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_schema_violation_is_rejected_with_its_path_or_warned_about_or_ignored() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let schema =
        json!({"properties": {"lines": {"items": {"properties": {"price": {"type": "number"}}}}}});
    let declare =
        async |check| admin.declare_types(&[placed(schema.clone(), check)]).await.unwrap();
    let record = r#"select postrider.record('order.placed', 's', '{"lines": [{"price": "1"}]}')"#;
    declare(Check::Enforce).await;
    let error = fixture.client.batch_execute(record).await.expect_err("it is enforced");
    let report = error.as_db_error().unwrap();
    assert_eq!(report.message(), "data: /lines/*/price must be number");
    assert!(report.hint().unwrap().contains("postrider types show order.placed"));
    // A declaration that says nothing of a schema leaves it as it is.
    admin.declare_types(&[EventType::new("order.placed").unwrap().version(2)]).await.unwrap();
    fixture.client.batch_execute(record).await.expect_err("it is still enforced");
    let version_3 = |check| placed(schema.clone(), check).version(3);
    admin.declare_types(&[version_3(Check::Warn)]).await.unwrap();
    fixture.sql(record).await;
    admin.declare_types(&[version_3(Check::Off)]).await.unwrap();
    fixture.sql(record).await;
    assert_eq!(fixture.count("select count(*) from postrider.owed").await, 2);
}
