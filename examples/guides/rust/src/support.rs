//! What the examples share, and the manual does not show.

use std::time::Duration;

use anyhow::Result;
use postrider::testing::Testing;
use postrider::{Database, Schema};
use sqlx::PgPool;

/// Returns the application's pool.
pub(crate) async fn pool() -> Result<PgPool> {
    Ok(PgPool::connect(&std::env::var("DATABASE_URL")?).await?)
}

/// Lets time pass for delays, sleeps and backoffs.
pub(crate) async fn advance(time: Duration) -> Result<()> {
    let database = Database::new(&std::env::var("DATABASE_URL")?)?;
    Testing::new(&database, &Schema::default()).advance_time(time).await?;
    Ok(())
}
