//! The objects that `postrider apply` created from a plan file.

/// Something that a file made.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Applied {
    /// The section of the file: `subscriptions`, `kinds`, `periodic`, `endpoints`, `watches`.
    pub section: String,
    /// The name within the section.
    pub name: String,
    /// The id of an endpoint or watch; others are known by their name.
    pub id: Option<i64>,
}
