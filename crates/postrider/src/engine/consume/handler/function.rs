//! Which functions can be handlers: what they take, and what they return.

use postrider_core::{HandlerError, check_round_trip, exact_json};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::super::{Batch, Delivery};
use super::input::{HandlerOutput, Input};
use super::state::{Need, Supplied, Supply};

/// An async function or closure that takes an `Input`, and then up to four [`Parameters`].
///
/// The engine clones it for each call, so a closure can move the values that it has captured.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a handler of `{Input}`",
    note = "a handler is an async function whose first parameter is a `{Input}`",
    note = "up to four further parameters take its state, by value"
)]
pub trait HandlerFn<Input, Parameters> {
    /// The future of one call.
    type Future: Future;

    /// Calls the function.
    fn call(self, input: Input, parameters: Parameters) -> Self::Future;
}

/// The parameters of a handler after its first, as a tuple. Each is a value that the engine got
/// from [`state`](crate::EngineBuilder::state), or with the feature `sqlx` a `JobTransaction`.
#[expect(private_bounds, reason = "only this crate implements and calls it")]
pub trait Parameters: Taken + Send + 'static {}

impl<P: Taken + Send + 'static> Parameters for P {}

/// How the engine fills a handler's parameters.
pub(crate) trait Taken: Sized {
    fn needs() -> Vec<Need>;

    fn take(supply: &mut Supply<'_>) -> Option<Self>;
}

macro_rules! with_parameters {
    ($($name:ident: $type:ident),*) => {
        impl<F, Fut: Future, Input, $($type),*> HandlerFn<Input, ($($type,)*)> for F
        where
            F: FnOnce(Input, $($type),*) -> Fut,
        {
            type Future = Fut;

            fn call(self, input: Input, ($($name,)*): ($($type,)*)) -> Fut {
                self(input, $($name),*)
            }
        }

        impl<$($type: Supplied),*> Taken for ($($type,)*) {
            fn needs() -> Vec<Need> {
                vec![$($type::need()),*]
            }

            fn take(_supply: &mut Supply<'_>) -> Option<Self> {
                Some(($($type::take(_supply)?,)*))
            }
        }
    };
}

with_parameters!();
with_parameters!(first: A);
with_parameters!(first: A, second: B);
with_parameters!(first: A, second: B, third: C);
with_parameters!(first: A, second: B, third: C, fourth: D);

/// What a handler returns: its `Output`, or a `Result` of it with any error.
///
/// The error is anything that `?` converts to a [`HandlerError`], such as your own type or
/// `anyhow::Error`. `Form` only tells the two cases apart.
#[diagnostic::on_unimplemented(
    message = "this handler returns `{Self}`, but its output must be `{Output}`",
    note = "return `{Output}`, or a `Result` of it whose error is `Send` and `Sync`",
    note = "a job's output is declared with `#[job(output = …)]`"
)]
pub trait HandlerResult<Output, Form> {
    /// Returns the output, or the error that ends the attempt.
    ///
    /// # Errors
    /// That of the handler.
    fn into_result(self) -> Result<Output, HandlerError>;
}

impl<Output> HandlerResult<Output, ()> for Output {
    fn into_result(self) -> Result<Output, HandlerError> {
        Ok(self)
    }
}

impl<Output, E: Into<HandlerError>> HandlerResult<Output, HandlerError> for Result<Output, E> {
    fn into_result(self) -> Result<Output, HandlerError> {
        self.map_err(Into::into)
    }
}

/// What a handler of events of any types takes: a [`Delivery`] or a [`Batch`].
#[diagnostic::on_unimplemented(
    message = "a handler of any events takes a `Delivery` or a `Batch`, not `{Self}`",
    note = "register a handler of one type of events with `subscription` or `subscription_with`"
)]
#[expect(private_bounds, reason = "only this crate implements and calls it")]
pub trait AnyEvents: Input + Send + 'static {}

impl AnyEvents for Delivery {}

impl AnyEvents for Batch {}

/// Writes a handler's output as JSON. One that is null, such as `()`, is not stored.
pub(super) fn output_of<O: Serialize + DeserializeOwned>(output: &O) -> HandlerOutput {
    let refusal = |problem| HandlerError::permanent(format!("the handler's output {problem}"));
    let json = exact_json(output).map_err(|error| refusal(format!("is not JSON: {error}")))?;

    // Most jobs have no output, and `()` needs no check.
    if size_of::<O>() > 0 {
        check_round_trip(output, &json).map_err(refusal)?;
    }
    Ok(Some(json).filter(|json| json.get() != "null"))
}
