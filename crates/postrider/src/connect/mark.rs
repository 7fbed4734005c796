//! The process mark, which lets other processes find the connections of an unresponsive one.
//!
//! Each engine connection holds a shared advisory lock whose key is the mark. The engine's session
//! ids begin with the same number, so a process that expires a session can find its connections.
//! The locks are never taken exclusively, so they never block.

use uuid::Uuid;

use crate::schema::MARK_CLASS;

/// The mark of a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Mark([u8; 4]);

impl Mark {
    pub(super) fn new() -> Self {
        Self(Uuid::new_v4().as_fields().0.to_be_bytes())
    }

    /// Generates an id for a session of this process.
    pub(crate) fn session_id(self) -> Uuid {
        let mut id = Uuid::new_v4().into_bytes();
        id[..4].copy_from_slice(&self.0);
        Uuid::from_bytes(id)
    }

    /// Returns the SQL that marks a connection until it closes.
    pub(crate) fn for_connection(self) -> String {
        self.render(include_str!("../../sql/session/mark.sql"))
    }

    /// Returns the SQL that marks one transaction on a shared connection.
    pub(crate) fn for_transaction(self) -> String {
        self.render(include_str!("../../sql/session/mark_transaction.sql"))
    }

    fn render(self, text: &str) -> String {
        let number = i32::from_be_bytes(self.0).to_string();
        text.replace("{mark_class}", &MARK_CLASS.to_string()).replace("{mark}", &number)
    }
}
