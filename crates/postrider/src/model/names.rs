//! Declarations in brief, for searches and catalogues.

/// The names that contain a text, shortest first.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Names {
    /// The names of subscriptions.
    pub subscriptions: Vec<String>,
    /// The names of job kinds.
    pub kinds: Vec<String>,
    /// The names of event types.
    pub types: Vec<String>,
}

/// An external type without its schema.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct TypeSummary {
    /// The name.
    pub name: String,
    /// The first 300 characters of the description.
    pub description: String,
    /// The schema's first example, unless it is longer than 1,000 bytes.
    pub example: Option<serde_json::Value>,
}
