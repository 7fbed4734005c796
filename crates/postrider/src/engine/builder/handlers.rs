//! Registers handlers by the types that they take, with their state and the hooks around them.

use std::any::type_name;

use postrider_core::{EventType, Kind, Subscription};

use super::EngineBuilder;
use crate::engine::consume::{
    AnyEvents, Delivery, Handler, HandlerCall, HandlerEnd, HandlerFn, HandlerResult, Job,
    Parameters,
};
use crate::record::EventPayload;
use crate::{Error, ErrorKind, TypedEvent, TypedJob};

/// What the future of a handler resolves to.
type Returned<H, I, P> = <<H as HandlerFn<I, P>>::Future as Future>::Output;

impl EngineBuilder {
    /// Declares the job kind of the handler's [`Job`] at start, and calls the handler with each of
    /// its jobs.
    ///
    /// ```no_run
    /// # use postrider::prelude::*;
    /// # #[derive(Clone)]
    /// # struct Tariff(u32);
    /// #[derive(serde::Serialize, serde::Deserialize, TypedJob)]
    /// #[job(kind = "carrier.quote", output = u32)]
    /// struct Quote {
    ///     weight: String,
    /// }
    ///
    /// async fn quote(job: Job<Quote>, tariff: Tariff) -> Result<u32, std::num::ParseIntError> {
    ///     Ok(job.arguments.weight.parse::<u32>()? * tariff.0)
    /// }
    ///
    /// # fn example(builder: EngineBuilder) {
    /// let builder = builder.state(Tariff(3)).job(quote);
    /// # }
    /// ```
    ///
    /// After the job, the handler can take up to four values of [state](Self::state). It returns
    /// the job's output, or a `Result` of it with any error. An error, a panic or a timeout fails
    /// the attempt, and the job is retried. So is a job whose arguments do not fit their type. To
    /// do something else, return a [`JobError`](crate::JobError). At a timeout, the future is
    /// dropped at its next `await`.
    ///
    /// **The handler may run more than once for one job**, for example if its process dies before
    /// the outcome is stored. Make a repeat harmless with a `JobTransaction`, [`Job::complete`] or
    /// [`Job::idempotency_key`].
    #[must_use]
    pub fn job<A, H, P, F>(self, handler: H) -> Self
    where
        A: TypedJob,
        H: HandlerFn<Job<A>, P, Future: Send + 'static> + Clone + Send + Sync + 'static,
        Returned<H, Job<A>, P>: HandlerResult<A::Output, F>,
        P: Parameters,
    {
        self.job_with(|kind| kind, handler)
    }

    /// Like [`job`](Self::job), with the kind's options.
    ///
    /// ```no_run
    /// # use postrider::prelude::*;
    /// # #[derive(serde::Serialize, serde::Deserialize, TypedJob)]
    /// # #[job(kind = "mail.receipt")]
    /// # struct Receipt {}
    /// # async fn send_receipt(_: Job<Receipt>) {}
    /// # fn example(builder: EngineBuilder) {
    /// let builder = builder.job_with(|kind| kind.queue("mail").max_attempts(5), send_receipt);
    /// # }
    /// ```
    #[must_use]
    pub fn job_with<A, H, P, F>(self, options: impl FnOnce(Kind<A>) -> Kind<A>, handler: H) -> Self
    where
        A: TypedJob,
        H: HandlerFn<Job<A>, P, Future: Send + 'static> + Clone + Send + Sync + 'static,
        Returned<H, Job<A>, P>: HandlerResult<A::Output, F>,
        P: Parameters,
    {
        match Kind::named(A::KIND).map(options) {
            Ok(kind) if kind.name() == A::KIND => {
                self.consume(kind.into_subscription(), Handler::typed(handler))
            }
            Ok(_) => self.refuse(replaced(A::KIND)),
            Err(invalid) => self.refuse(Error::from(invalid).prefixed(type_name::<A>())),
        }
    }

    /// Declares the event type of a payload at start, so that events of it can be recorded. Do this
    /// only in the service that owns the type.
    #[must_use]
    pub fn event<E: TypedEvent>(self) -> Self {
        self.event_with::<E>(|event_type| event_type)
    }

    /// Like [`event`](Self::event), with options such as `EventType::external`.
    #[must_use]
    pub fn event_with<E: TypedEvent>(self, options: impl FnOnce(EventType) -> EventType) -> Self {
        match EventType::new(E::TYPE).map(options) {
            Ok(event_type) if event_type.name.as_str() == E::TYPE => self.declare(event_type),
            Ok(_) => self.refuse(replaced(E::TYPE)),
            Err(invalid) => self.refuse(Error::from(invalid).prefixed(type_name::<E>())),
        }
    }

    /// Declares a subscription to the event type of the handler's [`Delivery`] at start, and calls
    /// the handler with each event. Its state, errors and repeats are as for [`job`](Self::job).
    ///
    /// ```no_run
    /// # use postrider::prelude::*;
    /// # #[derive(serde::Serialize, serde::Deserialize, TypedEvent)]
    /// # #[event(type = "order.placed")]
    /// # struct OrderPlaced { amount: i64 }
    /// async fn count(placed: Delivery<OrderPlaced>) {
    ///     println!("{} for {} EUR", placed.event.subject, placed.data.amount);
    /// }
    ///
    /// # fn example(builder: EngineBuilder) {
    /// let builder = builder.event::<OrderPlaced>().subscription("sales", count);
    /// # }
    /// ```
    #[must_use]
    pub fn subscription<E, H, P, F>(self, name: &str, handler: H) -> Self
    where
        E: EventPayload,
        H: HandlerFn<Delivery<E>, P, Future: Send + 'static> + Clone + Send + Sync + 'static,
        Returned<H, Delivery<E>, P>: HandlerResult<(), F>,
        P: Parameters,
    {
        self.subscription_with(name, |subscription| subscription, handler)
    }

    /// Like [`subscription`](Self::subscription), with options such as
    /// `|it| it.in_order(OnFailure::Block)`.
    #[must_use]
    pub fn subscription_with<E, H, P, F>(
        self,
        name: &str,
        options: impl FnOnce(Subscription) -> Subscription,
        handler: H,
    ) -> Self
    where
        E: EventPayload,
        H: HandlerFn<Delivery<E>, P, Future: Send + 'static> + Clone + Send + Sync + 'static,
        Returned<H, Delivery<E>, P>: HandlerResult<(), F>,
        P: Parameters,
    {
        let given = match Subscription::new(name, [E::TYPE]) {
            Ok(given) => given,
            Err(invalid) => return self.refuse(Error::from(invalid).prefixed(name)),
        };

        let chosen = options(given.clone());
        if (&chosen.name, &chosen.globs) != (&given.name, &given.globs) {
            return self.refuse(replaced(name));
        }
        self.consume(chosen, Handler::typed(handler))
    }

    /// Declares a subscription to any event types at start, such as all that match `order.*`. Its
    /// state, errors and repeats are as for [`job`](Self::job).
    ///
    /// The handler takes a [`Delivery`] without a type, and reads the payload with
    /// [`Event::data`](crate::Event::data). If the subscription has a
    /// [batch size](Subscription::batch), it can take a [`Batch`](crate::Batch) instead. Each such
    /// call takes one slot and has one timeout, and has no steps and no log.
    ///
    /// ```no_run
    /// # use postrider::prelude::*;
    /// async fn index(batch: Batch) {
    ///     println!("{} products have changed", batch.deliveries().len());
    /// }
    ///
    /// # fn example(builder: EngineBuilder) -> Result<(), postrider::Error> {
    /// let search = Subscription::new("search.index", ["product.*"])?.batch(200);
    /// let builder = builder.subscription_to(search, index);
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn subscription_to<I, H, P, F>(self, subscription: Subscription, handler: H) -> Self
    where
        I: AnyEvents,
        H: HandlerFn<I, P, Future: Send + 'static> + Clone + Send + Sync + 'static,
        Returned<H, I, P>: HandlerResult<(), F>,
        P: Parameters,
    {
        self.consume(subscription, Handler::typed(handler))
    }

    /// Gives a clone of `state` to each handler that has a parameter of this type. Use it for
    /// pools, clients and settings.
    ///
    /// The start fails if a handler needs a type that no state has, or if two states have the same
    /// type. Wrap the second in a struct of its own.
    #[must_use]
    pub fn state<S: Clone + Send + Sync + 'static>(mut self, state: S) -> Self {
        if self.surroundings.states.add(state) {
            return self;
        }

        let message = format!("the engine has two states of the type `{}`", type_name::<S>());
        let hint = "handlers find their state by its type, so wrap one in a struct of its own";
        self.refuse(Error::new(ErrorKind::Configuration, message).with_hint(hint))
    }

    /// Adds a hook around every call of a handler, for metrics, a task-local value or a guard. The
    /// first hook that you add is the outermost.
    ///
    /// ```no_run
    /// # use postrider::prelude::*;
    /// # fn example(builder: EngineBuilder) {
    /// let builder = builder.around(async |call: HandlerCall| {
    ///     let (kind, began) = (call.kind().to_owned(), std::time::Instant::now());
    ///     let end = call.run().await;
    ///     println!("{kind} took {:?}, with the error {:?}", began.elapsed(), end.error());
    ///     end
    /// });
    /// # }
    /// ```
    ///
    /// To keep the handler from running, return a [`JobError`](crate::JobError) with `into`. A hook
    /// shares the handler's timeout, and ends with it at a timeout or a panic. To hear of every
    /// failure, use [`on_failure`](Self::on_failure).
    #[must_use]
    pub fn around<F, Fut>(mut self, hook: F) -> Self
    where
        F: FnOnce(HandlerCall) -> Fut + Clone + Send + Sync + 'static,
        Fut: Future<Output = HandlerEnd> + Send + 'static,
    {
        self.surroundings.hooks.add(hook);
        self
    }

    /// Keeps an invalid setting for the start to report.
    pub(crate) fn refuse(mut self, problem: Error) -> Self {
        self.problem.get_or_insert(problem);
        self
    }

    /// Checks that the engine has what the parameters of a handler need.
    pub(super) fn check_parameters(&self, name: &str, handler: &Handler) -> Result<(), Error> {
        let refusal = |problem: &str, hint: &str| {
            let message = format!("the handler of `{name}` {problem}");
            Err(Error::new(ErrorKind::Configuration, message).with_hint(hint))
        };

        let states = &self.surroundings.states;
        if let Some(need) = handler.needs.iter().find(|need| !states.meets(**need)) {
            let problem = format!("needs a `{}`, but the engine has no such state", need.name);
            return refusal(&problem, "pass a value of exactly that type to `state`");
        }

        match handler.needs.iter().filter(|need| need.is_transaction).count() {
            0 => Ok(()),
            1 if self.fleet.is_none() => Ok(()),
            1 => refusal(
                "takes a `JobTransaction`, but one pool cannot serve the databases of a fleet",
                "begin a transaction in the job's `database`, and call `complete` in it",
            ),
            _ => refusal("takes more than one `JobTransaction`", "a job has only one"),
        }
    }
}

/// The error for options that have returned another kind or subscription than they were given.
fn replaced(name: &str) -> Error {
    let message = format!("the options of `{name}` have changed its name or its event type");
    Error::new(ErrorKind::Configuration, message)
        .with_hint("set the options on the value that the function gets, and return that")
}
