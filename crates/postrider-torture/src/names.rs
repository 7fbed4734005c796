//! The event types, job kinds and subscriptions that both a load and the list of recipients name.

/// The kind of the jobs that run a random program.
pub(crate) const PROGRAMS: &str = "programs";

/// The type for an ordered subscription and for the endpoints.
pub(crate) const TWIN_CHANGED: &str = "twin.changed";

/// The type of the bursts that form batches.
pub(crate) const TWIN_COUNTED: &str = "twin.counted";

/// The type of the events with a chosen id.
pub(crate) const TWIN_CHOSEN: &str = "twin.chosen";

/// The type of a finished group's event.
pub(crate) const TWIN_JOINED: &str = "twin.joined";

pub(crate) const TWIN_JOBS: &str = "twin-jobs";

pub(crate) const TWIN_ORDERED_JOBS: &str = "twin-jobs-ordered";

/// The kind whose jobs wait for the types in their arguments, with a step after each.
pub(crate) const TWIN_WAITER: &str = "twin-waiter";

/// The type of the fleet's events.
pub(crate) const FLEET_SENT: &str = "parcel.sent";

/// The kind of the fleet's jobs.
pub(crate) const FLEET_JOBS: &str = "fleet-jobs";

/// The kind of the healthy jobs.
pub(crate) const HEALTHY: &str = "healthy";

/// The kind whose argument is the name of a misdeed.
pub(crate) const GUILTY: &str = "guilty";

/// The subscription that gets replays, and their name in the history.
pub(crate) const REPLAYED: &str = "replayed";

/// The subscription that is created during the load. Its backfill must give it all events.
pub(crate) const BACKFILLED: &str = "backfilled";
