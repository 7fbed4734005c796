//! Archives order events with a custom sink: `DATABASE_URL=… cargo run -- orders.ndjson`.

mod file;

use postrider::Schema;
use postrider::admin::Admin;
use postrider::prelude::*;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let path = std::env::args().nth(1).ok_or("usage: custom-sink FILE")?;
    let database = Database::new(&std::env::var("DATABASE_URL")?)?;

    let file = file::sink_type()?;
    let admin = Admin::connect(&database, &Schema::default()).await?.with_sinks([file.clone()]);
    let archive = Subscription::new("archive", ["order.**"])?.sink(file.kind, [("path", path)]);
    admin.declare_subscriptions(&[archive]).await?;
    let engine = Engine::builder(database).strict(true).sink(file).start().await?;

    let stop = stop_signal();
    eprintln!("archiving order events until Ctrl-C");
    Ok(engine.run_until(stop).await?)
}
