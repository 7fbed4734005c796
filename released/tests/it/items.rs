//! Lists the public items of the libraries from rustdoc's JSON, with the facts that users rely on.
//!
//! A fact that starts with `needs` is a demand on users, so it may go but not appear.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::notation::{Notation, list, name, variant};

/// Traits that users cannot name, or that change with the features that other crates turn on.
const UNPROMISED: [&str; 7] = [
    "Drop",
    "Freeze",
    "RefUnwindSafe",
    "StructuralPartialEq",
    "UnsafeUnpin",
    "UnwindSafe",
    "utoipa::ComposeSchema",
];

/// Every item, under each path by which users reach it.
#[derive(Default)]
pub(crate) struct Items {
    pub(crate) facts: BTreeMap<String, BTreeSet<String>>,
    /// The paths that lead to a member of an item which is also listed under an earlier path.
    pub(crate) repeated: BTreeSet<String>,
    /// The `async fn`s without type parameters, with their numbers of parameters.
    pub(crate) futures: BTreeMap<String, usize>,
    /// Where the items that were visited are defined.
    visited: BTreeSet<String>,
}

/// The JSON of the crate whose item is being read, and that of all crates.
#[derive(Clone, Copy)]
struct Library<'a> {
    json: &'a Value,
    all: &'a [(&'a str, Value)],
}

impl<'a> Library<'a> {
    fn item(self, id: &Value) -> Option<&'a Value> {
        self.json["index"].get(id.to_string())
    }

    /// Looks up the items in an array of ids, which has nulls for private fields.
    fn items(self, ids: &'a Value) -> impl Iterator<Item = &'a Value> {
        list(ids).filter_map(move |id| self.item(id))
    }

    /// Finds a re-exported item, unless it belongs to a crate that is not listed.
    fn find(self, id: &Value) -> Option<(Self, &'a Value)> {
        let wanted = &self.json["paths"][id.to_string()];
        let (_, json) = self.all.iter().find(|(name, _)| wanted["path"][0] == *name)?;
        let is_it = |one: &Value| one["path"] == wanted["path"] && one["kind"] == wanted["kind"];
        let (id, _) = json["paths"].as_object()?.iter().find(|(_, one)| is_it(one))?;
        Some((Self { json, ..self }, json["index"].get(id)?))
    }
}

impl Items {
    /// Reads the JSON of the named crates.
    pub(crate) fn of(all: &[(&str, Value)]) -> Self {
        let mut items = Self::default();
        for (name, json) in all {
            let library = Library { json, all };
            items.add(library, library.item(&json["root"]).unwrap(), name, false);
        }
        items
    }

    /// Adds an item and everything in it.
    fn add(&mut self, library: Library<'_>, item: &Value, path: &str, mut is_repeated: bool) {
        let (kind, inner) = variant(&item["inner"]);
        if is_repeated {
            self.repeated.insert(path.to_owned());
        }
        let crate_name = name(library.item(&library.json["root"]).unwrap());
        is_repeated |= !self.visited.insert(format!("{crate_name} {}", item["id"]));
        self.note(path, facts(library, item));
        for member in members(library, inner) {
            self.add_member(library, member, path, is_repeated);
        }
        for (name, number) in discriminants(library, inner) {
            self.note(&format!("{path}::{name}"), [format!("casts to {number}")]);
        }
        let blocks = library.items(&inner["impls"]).chain(library.items(&inner["implementations"]));
        for block in blocks.map(|block| &block["inner"]["impl"]) {
            if !block["trait"].is_null() {
                self.note(path, implementation(library, block, item));
                continue;
            }
            for member in library.items(&block["items"]) {
                self.add_member(library, member, path, is_repeated);
                let bounds = Notation(library.json).bounds(&block["generics"]);
                let needs = bounds.iter().map(|bound| format!("needs {bound}"));
                self.note(&format!("{path}::{}", name(member)), needs);
            }
        }
        if kind == "trait" || list(&inner["generics"]["params"]).any(is_type_parameter) {
            self.futures.retain(|function, _| !function.starts_with(&format!("{path}::")));
        } else if inner["header"]["is_async"] == true {
            self.futures.insert(path.to_owned(), list(&inner["sig"]["inputs"]).count());
        }
    }

    /// Adds a member of the item at `path`. A re-export is followed to its definition.
    fn add_member(&mut self, library: Library<'_>, member: &Value, path: &str, is_repeated: bool) {
        let Some(export) = member["inner"].get("use") else {
            return self.add(library, member, &format!("{path}::{}", name(member)), is_repeated);
        };
        assert_eq!(export["is_glob"], false, "{path} must re-export items by name");
        let path = format!("{path}::{}", name(export));
        let id = &export["id"];
        match library.item(id).map(|item| (library, item)).or_else(|| library.find(id)) {
            Some((owner, item)) => self.add(owner, item, &path, is_repeated),
            None => self.note(&path, [format!("is {}", Notation(library.json).name(id))]),
        }
    }

    fn note(&mut self, path: &str, facts: impl IntoIterator<Item = String>) {
        self.facts.entry(path.to_owned()).or_default().extend(facts);
    }
}

fn is_type_parameter(parameter: &Value) -> bool {
    parameter["kind"]["type"].is_object()
}

/// Lists what the variants of an enum give with `as`: nothing, if one of them has fields.
fn discriminants<'a>(library: Library<'a>, inner: &'a Value) -> Vec<(&'a str, i128)> {
    let mut number = -1;
    let numbered = library.items(&inner["variants"]).map(|one| {
        let details = &one["inner"]["variant"];
        let given = details["discriminant"]["value"].as_str();
        number = given.map_or(number + 1, |given| given.parse().unwrap());
        (details["kind"] == "plain").then_some((name(one), number))
    });
    numbered.collect::<Option<_>>().unwrap_or_default()
}

/// Lists the items of a module or trait, the variants of an enum, or the public fields.
fn members<'a>(library: Library<'a>, inner: &'a Value) -> impl Iterator<Item = &'a Value> {
    let (shape, fields) = variant(&inner["kind"]);
    let fields = if shape == "tuple" { fields } else { &fields["fields"] };
    [&inner["items"], &inner["variants"], fields]
        .into_iter()
        .flat_map(move |ids| library.items(ids))
}

/// Describes an item, apart from its implementations.
fn facts(library: Library<'_>, item: &Value) -> Vec<String> {
    let notation = Notation(library.json);
    let (kind, inner) = variant(&item["inner"]);
    let mut facts = vec![match kind {
        "function" if inner["header"]["is_async"] == true => {
            format!("async fn{}", notation.signature(&inner["sig"]))
        }
        "function" => format!("fn{}", notation.signature(&inner["sig"])),
        "struct_field" => format!("field {}", notation.of(inner)),
        // An array of all variants may grow.
        "constant" | "assoc_const" => match inner["type"].get("array") {
            Some(array) => format!("const [{}; _]", notation.of(&array["type"])),
            None => format!("const {}", notation.of(&inner["type"])),
        },
        "type_alias" | "static" => format!("{kind} {}", notation.of(&inner["type"])),
        _ => kind.to_owned(),
    }];
    let mut note = |holds: bool, fact: &str| facts.extend(holds.then(|| fact.to_owned()));
    note(inner["header"]["is_const"] == true, "const");
    note(inner["header"]["is_unsafe"] == true || inner["is_unsafe"] == true, "needs unsafe");
    note(inner["is_dyn_compatible"] == true, "dyn");
    // Where users can name all members, they have to.
    let (shape, fields) = variant(&inner["kind"]);
    let is_open = list(&item["attrs"]).any(|attribute| attribute == "non_exhaustive")
        || inner["has_stripped_variants"] == true
        || fields["has_stripped_fields"] == true
        || list(fields).any(Value::is_null);
    let is_closed = !is_open && ["enum", "struct", "variant"].contains(&kind);
    note(is_closed, format!("exhaustive {shape}").trim_end_matches(" none"));
    for member in members(library, inner) {
        let (_, of) = variant(&member["inner"]);
        let has_default = of["has_body"] == true
            || !of["value"].is_null()
            || member["inner"]["assoc_type"]["type"].is_object();
        if is_closed || (kind == "trait" && !has_default) {
            facts.push(format!("needs {}", name(member)));
        }
    }
    let parameters = list(&inner["generics"]["params"]).filter(|one| {
        let of = &one["kind"]["type"];
        of["is_synthetic"] != true
            && of["default"].is_null()
            && (kind != "function" || is_type_parameter(one))
    });
    facts.extend(parameters.map(|one| format!("needs <{}>", name(one))));
    let own = list(&inner["bounds"]).map(|bound| format!("Self: {}", notation.of(bound)));
    for bound in own.chain(notation.bounds(&inner["generics"])) {
        // Users rely on supertraits as well as implement them, and `?Sized` is a permission.
        let is_given = bound.starts_with("Self: ") && kind != "function";
        facts.extend((!bound.ends_with("?Sized")).then(|| format!("needs {bound}")));
        facts.extend((is_given || bound.ends_with("?Sized")).then_some(bound));
    }
    facts
}

/// Describes an implementation that rustdoc lists with `item`, a type or a trait.
fn implementation(library: Library<'_>, block: &Value, item: &Value) -> Option<String> {
    let notation = Notation(library.json);
    if !block["blanket_impl"].is_null() || block["is_negative"] == true {
        return None;
    }
    let mut fact = notation.path(&block["trait"]);
    if UNPROMISED.contains(&fact.as_str()) {
        return None;
    }
    let on = notation.of(&block["for"]);
    if on != name(item) {
        fact += &format!(" for {on}");
    }
    let types = library.items(&block["items"]).filter_map(|one| {
        let of = one["inner"].get("assoc_type")?;
        Some(format!("{} = {}", name(one), notation.of(&of["type"])))
    });
    let conditions: Vec<_> = notation.bounds(&block["generics"]).into_iter().chain(types).collect();
    if !conditions.is_empty() {
        fact += &format!(" where {}", conditions.join(", "));
    }
    Some(format!("impl {fact}"))
}
