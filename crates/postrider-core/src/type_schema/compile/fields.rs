//! Keywords for object properties.
//!
//! A missing property violates only the keywords that require it.

use serde_json::{Map, Value};

use super::{Compiler, Location};
use crate::Invalid;
use crate::type_schema::path::{any, key_is, quoted};

impl Compiler<'_> {
    pub(super) fn fields(
        &mut self,
        keyword: &str,
        value: &Value,
        loc: &Location,
    ) -> Result<(), Invalid> {
        let at = &loc.at;
        if keyword == "required" {
            return self.required(value, None, loc);
        }

        let named = value.as_object();
        let named = named.ok_or_else(|| loc.error(format!("`{keyword}` must be an object")))?;
        for (name, schema) in named {
            match schema {
                _ if keyword == "properties" => self.add(schema, &loc.property(name))?,
                Value::Array(_) => self.required(schema, Some(name), &loc.child(keyword))?,
                schema if keyword != "dependentRequired" => {
                    let violation = self.violation(schema, &loc.inner(keyword))?;
                    let path = format!("exists({at}.{}) && ({violation})", quoted(name));
                    self.rule(loc, format!("match the dependent schema of {name}"), path);
                }
                _ => return Err(loc.error(format!("`{keyword}` must contain only arrays"))),
            }
        }
        Ok(())
    }

    /// Requires properties, either always or only if the property `trigger` is present.
    fn required(
        &mut self,
        names: &Value,
        trigger: Option<&str>,
        loc: &Location,
    ) -> Result<(), Invalid> {
        let names: Option<Vec<&str>> =
            names.as_array().and_then(|names| names.iter().map(Value::as_str).collect());
        let names = names.ok_or_else(|| loc.error("`required` must be an array of strings"))?;
        let at = &loc.at;

        for name in names {
            let absent = format!("((exists({at}.{})) is unknown)", quoted(name));
            let path = match trigger {
                Some(other) => format!("exists({at}.{}) && {absent}", quoted(other)),
                None => format!("{at}.type() == \"object\" && {absent}"),
            };
            let must =
                trigger.map_or(format!("have {name}"), |o| format!("have {name} if it has {o}"));
            self.rule(loc, must, path);
        }
        Ok(())
    }

    /// Compiles `propertyNames`, `patternProperties` and `additionalProperties`.
    pub(super) fn other_fields(
        &mut self,
        keyword: &str,
        value: &Value,
        all: &Map<String, Value>,
        loc: &Location,
    ) -> Result<(), Invalid> {
        let from = format!("{}.keyvalue()", loc.at);
        let key_matches = |pattern: &String| format!("@.key like_regex {}", quoted(pattern));
        let selector = |only: &str| {
            let selector = loc.selector.as_ref();
            selector.map(|t| format!("{t} ? (@.type() == \"object\").keyvalue() ? ({only}).value"))
        };
        let patterns = all.get("patternProperties").and_then(Value::as_object);

        match keyword {
            "propertyNames" => {
                let name = Location { at: "@.key".to_owned(), ..loc.inner(keyword) };
                let violation = self.violation(value, &name)?;
                self.rule(
                    loc,
                    "have names that match `propertyNames`",
                    format!("exists({from} ? ({violation}))"),
                );
                Ok(())
            }
            "patternProperties" => {
                let named =
                    patterns.ok_or_else(|| loc.error(format!("`{keyword}` must be an object")))?;
                named.iter().try_for_each(|(pattern, schema)| {
                    let only = key_matches(pattern);
                    let field = loc.filtered(keyword, "@.value", selector(&only));
                    self.each(schema, &field, &from, Some(&only))
                })
            }
            _ => {
                let named = all.get("properties").and_then(Value::as_object);
                let named = named.into_iter().flat_map(Map::keys).map(|name| key_is("@", name));
                let known = patterns.into_iter().flat_map(Map::keys).map(key_matches);
                let only = format!("!({})", any(&named.chain(known).collect::<Vec<_>>()));

                if *value == Value::Bool(false) {
                    let path = format!("exists({from} ? ({only}))");
                    self.rule(loc, "have no other properties", path);
                    return Ok(());
                }
                let field = loc.filtered(keyword, "@.value", selector(&only));
                self.each(value, &field, &from, Some(&only))
            }
        }
    }
}
