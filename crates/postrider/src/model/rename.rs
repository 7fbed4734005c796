//! The names that subscriptions and job kinds have had.

use serde::Deserialize;

/// Code's statement that a subscription or job kind had another name.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Rename {
    pub(crate) former: String,
    pub(crate) name: String,
}

/// The result of a rename.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Renamed {
    Now,
    /// Both names already stand for one subscription.
    Before,
    NotFound,
    /// The new name stands for another subscription.
    Taken,
}

/// The subscriptions and job kinds that have been renamed.
#[derive(Debug, Clone, Default)]
pub struct FormerNames(
    /// The names of each: the first one first, and the current one last.
    pub(crate) Vec<Vec<String>>,
);

impl FormerNames {
    /// Returns the name that `name` stands for now, which is itself unless it is a former name.
    #[must_use]
    pub fn current<'a>(&'a self, name: &'a str) -> &'a str {
        self.all_of(name).last().map_or(name, String::as_str)
    }

    /// Returns the name with which a subscription was created.
    pub(crate) fn first<'a>(&'a self, name: &'a str) -> &'a str {
        self.all_of(name).first().map_or(name, String::as_str)
    }

    /// Returns all names of a subscription that has been renamed, and otherwise none.
    pub(crate) fn all_of(&self, name: &str) -> &[String] {
        let found = self.0.iter().find(|names| names.iter().any(|known| known == name));
        found.map_or(&[], Vec::as_slice)
    }

    /// Adds a rename that the database does not have yet.
    pub(crate) fn add(&mut self, Rename { former, name }: &Rename) {
        match self.0.iter_mut().find(|names| names.contains(former)) {
            Some(names) => names.push(name.clone()),
            None => self.0.push(vec![former.clone(), name.clone()]),
        }
    }

    /// Returns the current name of a periodic job, which tracks that of its kind if it has one of
    /// the kind's names.
    pub(crate) fn of_periodic<'a>(&'a self, name: &'a str, kind: &'a str) -> &'a str {
        let current = self.current(name);
        if current == self.current(kind) { current } else { name }
    }
}
