//! The statements of `sql/queries`, which the store prepares and runs.
#![cfg_attr(not(feature = "webhook"), allow(dead_code, reason = "webhooks run the rest"))]

use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};

use tokio_postgres::types::{ToSql, Type};

use super::Texts;
use crate::Schema;

include!(concat!(env!("OUT_DIR"), "/queries.rs"));

/// The value of one parameter.
pub(crate) type Param<'a> = &'a (dyn ToSql + Sync);

/// One file of `sql/queries`, compiled.
#[derive(Debug)]
pub(crate) struct Statement {
    /// Its position in [`ALL`].
    index: usize,
    pub(crate) name: &'static str,
    template: &'static str,
    /// The names of its parameters, in the order of their numbers.
    pub(crate) parameters: &'static [&'static str],
    pub(crate) types: &'static [Type],
    /// Whether its last parameter is the shift of the clock.
    uses_clock: bool,
    /// The name of the function that runs it behind a pooler, if it is frequent.
    pub(crate) function: Option<&'static str>,
    partitioned_tables: OnceLock<Vec<&'static str>>,
}

impl Statement {
    /// The tables of which the statement may lock every daily partition. An insert locks only the
    /// partitions that it writes.
    pub(crate) fn partitioned_tables(&self) -> &[&'static str] {
        self.partitioned_tables.get_or_init(|| {
            let mut tables = Vec::new();
            let mut before = "";

            let words = self.template.split([' ', '\n', ',', '(', ')']);
            for word in words.filter(|word| !word.is_empty()) {
                match word.strip_prefix("{schema}.").unwrap_or_default() {
                    _ if matches!(before, "into" | "only") => {}
                    "job_history" => tables.extend(["job_completed", "job_discarded"]),
                    table @ ("event" | "fanout" | "job_completed" | "job_discarded"
                    | "job_attempt") => tables.push(table),
                    _ => {}
                }
                before = word;
            }
            tables
        })
    }
}

/// The struct of a statement.
pub(crate) trait Named {
    /// The statement's position in [`ALL`].
    const INDEX: usize;

    /// Returns the statement, for a caller that does not have its values yet.
    fn statement() -> &'static Statement {
        &ALL[Self::INDEX]
    }
}

/// A statement with the values of its parameters. Each statement's struct converts into this.
#[derive(Clone)]
pub(crate) struct Query<'a> {
    pub(crate) statement: &'static Statement,
    values: Vec<Param<'a>>,
}

impl<'a> Query<'a> {
    fn new(statement: &'static Statement, values: &[Param<'a>]) -> Self {
        Self { statement, values: values.to_vec() }
    }

    /// Returns all values in the order of their numbers, given the clock's shift in microseconds.
    pub(crate) fn params<'b>(&'b self, clock_shift: &'b i64) -> Vec<Param<'b>> {
        let clock = self.statement.uses_clock.then_some(clock_shift as Param<'b>);
        self.values.iter().copied().chain(clock).collect()
    }

    /// Returns the [`Query::params`] with their types, for a statement that is not prepared.
    pub(crate) fn typed<'b>(&'b self, clock_shift: &'b i64) -> Vec<(Param<'b>, Type)> {
        self.params(clock_shift).into_iter().zip(self.statement.types.iter().cloned()).collect()
    }
}

/// The texts of the statements for one schema.
#[derive(Debug)]
pub(crate) struct QueryTexts(Texts);

impl QueryTexts {
    /// Returns the texts for `schema` that this process already has, or new ones. They take much
    /// memory, and a fleet has a store for each of its databases.
    pub(crate) fn shared(schema: &Schema) -> Arc<Self> {
        static IN_USE: Mutex<Vec<Weak<QueryTexts>>> = Mutex::new(Vec::new());
        let mut in_use = IN_USE.lock().unwrap_or_else(PoisonError::into_inner);
        in_use.retain(|texts| texts.strong_count() > 0);

        let known = in_use.iter().filter_map(Weak::upgrade).find(|texts| texts.0.schema == *schema);
        known.unwrap_or_else(|| {
            let texts = Arc::new(Self(Texts::new(schema, ALL.len())));
            in_use.push(Arc::downgrade(&texts));
            texts
        })
    }

    pub(crate) fn of(&self, statement: &Statement) -> &str {
        self.0.get(statement.index, statement.template)
    }
}
