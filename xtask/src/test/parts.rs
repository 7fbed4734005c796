//! The parts in which the full and the long tier can run.
//!
//! A test belongs to the first part that claims it, and the last part claims all. So the parts
//! together run every test once.

use anyhow::Context as _;

/// A part of the tests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Torture,
    Brokers,
    Clients,
    Panel,
    Program,
    Engine,
}

/// The parts with their names, and the tests that each claims, as a filter of cargo-nextest.
const PARTS: [(Part, &str, &str); 6] = [
    (
        Part::Torture,
        "torture",
        "package(postrider-torture) | test(/^((torture|torture_long|citus)::|fleet::torture)/)",
    ),
    (
        Part::Brokers,
        "brokers",
        "package(postrider-sinks) | test(/^manual::(guides|spring_kafka|old_outboxes)::/)",
    ),
    (
        Part::Clients,
        "clients",
        "test(/^manual::(clients|conformance|java_library|languages|readme|tutorial)::/) \
         | test(/^consumers::/)",
    ),
    (
        Part::Panel,
        "panel",
        "package(postrider-panel) | binary(=program) \
         & test(/^(attention|fleet_web|keys|oidc|panel[a-z_]*|portal[a-z_]*|trail)::/)",
    ),
    (
        Part::Program,
        "program",
        "package(/^postrider-(checker|cli|demo|embedded|http|mcp|server)$/) | package(=xtask)",
    ),
    (Part::Engine, "engine", "all()"),
];

impl Part {
    /// Finds a part by its name.
    pub(super) fn named(name: &str) -> anyhow::Result<Self> {
        let found = PARTS.iter().find(|(_, known, _)| *known == name);
        found.map(|(part, _, _)| *part).with_context(|| {
            let known = PARTS.map(|(_, known, _)| format!("--part={known}"));
            format!("no part is named {name:?}; use {}", known.join(", "))
        })
    }
}

/// Returns the filter for the tests of the `chosen` parts, or of all if none is chosen.
pub(super) fn filter(chosen: &[Part]) -> String {
    let mut filter = "none()".to_owned();
    for (part, _, claimed) in PARTS.iter().rev() {
        let operator = if includes(chosen, *part) { '|' } else { '-' };
        filter = format!("({filter}) {operator} ({claimed})");
    }
    filter
}

/// Returns whether the `chosen` parts need the shared brokers. The sinks have torture tests too.
pub(super) fn need_brokers(chosen: &[Part]) -> bool {
    includes(chosen, Part::Brokers) || includes(chosen, Part::Torture)
}

/// Returns whether the `chosen` parts have the doc tests, which no filter can divide.
pub(super) fn have_doc_tests(chosen: &[Part]) -> bool {
    includes(chosen, Part::Engine)
}

fn includes(chosen: &[Part], part: Part) -> bool {
    chosen.is_empty() || chosen.contains(&part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_has_what_it_claims_and_no_earlier_part_does() {
        let [torture, brokers, clients, ..] = PARTS.map(|(_, _, claimed)| claimed);
        let end = format!(" - ({clients})) | ({brokers})) - ({torture})");
        assert!(filter(&[Part::Brokers]).ends_with(&end));
    }

    #[test]
    fn an_unknown_name_is_answered_with_the_known_ones() {
        let error = Part::named("sinks").unwrap_err().to_string();
        assert!(error.starts_with("no part is named \"sinks\"; use --part=torture, "), "{error}");
    }
}
