//! The operations of the API that are offered as tools, and their effects.
//!
//! Invariant: no tool returns a secret or decides where events go. Payloads are written by third
//! parties, and must not be able to talk an assistant into sending data elsewhere.

use postrider::admin::Role;
use rmcp::model::ToolAnnotations;

use crate::preview::Preview;
use Effect::{Adds, Destroys, Reads};

/// What a tool does.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Effect {
    /// Changes nothing.
    Reads,
    /// Starts work that is still owed, or sends a test.
    Adds,
    /// Drops, stops or repeats work, and therefore needs a confirmation.
    Destroys(Preview),
}

/// An operation that is offered as a tool.
#[derive(Debug)]
pub(crate) struct Tool {
    pub(crate) name: &'static str,
    /// The `operationId` in the OpenAPI document.
    pub(crate) operation: &'static str,
    pub(crate) effect: Effect,
    /// Whether a second call with the same arguments has no further effect.
    is_idempotent: bool,
    /// Whether it can make a handler run or a message leave.
    is_open_world: bool,
}

const fn tool(name: &'static str, operation: &'static str, effect: Effect) -> Tool {
    Tool { name, operation, effect, is_idempotent: true, is_open_world: false }
}

pub(crate) static TOOLS: [Tool; 46] = [
    tool("show_fleet", "fleet_overview", Reads),
    tool("search_fleet", "fleet_search", Reads),
    tool("show_overview", "overview_overview", Reads),
    tool("list_concerns", "overview_attention", Reads),
    tool("list_alerts", "alerts_list", Reads),
    tool("list_events", "events_list", Reads),
    tool("show_event", "events_trail", Reads),
    tool("show_timeline", "timeline_show", Reads),
    tool("list_jobs", "jobs_list", Reads),
    tool("show_job", "jobs_show", Reads),
    tool("show_job_steps", "jobs_steps", Reads),
    tool("show_job_step", "jobs_step", Reads),
    tool("read_job_log", "jobs_log", Reads),
    tool("explain_waiting_job", "jobs_waiting", Reads),
    tool("list_job_near_misses", "jobs_near_misses", Reads),
    tool("preview_job_retry", "jobs_preview_retry", Reads),
    tool("count_jobs", "jobs_counts", Reads),
    tool("group_job_errors", "jobs_errors", Reads),
    tool("list_groups", "groups_list", Reads),
    tool("show_group", "groups_show", Reads),
    tool("list_endpoints", "endpoints_list", Reads),
    tool("show_endpoint", "endpoints_show", Reads),
    tool("show_endpoint_health", "endpoints_health", Reads),
    tool("list_deliveries", "deliveries_list", Reads),
    tool("show_delivery", "deliveries_show", Reads),
    tool("list_subscriptions", "subscriptions_list", Reads),
    tool("show_subscription", "subscriptions_show", Reads),
    tool("list_periodic_jobs", "periodic_list", Reads),
    tool("list_schedules", "schedules_list", Reads),
    tool("list_held_keys", "keys_list", Reads),
    tool("list_audit_entries", "audit_list", Reads),
    tool("retry_job", "jobs_retry", Adds).repeats().sends(),
    tool("requeue_event", "events_requeue", Adds).sends(),
    tool("test_endpoint", "endpoints_test", Adds).repeats().sends(),
    tool("enable_endpoint", "endpoints_enable", Adds).sends(),
    tool("resume_subscription", "subscriptions_resume", Adds).sends(),
    tool("allow_job", "jobs_allow", Destroys(Preview::AllowJob)).sends(),
    tool("cancel_job", "jobs_cancel", Destroys(Preview::CancelJob)),
    tool("cancel_group", "groups_cancel", Destroys(Preview::CancelGroup)).sends(),
    tool("change_jobs", "jobs_act", Destroys(Preview::ChangeJobs)).repeats().sends(),
    tool("skip_event", "events_skip", Destroys(Preview::SkipEvent)),
    tool("redeliver", "deliveries_redeliver", Destroys(Preview::Redeliver)).repeats().sends(),
    tool("redeliver_events", "deliveries_recover", Destroys(Preview::Recover)).repeats().sends(),
    tool("disable_endpoint", "endpoints_disable", Destroys(Preview::DisableEndpoint)),
    tool("pause_subscription", "subscriptions_pause", Destroys(Preview::PauseSubscription)),
    tool("run_periodic_job", "periodic_run", Destroys(Preview::RunPeriodic)).repeats().sends(),
];

impl Tool {
    const fn repeats(self) -> Self {
        Self { is_idempotent: false, ..self }
    }

    const fn sends(self) -> Self {
        Self { is_open_world: true, ..self }
    }

    /// Returns the role from which the tool is offered.
    pub(crate) fn role(&self) -> Role {
        if matches!(self.effect, Reads) { Role::Viewer } else { Role::Operator }
    }

    /// Whether it concerns a whole fleet, and so is offered only with one.
    pub(crate) fn is_of_fleet(&self) -> bool {
        self.operation.starts_with("fleet_")
    }

    pub(crate) fn needs_confirmation(&self) -> bool {
        matches!(self.effect, Destroys(_))
    }

    pub(crate) fn annotations(&self) -> ToolAnnotations {
        ToolAnnotations::new()
            .read_only(matches!(self.effect, Reads))
            .destructive(self.needs_confirmation())
            .idempotent(self.is_idempotent)
            .open_world(self.is_open_world)
    }
}
