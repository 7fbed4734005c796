//! The plain data that the store returns and the layers above it pass on. No I/O.
//!
//! Users reach the public types through [`crate::admin`].

pub(crate) mod access;
pub(crate) mod adoption;
pub(crate) mod alert;
pub(crate) mod applied;
pub(crate) mod attempt;
pub(crate) mod attention;
pub(crate) mod audit;
pub(crate) mod awaited;
pub(crate) mod backpressure;
pub(crate) mod bulk;
pub(crate) mod capture;
pub(crate) mod count;
pub(crate) mod declarations;
#[cfg(feature = "webhook")]
pub(crate) mod delivery;
pub(crate) mod duration;
pub(crate) mod erasure;
pub(crate) mod event;
pub(crate) mod fleet;
pub(crate) mod group;
pub(crate) mod job;
pub(crate) mod job_context;
pub(crate) mod job_documents;
pub(crate) mod job_search;
pub(crate) mod names;
pub(crate) mod pace;
pub(crate) mod page;
pub(crate) mod periodic;
pub(crate) mod replay;
pub(crate) mod request_key;
pub(crate) mod retention;
pub(crate) mod sample;
pub(crate) mod scan_bounds;
pub(crate) mod session;
pub(crate) mod source;
pub(crate) mod step;
pub(crate) mod subscription;
pub(crate) mod trail;
pub(crate) mod wait;
pub(crate) mod waiting;
pub(crate) mod watch;
