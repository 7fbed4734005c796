//! Writes the Rust that binds statements: a struct for each, with a field for each parameter.
//!
//! A part that declares parameters gets a struct too, which is a field of each statement that
//! includes the part. The types that the code names are in `src/sql.rs` of the library.

use std::collections::BTreeMap;

use crate::{Parameter, Statement};

/// Returns the structs of the store's statements, and `ALL`, the list of these statements.
#[must_use]
pub fn query_bindings(queries: &[Statement]) -> String {
    let mut code = part_structs(queries, "Param<'a>");

    code += &format!("pub(crate) static ALL: [Statement; {}] = [\n", queries.len());
    for (index, query) in queries.iter().enumerate() {
        let Statement { name, parameters, uses_clock, .. } = query;
        let names = list(parameters, |parameter| format!("{:?}", parameter.name));
        let types = list(parameters, |parameter| format!("Type::{}", parameter.driver_type));
        let template = template(query);
        let function = query.function.as_ref().map(|function| &function.name);

        code += &format!(
            "    Statement {{ index: {index}, name: {name:?}, template: {template}, \
             parameters: &[{names}], types: {{ const TYPES: &[Type] = &[{types}]; TYPES }}, \
             uses_clock: {uses_clock}, function: {function:?}, \
             partitioned_tables: OnceLock::new() }},\n"
        );
    }
    code += "];\n";

    for (index, query) in queries.iter().enumerate() {
        code += &binding(query, "Param<'a>", "Query", &format!("&ALL[{index}]"));

        let has_fields = !(query.own.is_empty() && query.of_parts.is_empty());
        let lifetime = if has_fields { "<'_>" } else { "" };
        code += &format!(
            "impl Named for {}{lifetime} {{ const INDEX: usize = {index}; }}\n",
            type_name(&query.name)
        );
    }
    code
}

/// Returns the structs of the statements whose parameters are all text, and `ALL`, their texts.
#[must_use]
pub fn call_bindings(calls: &[Statement]) -> String {
    let mut code = part_structs(calls, "Option<&'a str>");

    let templates: Vec<String> = calls.iter().map(template).collect();
    code += &format!("static ALL: [&str; {}] = [{}];\n", calls.len(), templates.join(", "));

    for (index, call) in calls.iter().enumerate() {
        code += &binding(call, "Option<&'a str>", "Call", &index.to_string());
    }
    code
}

fn template(statement: &Statement) -> String {
    format!("include_str!({:?})", statement.path)
}

fn part_structs(statements: &[Statement], value_type: &str) -> String {
    let parts: BTreeMap<_, _> = statements.iter().flat_map(|one| &one.of_parts).collect();

    let mut code = String::new();
    for (part, parameters) in parts {
        let fields = list(parameters, |one| format!("pub(crate) r#{}: {value_type}", one.name));
        code += &format!(
            "#[derive(Clone, Copy)]\npub(crate) struct {}<'a> {{ {fields} }}\n",
            type_name(part)
        );
    }
    code
}

/// Returns the struct of a statement, and its conversion to `target`, which lists the values in the
/// order of their numbers. `handle` is the expression by which `target` knows the statement.
fn binding(statement: &Statement, value_type: &str, target: &str, handle: &str) -> String {
    let mut fields = Vec::new();
    let mut values = Vec::new();
    for (part, parameters) in &statement.of_parts {
        fields.push(format!("pub(crate) {part}: {}<'a>", type_name(part)));
        values.extend(parameters.iter().map(|one| format!("bound.{part}.r#{}", one.name)));
    }
    for Parameter { name, .. } in &statement.own {
        fields.push(format!("pub(crate) r#{name}: {value_type}"));
        values.push(format!("bound.r#{name}"));
    }

    let name = type_name(&statement.name);
    let (definition, bound) = match fields.join(", ") {
        fields if fields.is_empty() => (format!("{name};"), format!("_: {name}")),
        fields => (format!("{name}<'a> {{ {fields} }}"), format!("bound: {name}<'a>")),
    };
    let source = bound.split_once(": ").map_or("", |(_, source)| source);

    format!(
        "/// `sql/{path}`\npub(crate) struct {definition}\n\
         impl<'a> From<{source}> for {target}<'a> {{\n    \
             fn from({bound}) -> Self {{ Self::new({handle}, &[{values}]) }}\n\
         }}\n",
        path = statement.path,
        values = values.join(", "),
    )
}

/// Turns `claim_jobs` into `ClaimJobs`.
fn type_name(name: &str) -> String {
    let capitalized = |word: &str| {
        let (first, rest) = word.split_at(word.len().min(1));
        first.to_ascii_uppercase() + rest
    };
    name.split('_').map(capitalized).collect()
}

fn list(parameters: &[Parameter], item: impl Fn(&Parameter) -> String) -> String {
    parameters.iter().map(item).collect::<Vec<_>>().join(", ")
}
