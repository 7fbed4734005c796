//! The examples of docs/application/following.md.

use std::time::Duration;

use anyhow::{Result, bail};
// [start result]
use postrider::job::OutputError;
// [end result]
// [start declare]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end declare]
use crate::support::pool;

// [start declare]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "report.build", output = Report)]
struct Sales {
    year: i32,
}

#[derive(Serialize, Deserialize)]
struct Report {
    url: String,
}

async fn build_report(job: Job<Sales>) -> Result<Report> {
    for quarter in 1..=4 {
        // Add up the quarter's orders here.
        job.workflow().report_progress(&(quarter * 25)).await?;
    }
    Ok(Report { url: format!("/reports/{}.pdf", job.arguments.year) })
}

fn worker(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).job(build_report)
}
// [end declare]

// [start request]
async fn request_report(pool: &PgPool, year: i32) -> Result<JobHandle<Sales>> {
    let mut tx = pool.begin().await?;
    let job = Sales { year }.request().key(format!("report:{year}")).enqueue(&mut tx).await?;
    tx.commit().await?;
    Ok(job)
}
// [end request]

// [start result]
fn follower(pool: &PgPool) -> Result<Follower> {
    Ok(Follower::with_pool(pool)?)
}

async fn await_report(follower: &Follower, job: &JobHandle<Sales>) -> Result<String> {
    match follower.output(job, Duration::from_secs(30)).await {
        Ok(report) => Ok(format!("download {}", report.url)),
        Err(OutputError::Failed { .. }) => Ok("the report has failed".into()),
        Err(OutputError::TimedOut) => Ok("the report is not ready yet".into()),
        Err(error) => Err(error.into()),
    }
}
// [end result]

// [start status]
async fn show_progress(pool: &PgPool, year: i32) -> Result<()> {
    let recorder = Recorder::default();
    let mut db = pool.acquire().await?;
    let key = format!("report:{year}");
    let Some(job_id) = recorder.find_job(&mut db, Sales::KIND, &key, "").await? else {
        return Ok(());
    };

    let job = JobHandle::<Sales>::new(job_id);
    if let Some(status) = recorder.job_status(&mut db, job.as_job()).await? {
        let percent = status.progress.as_deref().map_or("0", |json| json.get());
        println!("{}: {percent}%", status.state.as_str());
    }
    Ok(())
}
// [end status]

async fn result(pool: &PgPool) -> Result<()> {
    worker(pool).declare_only().await?;
    let job = request_report(pool, 2026).await?;
    worker(pool).run_due().await?;
    println!("{}", await_report(&follower(pool)?, &job).await?);
    Ok(())
}

async fn too_early(pool: &PgPool) -> Result<()> {
    let mut tx = pool.begin().await?;
    let job = Sales { year: 2025 }.enqueue(&mut tx).await?;
    if let Err(error) = await_report(&follower(pool)?, &job).await {
        println!("{error}");
    }
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "result" => result(pool).await?,
        "progress" => show_progress(pool, 2026).await?,
        "too-early" => too_early(pool).await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
