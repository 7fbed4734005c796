//! The address of the OAuth provider, and the tokens that it has issued.

use std::cell::RefCell;
use std::collections::BTreeMap;

use postrider_checker::Micros;

/// The state of the provider.
#[derive(Default)]
pub(crate) struct Provider {
    pub(crate) url: RefCell<String>,
    /// The client of each token, and the time until which the token is valid.
    pub(crate) tokens: RefCell<BTreeMap<String, (String, Micros)>>,
}
