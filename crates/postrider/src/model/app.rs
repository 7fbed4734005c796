//! What an app declares, and what it has dropped. `apps.sql` has the rules.

use uuid::Uuid;

use super::declarations::{DeclarationName, DeclarationSort};

/// Names a declaration to the database.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Label<'a> {
    /// Also a job kind.
    Subscription(&'a str),
    Periodic(&'a str),
    /// Also a timer.
    Watch(i32),
}

impl Label<'_> {
    pub(crate) fn text(self) -> String {
        match self {
            Self::Subscription(name) => format!("subscription {name}"),
            Self::Periodic(name) => format!("periodic {name}"),
            Self::Watch(id) => format!("watch {id}"),
        }
    }
}

/// What one start of an app declares.
#[derive(Debug)]
pub(crate) struct AppStart<'a> {
    pub(crate) name: Option<&'a str>,
    pub(crate) declared: Vec<Label<'a>>,
    /// The periodic jobs that it turns off.
    pub(crate) disabled: Vec<Label<'a>>,
    /// Whether the periodic jobs that it drops are paused.
    pub(crate) pauses: bool,
}

/// A version of an app, as one database has stored it.
#[derive(Debug, Clone)]
pub(crate) struct AppVersion {
    pub(crate) app_id: Uuid,
    pub(crate) objects: Vec<String>,
}

/// Something that an app has declared, and no longer does.
#[derive(Debug, Clone)]
pub(crate) struct Dropped {
    pub(crate) declaration: DeclarationName,
    pub(crate) app_id: Uuid,
    pub(crate) app_name: Option<String>,
    /// Whether a running process still declares it.
    pub(crate) is_running: bool,
    pub(crate) is_paused: bool,
}

impl Dropped {
    pub(crate) fn sentence(&self) -> String {
        let app = self.app_name.as_ref().map_or("its app".into(), |name| format!("`{name}`"));
        let effect = match self.declaration.sort {
            _ if self.is_paused => "it is paused",
            _ if self.is_running => "a running process still does",
            DeclarationSort::PeriodicJob => "it still enqueues jobs",
            DeclarationSort::Watch => "it still records events",
            DeclarationSort::Timer => "it still sets jobs",
            DeclarationSort::JobKind => "its jobs can still be enqueued",
            _ => "it still gets events",
        };
        format!("{} is no longer declared by {app}; {effect}", self.declaration)
    }

    pub(crate) fn advice(&self) -> String {
        let name = &self.declaration.name;
        match self.declaration.sort {
            DeclarationSort::PeriodicJob => {
                let keep = if self.is_paused { "resume it" } else { "declare it again" };
                format!("{keep}, or run: postrider periodic delete {name}")
            }
            DeclarationSort::Watch => {
                let (table, event_type) = name.rsplit_once(' ').unwrap_or_default();
                format!("declare it again, or run: postrider unwatch '{table}' {event_type}")
            }
            DeclarationSort::Timer => {
                format!("declare it again, or run: postrider timers delete {name}")
            }
            _ => format!(
                "declare it again, or once its jobs are done run: postrider subscriptions delete \
                 {name}"
            ),
        }
    }
}
