//! A statement, and the macro that turns the list of statements into a struct.

use std::sync::OnceLock;

use tokio_postgres::types::Type;

use crate::Schema;

/// A statement and the types of its parameters.
#[derive(Debug)]
pub(crate) struct Statement {
    pub(crate) name: &'static str,
    pub(crate) text: String,
    pub(crate) types: &'static [Type],
    template: &'static str,
    partitioned_tables: OnceLock<Vec<&'static str>>,
}

impl Statement {
    pub(super) fn new(
        name: &'static str,
        template: &'static str,
        types: &'static [Type],
        schema: &Schema,
    ) -> Self {
        let text = schema.render(template);
        Self { name, text, types, template, partitioned_tables: OnceLock::new() }
    }

    /// The tables of which the statement may lock every daily partition. An insert locks only the
    /// partitions that it writes.
    pub(crate) fn partitioned_tables(&self) -> &[&'static str] {
        self.partitioned_tables.get_or_init(|| {
            let mut tables = Vec::new();
            let mut before = "";
            for word in self.template.split([' ', '\n', ',', '(', ')']) {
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

macro_rules! statements {
    ($($(#[$doc:meta])* $name:ident: [$($file:literal),+] ($($type:ident),*);)+) => {
        /// The statements by name.
        #[derive(Debug)]
        pub(crate) struct Statements { $($(#[$doc])* pub(crate) $name: Statement,)+ }

        impl Statements {
            /// Renders all statements for `schema`.
            pub(crate) fn new(schema: &Schema) -> Self {
                Self { $($name: Statement::new(
                    stringify!($name),
                    concat!($(include_str!(concat!("../sql/queries/", $file, ".sql"))),+),
                    { const TYPES: &[Type] = &[$(Type::$type),*]; TYPES },
                    schema,
                ),)+ }
            }

            /// Returns the statements for `schema` that this process already has, or new ones. They
            /// take much memory, and a fleet has a store for each of its databases.
            pub(crate) fn shared(schema: &Schema) -> std::sync::Arc<Self> {
                use std::sync::{Arc, Mutex, PoisonError, Weak};
                static IN_USE: Mutex<Vec<(Schema, Weak<Statements>)>> = Mutex::new(Vec::new());
                let mut in_use = IN_USE.lock().unwrap_or_else(PoisonError::into_inner);
                in_use.retain(|(_, statements)| statements.strong_count() > 0);
                let known = in_use.iter().find(|(of, _)| of == schema);
                known.and_then(|(_, statements)| statements.upgrade()).unwrap_or_else(|| {
                    let statements = Arc::new(Self::new(schema));
                    in_use.push((schema.clone(), Arc::downgrade(&statements)));
                    statements
                })
            }

            /// Returns all statements, for tests that prepare each one.
            pub(crate) fn all(&self) -> Vec<&Statement> {
                vec![$(&self.$name),+]
            }
        }

        /// The files of each statement.
        pub(crate) const FILES: &[(&str, &[&str])] = &[$((stringify!($name), &[$($file),+])),+];
    };
}

pub(super) use statements;
