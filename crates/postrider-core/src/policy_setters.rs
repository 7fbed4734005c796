//! The setters that job kinds and subscriptions share.

/// Writes the setters of a policy's parts. `$declared` is the path from `self` to the subscription.
macro_rules! policy_setters {
    ($($declared:ident)?) => {
        /// Sets the queue, whose limit says how many jobs a process runs at once. Defaults to
        /// `default`.
        #[must_use]
        pub fn queue(mut self, name: impl Into<String>) -> Self {
            self$(.$declared)?.policy.queue = name.into();
            self$(.$declared)?.chosen().queue = true;
            self
        }

        /// Sets how often a job is tried before it is discarded, 1 to 1,000. Defaults to 20.
        #[must_use]
        pub fn max_attempts(mut self, attempts: i32) -> Self {
            self$(.$declared)?.policy.max_attempts = attempts;
            self$(.$declared)?.chosen().max_attempts = true;
            self
        }

        /// Sets the delays between attempts. By default they double from 2 seconds to 6 hours.
        #[must_use]
        pub fn backoff(mut self, backoff: $crate::Backoff) -> Self {
            self$(.$declared)?.policy.backoff = backoff;
            self$(.$declared)?.chosen().backoff = true;
            self
        }

        /// Sets how long one attempt may take, up to 24 hours. Defaults to 60 seconds.
        #[must_use]
        pub fn timeout(mut self, timeout: std::time::Duration) -> Self {
            let milliseconds = i64::try_from(timeout.as_millis()).unwrap_or(i64::MAX);
            self$(.$declared)?.policy.timeout_ms = milliseconds;
            self$(.$declared)?.chosen().timeout = true;
            self
        }

        /// Sets the priority within the queue. Defaults to normal.
        #[must_use]
        pub fn priority(mut self, priority: $crate::Priority) -> Self {
            self$(.$declared)?.policy.priority = priority;
            self$(.$declared)?.chosen().priority = true;
            self
        }
    };
}

pub(crate) use policy_setters;
