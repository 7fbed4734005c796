//! Writes the types and bounds of rustdoc's JSON much as Rust does.
//!
//! The releases' lists of items hold this text, so it must not change when rustdoc's format does.

use serde_json::Value;

/// Iterates over an array, or over nothing if the value is missing.
pub(crate) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// Splits one of rustdoc's enums into its variant and its details.
pub(crate) fn variant(value: &Value) -> (&str, &Value) {
    match value.as_object().and_then(|fields| fields.iter().next()) {
        Some((kind, details)) => (kind, details),
        None => (value.as_str().unwrap_or("none"), &Value::Null),
    }
}

/// The JSON of one crate, in which the ids of its types are looked up.
#[derive(Clone, Copy)]
pub(crate) struct Notation<'a>(pub(crate) &'a Value);

impl Notation<'_> {
    /// Names an item without its modules, between which it may move. Only another project's item
    /// keeps its crate.
    pub(crate) fn name(self, id: &Value) -> String {
        let path = list(&self.0["paths"][id.to_string()]["path"]).flat_map(Value::as_str);
        match path.collect::<Vec<_>>()[..] {
            ["std" | "core" | "alloc", .., module, "Error"] => format!("{module}::Error"),
            ["std" | "core" | "alloc", .., name] => name.to_owned(),
            [from, .., name] if from.starts_with("postrider") => name.to_owned(),
            [from, .., name] => format!("{}::{name}", from.split('_').next().unwrap()),
            // The supertrait that seals a trait.
            [] => "a private item".to_owned(),
            _ => panic!("rustdoc names no module for the item {id}"),
        }
    }

    /// Writes a type or trait with its arguments.
    pub(crate) fn path(self, path: &Value) -> String {
        let arguments = match variant(&path["args"]) {
            ("parenthesized", call) => self.call(list(&call["inputs"]), &call["output"]),
            (_, angled) => {
                let constraint =
                    |one: &Value| format!("{} = {}", name(one), self.of(&one["binding"]));
                let arguments = list(&angled["args"]).map(|one| self.of(one));
                let all =
                    joined(arguments.chain(list(&angled["constraints"]).map(constraint)), ", ");
                if all.is_empty() { all } else { format!("<{all}>") }
            }
        };
        self.name(&path["id"]) + &arguments
    }

    /// Writes the parameter types and the result of a function.
    pub(crate) fn signature(self, signature: &Value) -> String {
        self.call(list(&signature["inputs"]).map(|input| &input[1]), &signature["output"])
    }

    fn call<'a>(self, inputs: impl Iterator<Item = &'a Value>, output: &Value) -> String {
        let inputs = joined(inputs.map(|input| self.of(input)), ", ");
        match output {
            Value::Null => format!("({inputs})"),
            _ => format!("({inputs}) -> {}", self.of(output)),
        }
    }

    /// Writes a type, a generic argument or a bound.
    pub(crate) fn of(self, value: &Value) -> String {
        let all = |parts, between| joined(list(parts).map(|part| self.of(part)), between);
        let (kind, details) = variant(value);
        let inner = || self.of(&details["type"]);
        let lifetime = details["lifetime"].as_str();
        match kind {
            "generic" | "primitive" | "lifetime" | "outlives" | "param" => {
                details.as_str().unwrap().to_owned()
            }
            "type" | "equality" => self.of(details),
            "resolved_path" => self.path(details),
            "tuple" => format!("({})", all(details, ", ")),
            "slice" => format!("[{}]", self.of(details)),
            "array" => format!("[{}; {}]", inner(), details["len"].as_str().unwrap()),
            "borrowed_ref" => {
                let lifetime = lifetime.map(|name| format!("{name} ")).unwrap_or_default();
                let mutable = if details["is_mutable"] == true { "mut " } else { "" };
                format!("&{lifetime}{mutable}{}", inner())
            }
            "impl_trait" | "constraint" => format!("impl {}", all(details, " + ")),
            "dyn_trait" => {
                let traits = list(&details["traits"]).map(|one| self.path(&one["trait"]));
                format!("dyn {}", joined(traits.chain(lifetime.map(str::to_owned)), " + "))
            }
            "function_pointer" => format!("fn{}", self.signature(&details["sig"])),
            "qualified_path" => format!("{}::{}", self.of(&details["self_type"]), name(details)),
            "trait_bound" if details["modifier"] == "maybe" => "?Sized".to_owned(),
            "trait_bound" => self.path(&details["trait"]),
            "use" => format!("use<{}>", all(details, ", ")),
            "const" => details["expr"].as_str().unwrap().to_owned(),
            _ => panic!("cannot write {value}: add its kind to `Notation::of`"),
        }
    }

    /// Lists the bounds of an item's type parameters, wherever they are written.
    pub(crate) fn bounds(self, generics: &Value) -> Vec<String> {
        let parameters = list(&generics["params"])
            .filter(|one| one["kind"]["type"]["is_synthetic"] == false)
            .map(|one| (name(one).to_owned(), &one["kind"]["type"]["bounds"]));
        let predicates = list(&generics["where_predicates"])
            .filter_map(|one| one.get("bound_predicate"))
            .map(|one| (self.of(&one["type"]), &one["bounds"]));
        let each = |(on, bounds)| list(bounds).map(move |one| format!("{on}: {}", self.of(one)));
        parameters.chain(predicates).flat_map(each).collect()
    }
}

/// Returns the name of an item or parameter.
pub(crate) fn name(item: &Value) -> &str {
    item["name"].as_str().unwrap()
}

fn joined(parts: impl Iterator<Item = String>, between: &str) -> String {
    parts.collect::<Vec<_>>().join(between)
}
