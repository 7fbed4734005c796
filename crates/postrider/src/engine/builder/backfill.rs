//! Lets the engine's subscriptions start in the past.

use super::EngineBuilder;
use crate::admin::{NewReplay, Since};
use crate::{Error, ErrorKind, Source};

impl EngineBuilder {
    /// Gives the preceding subscription the past events from `since` on, followed by the live ones,
    /// without a gap or an overlap. Has no effect if the subscription already exists, so the call
    /// can stay in the code.
    ///
    /// ```no_run
    /// # async fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// use postrider::{Delivery, Subscription, admin::Since};
    ///
    /// let engine = builder
    ///     .subscription_to(Subscription::new("billing", ["order.*"])?, async |_: Delivery| ())
    ///     .backfill(Since::Beginning)
    ///     .start()
    ///     .await?;
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn backfill(mut self, since: Since) -> Self {
        let forward = self.app.forwards.last().filter(|it| it.handlers == self.subscriptions.len());
        let handled = self.subscriptions.last().map(|(subscription, _)| subscription);

        match forward.map(|forward| &forward.subscription).or(handled) {
            Some(subscription) if subscription.source == Source::Events => {
                self.backfills.push(NewReplay::new(subscription.name.clone(), since));
            }
            _ => {
                let message = "`backfill` must follow the registration of a subscription";
                return self.refuse(Error::new(ErrorKind::Configuration, message));
            }
        }
        self
    }
}
