//! Tells apart the databases of a fleet, whose jobs share one pipe and have the same numbers.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::engine::consume::consumer::JobInput;
use crate::{Fleet, FleetDatabase};

/// The database of a job. It has no `Debug`, because its URL may contain a password.
#[derive(Serialize)]
pub(crate) struct Origin {
    #[serde(serialize_with = "as_text")]
    name: Arc<str>,
    /// `None` for the main database, which the worker has chosen itself.
    #[serde(flatten)]
    address: Option<Address>,
}

#[derive(Serialize)]
struct Address {
    host: String,
    port: u16,
    dbname: String,
    url: Option<String>,
}

impl Origin {
    pub(super) fn of(listed: Option<&FleetDatabase>) -> Self {
        let address = listed.map(|listed| {
            let (host, port, dbname) = listed.address();
            let url = listed.url().map(str::to_owned);
            Address { host: host.to_owned(), port, dbname: dbname.to_owned(), url }
        });
        Self { name: listed.map_or(Fleet::MAIN, FleetDatabase::name).into(), address }
    }
}

fn as_text<S: Serializer>(text: &str, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(text)
}

/// A job's id on the pipe: its number, or in a fleet `NAME:NUMBER`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct PipeJobId {
    database: Option<Arc<str>>,
    pub(super) number: i64,
}

impl PipeJobId {
    pub(super) fn of(job: &JobInput, origin: Option<&Origin>) -> Self {
        Self { database: origin.map(|origin| Arc::clone(&origin.name)), number: job.lease.job_id }
    }
}

impl fmt::Display for PipeJobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.database {
            Some(database) => write!(f, "{database}:{}", self.number),
            None => write!(f, "{}", self.number),
        }
    }
}

impl Serialize for PipeJobId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.database {
            Some(_) => serializer.collect_str(self),
            None => serializer.serialize_i64(self.number),
        }
    }
}

impl<'de> Deserialize<'de> for PipeJobId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum Given {
            Number(i64),
            Named(String),
        }

        let id = Given::deserialize(deserializer).ok().and_then(|given| match given {
            Given::Number(number) => Some(Self { database: None, number }),
            Given::Named(text) => {
                let (database, number) = text.split_once(':')?;
                Some(Self { database: Some(database.into()), number: number.parse().ok()? })
            }
        });
        id.ok_or_else(|| de::Error::custom("`id` must be as in the job's line"))
    }
}
