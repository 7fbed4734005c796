//! The objects that `postrider apply` created from a plan file.

/// An object that a plan file created.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Applied {
    /// The section of the file: `subscriptions`, `kinds`, `periodic`, `endpoints`, `watches`.
    pub section: String,
    /// The name within the section.
    pub name: String,
    /// The id of an endpoint or watch; other objects are identified by name.
    pub id: Option<i64>,
}
