//! What a database has declared, in a form that can be compared with another database.

use std::collections::BTreeMap;
use std::fmt;

/// The maximum number of names in a sentence about differences.
const NAMES_MAX: usize = 10;

/// What a declaration declares.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum DeclarationSort {
    /// An event type.
    Type,
    /// A subscription.
    Subscription,
    /// A job kind.
    JobKind,
    /// A periodic job.
    PeriodicJob,
    /// The limit on a queue's running jobs.
    QueueLimit,
    /// A retention rule. The default retention is the rule `**`.
    RetentionRule,
    /// A column of the table `setting`.
    Setting,
    /// A watch, named by its table and its type.
    Watch,
    /// A timer, named by its job kind.
    Timer,
}

postrider_core::names!(pub DeclarationSort parsed as "sort" {
    Type = "type",
    Subscription = "subscription",
    JobKind = "job kind",
    PeriodicJob = "periodic job",
    QueueLimit = "queue limit",
    RetentionRule = "retention rule",
    Setting = "setting",
    Watch = "watch",
    Timer = "timer",
});

/// Identifies a declaration in every database.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct DeclarationName {
    /// What is declared.
    pub sort: DeclarationSort,
    /// Its name among those of its sort.
    pub name: String,
}

impl fmt::Display for DeclarationName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} `{}`", self.sort.as_str(), self.name)
    }
}

/// A digest of the settings of one declaration.
#[derive(Debug, Clone)]
pub(crate) struct Fingerprint {
    /// The hash of all settings but the secrets.
    pub(crate) hash: Vec<u8>,
    /// The encrypted secrets of a sink, each as `KEY_ID:CIPHERTEXT`.
    pub(crate) secrets: Vec<String>,
}

impl Fingerprint {
    /// Whether the settings are the same. Secrets under different master keys cannot be compared,
    /// and count as equal.
    fn matches(&self, other: &Self) -> bool {
        let may_be_equal = |(own, other): (&String, &String)| {
            own == other || own.split(':').next() != other.split(':').next()
        };
        self.hash == other.hash && self.secrets.iter().zip(&other.secrets).all(may_be_equal)
    }
}

/// The declarations of one database, other than endpoints, sources and Postrider's own.
#[derive(Debug, Clone, Default)]
pub struct Declarations(pub(crate) BTreeMap<DeclarationName, Fingerprint>);

impl Declarations {
    /// Returns how these declarations differ from `expected`.
    #[must_use]
    pub fn compare(&self, expected: &Self) -> Differences {
        let mut differences = Differences::default();
        for (name, fingerprint) in &expected.0 {
            match self.0.get(name) {
                None => differences.missing.push(name.clone()),
                Some(own) if !own.matches(fingerprint) => differences.changed.push(name.clone()),
                Some(_) => {}
            }
        }

        let extra = self.0.keys().filter(|name| !expected.0.contains_key(name));
        differences.extra = extra.cloned().collect();
        differences
    }

    /// Adds the declarations of one sort that only `other` has.
    pub fn add_missing(&mut self, sort: DeclarationSort, other: &Self) {
        for (name, fingerprint) in other.0.iter().filter(|(name, _)| name.sort == sort) {
            self.0.entry(name.clone()).or_insert_with(|| fingerprint.clone());
        }
    }
}

/// How the declarations of a database differ from the expected ones.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Differences {
    /// The expected declarations that the database lacks.
    pub missing: Vec<DeclarationName>,
    /// The declarations that have other settings.
    pub changed: Vec<DeclarationName>,
    /// The declarations that were not expected.
    pub extra: Vec<DeclarationName>,
}

impl Differences {
    /// Returns whether nothing differs.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.missing.is_empty() && self.changed.is_empty() && self.extra.is_empty()
    }

    /// Keeps only the differences in declarations for which `matters` is true.
    pub fn retain(&mut self, mut matters: impl FnMut(&DeclarationName) -> bool) {
        for names in [&mut self.missing, &mut self.changed, &mut self.extra] {
            names.retain(&mut matters);
        }
    }

    /// Describes each way of differing, in words that follow the name of the database.
    #[must_use]
    pub fn sentences(&self) -> Vec<String> {
        let ways = [
            ("lacks", &self.missing),
            ("has other settings for", &self.changed),
            ("also has", &self.extra),
        ];
        let found = ways.into_iter().filter(|(_, names)| !names.is_empty());
        found.map(|(way, names)| format!("{way} {}", list(names))).collect()
    }
}

fn list(names: &[DeclarationName]) -> String {
    let shown = Vec::from_iter(names.iter().take(NAMES_MAX).map(ToString::to_string)).join(", ");
    match names.len().saturating_sub(NAMES_MAX) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_differ_only_under_the_same_master_key() {
        let with = |secret: &str| Fingerprint { hash: vec![1], secrets: vec![secret.to_owned()] };
        assert!(with("old:a").matches(&with("old:a")));
        assert!(with("old:a").matches(&with("new:b")));
        assert!(!with("old:a").matches(&with("old:b")));
    }
}
