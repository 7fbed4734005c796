//! The values that the application gives its handlers, by their type.

use std::any::{Any, TypeId, type_name};
use std::collections::HashMap;
use std::sync::Arc;

#[cfg(feature = "sqlx")]
use super::transaction::{JobTransaction, Lender};

/// The shared state of an engine's handlers.
#[derive(Clone, Default)]
pub(crate) struct States {
    values: HashMap<TypeId, Arc<dyn Any + Send + Sync>>,
    /// Begins transactions in the sqlx pool among the values.
    #[cfg(feature = "sqlx")]
    pub(super) lender: Option<Arc<Lender>>,
}

impl States {
    /// Adds a value. Returns false, and changes nothing, if there is one of its type.
    pub(crate) fn add<S: Clone + Send + Sync + 'static>(&mut self, state: S) -> bool {
        if self.values.contains_key(&TypeId::of::<S>()) {
            return false;
        }

        let state: Arc<dyn Any + Send + Sync> = Arc::new(state);
        #[cfg(feature = "sqlx")]
        if let Some(pool) = state.downcast_ref::<sqlx::PgPool>() {
            self.lender = Some(Arc::new(Lender::new(pool)));
        }
        self.values.insert(TypeId::of::<S>(), state);
        true
    }

    /// Whether there is what a parameter needs.
    pub(crate) fn meets(&self, need: Need) -> bool {
        self.values.contains_key(&need.id)
    }
}

/// The state that one parameter of a handler needs.
#[derive(Clone, Copy)]
pub(crate) struct Need {
    id: TypeId,
    /// The name of the state's type.
    pub(crate) name: &'static str,
    /// Whether the parameter is a transaction in that state, which is a pool.
    pub(crate) is_transaction: bool,
}

impl Need {
    fn of<S: 'static>() -> Self {
        Self { id: TypeId::of::<S>(), name: type_name::<S>(), is_transaction: false }
    }
}

/// What the parameters of one call are taken from.
pub(crate) struct Supply<'a> {
    states: &'a States,
    #[cfg(feature = "sqlx")]
    pub(super) transaction: Option<JobTransaction>,
}

impl<'a> Supply<'a> {
    pub(super) fn of(states: &'a States) -> Self {
        Self {
            states,
            #[cfg(feature = "sqlx")]
            transaction: None,
        }
    }
}

/// The type of a handler's parameter.
pub(crate) trait Supplied: Sized {
    fn need() -> Need;

    fn take(supply: &mut Supply<'_>) -> Option<Self>;
}

impl<S: Clone + Send + Sync + 'static> Supplied for S {
    fn need() -> Need {
        Need::of::<S>()
    }

    fn take(supply: &mut Supply<'_>) -> Option<Self> {
        supply.states.values.get(&TypeId::of::<S>())?.downcast_ref().cloned()
    }
}

#[cfg(feature = "sqlx")]
impl Supplied for JobTransaction {
    fn need() -> Need {
        Need { is_transaction: true, ..Need::of::<sqlx::PgPool>() }
    }

    fn take(supply: &mut Supply<'_>) -> Option<Self> {
        supply.transaction.take()
    }
}
