//! The flags of `cargo xtask test` itself, which precede the arguments for cargo.

use super::parts::{self, Part};
use anyhow::ensure;

const FULL: &str = "--full";
const LONG: &str = "--long";
const PART: &str = "--part";
const WITHOUT_BASIC: &str = "--without-basic";
const WITHOUT_FULL: &str = "--without-full";
pub(super) const ANYWAY: &str = "--anyway";

/// Which tests run. Each tier includes the one before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tier {
    /// Tests that need only Rust and PostgreSQL: by default, the listed ones.
    Basic,
    /// All tests but those that are marked for the long tier.
    Full,
    /// All tests. Those that have two sizes run at the larger one.
    Long,
}

/// The parsed flags.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Flags {
    pub(super) tier: Tier,
    /// The parts to run; empty means all.
    pub(super) parts: Vec<Part>,
    /// Leaves out the tests of the basic tier, for a caller that runs them separately.
    pub(super) is_without_basic: bool,
    /// Leaves out the tests that the full tier runs at the same size.
    pub(super) is_without_full: bool,
    /// Continues when a tool cannot be installed. Tests that need the tool fail.
    pub(super) is_anyway: bool,
}

impl Flags {
    /// Returns the flags at the start of `arguments`, and the remaining arguments.
    pub(super) fn parse(arguments: &[String]) -> anyhow::Result<(Self, &[String])> {
        let is_flag = |argument: &&String| {
            let name = argument.split('=').next();
            name == Some(PART)
                || [FULL, LONG, WITHOUT_BASIC, WITHOUT_FULL, ANYWAY].contains(&argument.as_str())
        };
        let (given, rest) = arguments.split_at(arguments.iter().take_while(is_flag).count());
        if let Some(late) = rest.iter().find(is_flag) {
            anyhow::bail!("put {late} right after `test`");
        }

        let has = |flag| given.iter().any(|argument| argument == flag);
        let tier = if has(LONG) {
            Tier::Long
        } else if has(FULL) {
            Tier::Full
        } else {
            Tier::Basic
        };

        let names = given.iter().filter_map(|argument| argument.strip_prefix(PART));
        let parts = names.map(|name| Part::named(name.trim_start_matches('=')));
        let flags = Self {
            tier,
            parts: parts.collect::<anyhow::Result<_>>()?,
            is_without_basic: has(WITHOUT_BASIC),
            is_without_full: has(WITHOUT_FULL),
            is_anyway: has(ANYWAY),
        };

        if tier == Tier::Basic {
            let advice = format!("add {FULL} or {LONG}");
            ensure!(!flags.is_without_basic, "{WITHOUT_BASIC} leaves no test to run; {advice}");
            ensure!(flags.parts.is_empty(), "the basic tests have no parts; {advice}");
        }
        ensure!(
            tier == Tier::Long || !flags.is_without_full,
            "{WITHOUT_FULL} leaves no test to run; add {LONG}"
        );
        Ok((flags, rest))
    }

    /// Returns whether the run includes the doc tests.
    pub(super) fn has_doc_tests(&self) -> bool {
        !self.is_without_full && parts::have_doc_tests(&self.parts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &str) -> anyhow::Result<(Tier, usize)> {
        let arguments: Vec<String> = arguments.split_whitespace().map(str::to_owned).collect();
        Flags::parse(&arguments).map(|(flags, rest)| (flags.tier, rest.len()))
    }

    #[test]
    fn the_highest_named_tier_runs() {
        assert_eq!(parsed("-- retry").unwrap(), (Tier::Basic, 2));
        assert_eq!(parsed("--full --without-basic").unwrap(), (Tier::Full, 0));
        assert_eq!(parsed("--long --full retry").unwrap(), (Tier::Long, 1));
    }

    #[test]
    fn several_parts_can_be_named() {
        let arguments = ["--long", "--part=panel", "--part=engine"].map(str::to_owned);
        assert_eq!(Flags::parse(&arguments).unwrap().0.parts, [Part::Panel, Part::Engine]);
    }

    #[test]
    fn flags_that_would_have_no_effect_are_refused() {
        let refusal = |arguments| parsed(arguments).unwrap_err().to_string();
        assert_eq!(refusal("-- retry --long"), "put --long right after `test`");
        assert!(refusal("--without-basic").ends_with("add --full or --long"));
        assert!(refusal("--full --without-full").ends_with("add --long"));
        assert!(refusal("--part=engine").ends_with("add --full or --long"));
        assert!(refusal("--long --part engine").contains("--part=engine"));
    }
}
