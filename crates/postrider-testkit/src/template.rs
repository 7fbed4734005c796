//! Template databases: prepared once, copied for each test.
//!
//! A template is prepared under a temporary name and then renamed, so one with its final name is
//! always complete. An advisory lock ensures that only one process does the work.

use crate::connection::{execute, returns_row};
use crate::url::with_database;
use tokio_postgres::Client;

/// Creates the template for `key` if it does not exist, and returns its name.
pub(crate) async fn ensure<F>(
    maintenance: &Client,
    server_url: &str,
    key: &str,
    prepare: F,
) -> String
where
    F: AsyncFnOnce(String),
{
    let digest = digest(key);
    let name = format!("template_{digest:016x}");
    if exists(maintenance, &name).await {
        return name;
    }

    // A session lock is released on disconnect, even if `prepare` panics.
    let lock = digest.cast_signed();
    execute(maintenance, &format!("select pg_advisory_lock('{lock}')")).await;

    if !exists(maintenance, &name).await {
        let unfinished = format!("unfinished_{digest:016x}");
        let drop = format!("drop database if exists {unfinished} with (force)");
        execute(maintenance, &drop).await;
        execute(maintenance, &format!("create database {unfinished}")).await;
        prepare(with_database(server_url, &unfinished)).await;
        finish(maintenance, &unfinished, &name).await;
    }

    execute(maintenance, &format!("select pg_advisory_unlock('{lock}')")).await;
    name
}

/// Gives the database its final name. Sessions prevent renaming and copying, so this first blocks
/// new sessions and terminates the open ones.
async fn finish(maintenance: &Client, unfinished: &str, name: &str) {
    execute(maintenance, &format!("alter database {unfinished} allow_connections false")).await;

    let end_sessions = format!(
        "select pg_terminate_backend(pid) from pg_stat_activity where datname = '{unfinished}'"
    );
    execute(maintenance, &end_sessions).await;

    // The rename waits up to 5 s for the sessions to exit.
    execute(maintenance, &format!("alter database {unfinished} rename to {name}")).await;
}

async fn exists(maintenance: &Client, name: &str) -> bool {
    returns_row(maintenance, &format!("select 1 from pg_database where datname = '{name}'")).await
}

/// Computes 64-bit FNV-1a. Unlike the standard library's hashers, it is stable across processes and
/// builds. Keys come from tests, so deliberate collisions are not a concern.
fn digest(key: &str) -> u64 {
    key.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_digest_matches_the_published_test_vectors() {
        assert_eq!(digest(""), 0xcbf2_9ce4_8422_2325);
        assert_eq!(digest("a"), 0xaf63_dc4c_8601_ec8c);
        assert_eq!(digest("foobar"), 0x8594_4171_f739_67e8);
    }
}
