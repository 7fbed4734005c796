//! Keywords for array items, lengths and counts.
//!
//! Counts that a JSON path cannot express are measured separately in SQL, or rejected.

use serde_json::{Map, Value};

use super::{Compiler, Location, parse_count};
use crate::Invalid;
use crate::type_schema::path::{at_least, satisfied};
use crate::type_schema::{Measured, Rule};

/// The limit for lengths that are checked by regular expression, which is slow for long strings. It
/// applies only within alternatives such as `anyOf`.
const REGEX_LENGTH_MAX: u32 = 255;

impl Compiler<'_> {
    pub(super) fn items(
        &mut self,
        keyword: &str,
        value: &Value,
        all: &Map<String, Value>,
        loc: &Location,
    ) -> Result<(), Invalid> {
        let at = &loc.at;
        match (keyword, value) {
            ("prefixItems", Value::Array(schemas)) => {
                let mut schemas = schemas.iter().enumerate();
                schemas.try_for_each(|(number, schema)| self.add(schema, &loc.item(number)))
            }
            ("prefixItems", _) => Err(loc.error("`prefixItems` must be an array")),
            ("items", Value::Array(_)) => {
                Err(loc.error("`items` as an array is now called `prefixItems`"))
            }
            ("items", _) => {
                let first = all.get("prefixItems").and_then(Value::as_array).map_or(0, Vec::len);
                let (range, longer) = match first {
                    0 => ("[*]".to_owned(), String::new()),
                    _ => (format!("[{first} to last]"), format!(" && @.size() > {first}")),
                };
                let selector = loc.selector.as_ref();
                let selector = selector
                    .map(|selector| format!("{selector} ? (@.type() == \"array\"{longer}){range}"));
                let item = loc.filtered(keyword, "@", selector);
                self.each(value, &item, &format!("{at}{range}"), None)
            }
            _ => self.contains(value, all, loc),
        }
    }

    fn contains(
        &mut self,
        schema: &Value,
        all: &Map<String, Value>,
        loc: &Location,
    ) -> Result<(), Invalid> {
        if all.get("minContains").and_then(Value::as_u64) == Some(0) {
            return Ok(());
        }

        let at = &loc.at;
        let item = Location { at: "@".to_owned(), ..loc.inner("contains") };
        let violation = self.violation(schema, &item)?;
        let found = format!("exists({at}[*] ? ({}))", satisfied("@", &violation));
        let path = format!("{at}.type() == \"array\" && !{found}");
        self.rule(loc, "contain an item that matches `contains`", path);
        Ok(())
    }

    /// Adds rules for every value that the path `from` yields and the condition `only` accepts. The
    /// rules stay separate, so that an error can name the violated one.
    pub(super) fn each(
        &mut self,
        schema: &Value,
        value: &Location,
        from: &str,
        only: Option<&str>,
    ) -> Result<(), Invalid> {
        for rule in self.subcompiler().compile(schema, value)? {
            let path = match (rule.length, only) {
                (Some(_), _) => rule.path,
                (None, None) => format!("exists({from} ? ({}))", rule.path),
                (None, Some(only)) => format!("exists({from} ? ({only} && ({})))", rule.path),
            };
            self.push(Rule { path, ..rule });
        }
        Ok(())
    }

    /// Adds a rule that is counted in SQL: the number of properties or of duplicate items.
    pub(super) fn measure(
        &mut self,
        keyword: &str,
        value: &Value,
        loc: &Location,
    ) -> Result<(), Invalid> {
        let (length, of, must) = match (keyword, value) {
            ("uniqueItems", Value::Bool(false)) => return Ok(()),
            ("uniqueItems", Value::Bool(true)) => {
                ((0, 0), Measured::Array, "have no duplicate items".to_owned())
            }
            ("uniqueItems", _) => {
                return Err(loc.error("`uniqueItems` must be true or false"));
            }
            ("minProperties", _) => {
                let count = parse_count(keyword, value, loc)?;
                (
                    (count, u32::MAX / 4),
                    Measured::Object,
                    format!("have at least {count} properties"),
                )
            }
            _ => {
                let count = parse_count(keyword, value, loc)?;
                ((0, count), Measured::Object, format!("have at most {count} properties"))
            }
        };

        let Some(selector) = &loc.selector else {
            return Err(loc.error(format!(
                "`{keyword}` is not checked within alternatives such as `anyOf` or `not`"
            )));
        };
        let at = loc.pointer.clone();
        let path = selector.clone();
        self.push(Rule { at, must, path, length: Some(length), of });
        Ok(())
    }

    /// Accepts only a `minContains` of 0 or 1, which `contains` already handles.
    pub(super) fn count_contained(
        &mut self,
        keyword: &str,
        value: &Value,
        loc: &Location,
    ) -> Result<(), Invalid> {
        match (keyword, value.as_u64()) {
            ("minContains", Some(0 | 1)) => Ok(()),
            _ => Err(loc.error(format!(
                "`{keyword}` is not checked by Postrider, except a `minContains` of 0 or 1"
            ))),
        }
    }

    pub(super) fn size(
        &mut self,
        keyword: &str,
        value: &Value,
        loc: &Location,
    ) -> Result<(), Invalid> {
        let count = parse_count(keyword, value, loc)?;
        let at = &loc.at;
        let (length, must) = match keyword {
            "minItems" => {
                let path = format!("{at}.size() < {count}");
                self.rule(loc, format!("have at least {count} items"), path);
                return Ok(());
            }
            "maxItems" => {
                let path = format!("{at}.size() > {count}");
                self.rule(loc, format!("have at most {count} items"), path);
                return Ok(());
            }
            "minLength" => ((count, u32::MAX / 4), format!("be at least {count} characters long")),
            _ => ((0, count), format!("be at most {count} characters long")),
        };

        if let Some(selector) = &loc.selector {
            let pointer = loc.pointer.clone();
            let path = selector.clone();
            let length = Some(length);
            self.push(Rule { at: pointer, must, path, length, of: Measured::Text });
            return Ok(());
        }

        if count >= REGEX_LENGTH_MAX {
            let problem =
                format!("`{keyword}` within alternatives must be below {REGEX_LENGTH_MAX}");
            return Err(loc.error(problem));
        }
        let path = match keyword {
            "minLength" => format!("!({})", at_least(at, count)),
            _ => at_least(at, count + 1),
        };
        self.rule(loc, must, path);
        Ok(())
    }
}
