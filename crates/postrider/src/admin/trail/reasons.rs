//! Works out why a subscription or endpoint has no job for an event.
//!
//! Types and subscriptions are read as of the fan-out's routing version, which is exact. Endpoints
//! are read as of the time when the event's `webhook.fanout` job finished. Once that job has
//! expired, the time of the first stage stands in for it, and the explanation admits the doubt.

use time::OffsetDateTime;

use crate::Event;
use crate::model::event::{EventDetail, EventState};
use crate::model::job::JobView;
use crate::model::trail::{Explanation, NoJobReason as Reason, TrailJob};
use crate::store::trail::{Candidate, Routing};

/// The maximum number of characters quoted from a setting.
const QUOTED_MAX: usize = 200;

/// The job that expands an event into webhook deliveries.
pub(super) enum WebhookStage {
    /// The event got no such job.
    None,
    /// The job finished and has been deleted.
    Expired,
    Job(TrailJob),
}

/// The facts about one event's fan-out.
pub(super) struct Fanout<'a> {
    pub(super) event: &'a Event,
    pub(super) detail: &'a EventDetail,
    pub(super) routing: Routing,
    pub(super) stage: WebhookStage,
}

impl Fanout<'_> {
    /// Returns when the endpoints were chosen, or `None` if that is still to come.
    pub(super) fn endpoints_chosen_at(&self) -> Option<OffsetDateTime> {
        match &self.stage {
            WebhookStage::Job(job) => job.finished_at,
            _ => self.detail.fanned_out_at,
        }
    }

    /// Returns whether the type was internal, if the event's jobs prove it: `webhook.fanout` gets
    /// exactly the external types.
    fn proven_internal(&self) -> Option<bool> {
        let was_offered =
            self.detail.state == EventState::FannedOut && self.routing.had_webhooks == Some(true);
        match self.stage {
            WebhookStage::None => was_offered.then_some(true),
            _ => Some(false),
        }
    }

    /// Returns whether the type was internal at the time of the fan-out.
    pub(super) fn was_internal(&self) -> bool {
        self.proven_internal().unwrap_or(self.routing.was_internal)
    }

    /// Explains why a candidate has no job.
    pub(super) fn explain(&self, candidate: &Candidate) -> Explanation {
        let reason = self.reason(candidate);
        let sentence = self.sentence(reason, candidate);
        let doubt = self.doubt(reason, candidate);
        Explanation {
            reason,
            is_certain: doubt.is_none() && !matches!(reason, Reason::NoRecord | Reason::Unknown),
            has_changed: match reason {
                Reason::Internal => !self.routing.is_internal,
                _ => candidate.has_changed,
            },
            sentence: match doubt {
                Some(doubt) => format!("most likely, {sentence} ({doubt})"),
                None => sentence,
            },
        }
    }

    fn reason(&self, candidate: &Candidate) -> Reason {
        let is_endpoint = candidate.endpoint_id.is_some();
        let is_other_tenant =
            candidate.tenant.as_ref().is_some_and(|own| *own != self.event.tenant);
        let is_cancelled =
            matches!(&self.stage, WebhookStage::Job(job) if job.state != JobView::Completed);

        let checks = [
            (candidate.job_id.is_some(), Reason::Expired),
            (is_other_tenant, Reason::OtherTenant),
            (!candidate.matches_type, Reason::OtherType),
            (!candidate.matches_subject, Reason::OtherSubject),
            (candidate.is_filtered, Reason::Filtered),
            (candidate.is_later, Reason::CreatedLater),
            (candidate.is_external && self.was_internal(), Reason::Internal),
            (!self.is_decided(candidate), Reason::NotFannedOut),
            (candidate.disabled_reason.is_some(), Reason::Disabled),
            (self.detail.state == EventState::Skipped, Reason::Skipped),
            (is_endpoint && is_cancelled, Reason::FanoutCancelled),
            (is_endpoint, Reason::NoRecord),
            // Nothing else keeps a matching subscription from getting a job.
            (candidate.filter.is_some(), Reason::Filtered),
        ];

        checks
            .into_iter()
            .find_map(|(applies, reason)| applies.then_some(reason))
            .unwrap_or(Reason::Unknown)
    }

    /// Returns whether the fan-out has passed the candidate.
    fn is_decided(&self, candidate: &Candidate) -> bool {
        match candidate.endpoint_id {
            Some(_) => self.endpoints_chosen_at().is_some(),
            None => self.detail.fanned_out_at.is_some(),
        }
    }

    /// Returns why the reason may be wrong, if it may.
    fn doubt(&self, reason: Reason, candidate: &Candidate) -> Option<&'static str> {
        let is_endpoint = candidate.endpoint_id.is_some();
        let knows_routing = self.routing.has_history || self.routing.is_unchanged;
        let has_no_time = is_endpoint && matches!(self.stage, WebhookStage::Expired);

        let (knows_settings, depends_on_time) = match reason {
            Reason::Internal => (knows_routing || self.proven_internal().is_some(), false),
            Reason::CreatedLater => (true, true),
            // An endpoint's tenant never changes.
            Reason::OtherTenant => (is_endpoint || knows_routing, false),
            Reason::OtherType | Reason::OtherSubject | Reason::Filtered | Reason::Disabled => {
                let knows = if is_endpoint { self.routing.has_history } else { knows_routing };
                (knows, candidate.has_changed)
            }
            _ => return None,
        };

        if !knows_settings {
            return Some("the settings of that time are not on record");
        }
        (has_no_time && depends_on_time)
            .then_some("the exact time of the webhook fan-out is no longer on record")
    }

    fn sentence(&self, reason: Reason, candidate: &Candidate) -> String {
        let subscribes = if candidate.has_changed { "subscribed" } else { "subscribes" };
        let then = if candidate.has_changed { " at the time" } else { "" };

        let quoted = |setting: &Option<String>| shorten(setting.as_deref().unwrap_or_default());
        match reason {
            Reason::NotFannedOut => self.pending(candidate),
            Reason::Skipped => "an operator skipped the event".to_owned(),
            Reason::FanoutCancelled => "the event's webhook fan-out job was cancelled".to_owned(),
            Reason::Internal if self.routing.is_internal => {
                format!("it {subscribes} only to external types{then}, and this type is internal")
            }
            Reason::Internal => "the type was internal at the time; it is external now".to_owned(),
            Reason::CreatedLater if candidate.endpoint_id.is_some() => {
                "the endpoint was created after the event was fanned out".to_owned()
            }
            Reason::CreatedLater => "the subscription was created after the event was fanned out, \
                                     and earlier events do not reach it unless replayed"
                .to_owned(),
            Reason::Disabled => {
                format!("the endpoint was disabled{then}: {}", quoted(&candidate.disabled_reason))
            }
            Reason::OtherTenant => match quoted(&candidate.tenant).as_str() {
                "" => format!("it {subscribes} only to events without a tenant{then}"),
                tenant => format!("it {subscribes} to another tenant{then}: {tenant}"),
            },
            Reason::OtherType => {
                let globs = shorten(&candidate.globs.join(" "));
                format!("it {subscribes} to other types{then}: {globs}")
            }
            Reason::OtherSubject => format!("it {subscribes} to other subjects{then}"),
            Reason::Filtered => {
                let verb = if self.is_decided(candidate) { "excluded" } else { "excludes" };
                format!("its filter{then} {verb} the event: {}", quoted(&candidate.filter))
            }
            Reason::Expired => {
                "its job finished and has since been deleted, so the result is unknown".to_owned()
            }
            Reason::NoRecord => format!("no delivery is on record: {}", self.missing_delivery()),
            Reason::Unknown => {
                "the reason is unknown: the settings of that time are not on record".to_owned()
            }
        }
    }

    /// Describes what a candidate is waiting for before the fan-out.
    fn pending(&self, candidate: &Candidate) -> String {
        let mut text = "the event has not been fanned out yet".to_owned();
        if let WebhookStage::Job(job) = &self.stage {
            let has_failed = if job.last_error.is_some() { ", which failed" } else { "" };
            text = format!("waiting for the webhook fan-out (job {}){has_failed}", job.id);
            if let Some(waiting) = &job.waiting {
                text = format!("{text}: {waiting}");
            }
        }

        if candidate.disabled_reason.is_some() {
            text.push_str("; the endpoint will miss the event unless it is enabled first");
        } else if candidate.endpoint_id.is_none() && candidate.filter.is_some() {
            text.push_str("; the subscription's filter may still exclude it");
        }
        text
    }

    /// Names the possible causes when a matching endpoint has no delivery.
    fn missing_delivery(&self) -> &'static str {
        match self.stage {
            WebhookStage::None => "the subscription webhook.fanout did not receive the event",
            _ if !self.routing.has_history => "it has expired, or the endpoint had other settings",
            WebhookStage::Expired => "the endpoint matched, so its delivery has probably expired",
            WebhookStage::Job(_) => "it was deleted, or the endpoint changed during the fan-out",
        }
    }
}

fn shorten(text: &str) -> String {
    match text.char_indices().nth(QUOTED_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
