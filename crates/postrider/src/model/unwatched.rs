//! Conditions that no known source of events will wake.

/// An open condition whose subject no watch records, and whose types nothing else has recorded.
#[derive(Debug, Clone)]
pub(crate) struct UnwatchedCondition {
    pub(crate) job_id: i64,
    pub(crate) step: String,
    pub(crate) types: String,
    /// The subject of a watch that has the right type.
    pub(crate) template: Option<String>,
}

impl UnwatchedCondition {
    /// Says what is missing. It quotes no subject, so it needs no redaction.
    pub(crate) fn problem(&self) -> String {
        let types = &self.types;
        match &self.template {
            Some(template) => format!("the watch for {types} has other subjects, `{template}`"),
            None => format!("no watch records {types}, and no recent event has that type"),
        }
    }

    pub(crate) fn advice(&self) -> &'static str {
        match self.template {
            Some(_) => {
                "give the condition and the watch the same subject. A waiting job keeps its own, \
                 so to check it again: postrider watch TABLE TYPE SUBJECT --snapshot"
            }
            None => {
                "watch the table that the condition reads, and check the waiting jobs again: \
                 postrider watch TABLE TYPE SUBJECT --snapshot"
            }
        }
    }
}
