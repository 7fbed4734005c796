//! Prints the directory of PostgreSQL's programs. With the feature `download`, fetches them first
//! if none are installed.

use std::process::ExitCode;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    match postrider_embedded::find_or_download().await {
        Ok(binaries) => {
            println!("{}", binaries.directory().display());
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}
