//! A program's public interface, in a form that can be compared across versions.
//!
//! Everything a release provided must still be provided, and existing items must not gain
//! requirements. New items are unconstrained. The comparison names each violation.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize as _;
use serde_json::Value;

/// The facts about each item, such as a flag or a field.
type Facts = BTreeMap<String, BTreeSet<String>>;

/// The guarantees that users may rely on, and the requirements that they must meet.
#[derive(Debug, Default, Clone)]
pub(crate) struct Contract {
    provides: Facts,
    requires: Facts,
}

impl Contract {
    /// Reads `{"provides": [[ITEM, FACT], …], "requires": […]}`.
    pub(crate) fn from_json(document: &Value) -> Self {
        let facts = |name: &str| {
            let mut facts = Facts::new();
            for (item, fact) in Vec::<(String, String)>::deserialize(&document[name]).unwrap() {
                facts.entry(item).or_default().insert(fact);
            }
            facts
        };
        Self { provides: facts("provides"), requires: facts("requires") }
    }

    /// Adds a guarantee.
    pub(crate) fn provides(&mut self, item: impl Into<String>, fact: impl Into<String>) {
        self.provides.entry(item.into()).or_default().insert(fact.into());
    }

    /// Adds a requirement: something users must supply or be prepared for.
    pub(crate) fn requires(&mut self, item: impl Into<String>, fact: impl Into<String>) {
        self.requires.entry(item.into()).or_default().insert(fact.into());
    }

    /// Returns the items that are missing from `now`.
    pub(crate) fn gone_from(&self, now: &Self) -> Vec<String> {
        self.provides.keys().filter(|item| !now.provides.contains_key(*item)).cloned().collect()
    }

    /// Copies the guarantees for `item` from `other`.
    pub(crate) fn adopt(&mut self, other: &Self, item: &str) {
        self.provides.insert(item.to_owned(), other.provides[item].clone());
    }

    /// Lists the breaking changes in `now`, each with the item's name.
    pub(crate) fn broken_by(&self, now: &Self) -> Vec<String> {
        let mut broken = Vec::new();
        for (item, facts) in &self.provides {
            match now.provides.get(item) {
                None => broken.push(format!("{item}: is gone")),
                Some(now) => broken
                    .extend(facts.difference(now).map(|fact| format!("{item}: no longer {fact}"))),
            }
        }
        let nothing = BTreeSet::new();
        for (item, facts) in
            now.requires.iter().filter(|(item, _)| self.provides.contains_key(*item))
        {
            let before = self.requires.get(item).unwrap_or(&nothing);
            broken.extend(facts.difference(before).map(|fact| format!("{item}: now {fact}")));
        }
        broken
    }

    /// Asserts that `now` has no breaking changes. `known` is an item that the release certainly
    /// has, so that a parsing failure cannot pass as an empty contract.
    #[track_caller]
    pub(crate) fn assert_kept_by(&self, now: &Self, known: &str) {
        assert!(self.provides.contains_key(known), "{known} is not in the list: {self:#?}");
        let broken = self.broken_by(now);
        assert!(broken.is_empty(), "users of the release rely on this:\n{}", broken.join("\n"));
    }
}

#[test]
fn removals_and_new_requirements_are_reported_and_additions_pass() {
    let contract = |provides: &[(&str, &str)], requires: &[(&str, &str)]| {
        let mut contract = Contract::default();
        provides.iter().for_each(|(item, fact)| contract.provides(*item, *fact));
        requires.iter().for_each(|(item, fact)| contract.requires(*item, *fact));
        contract
    };
    let then = contract(&[("a", "exists"), ("a", "has -x"), ("b", "exists")], &[("a", "needs y")]);
    let more = contract(
        &[("a", "exists"), ("a", "has -x"), ("a", "has -z"), ("b", "exists"), ("c", "exists")],
        &[("c", "needs x")],
    );
    assert_eq!(then.broken_by(&more), Vec::<String>::new());
    let other = contract(&[("a", "exists")], &[("a", "needs y"), ("a", "needs z")]);
    assert_eq!(then.broken_by(&other), ["a: no longer has -x", "b: is gone", "a: now needs z"]);
}
