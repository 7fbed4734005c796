//! The `postrider` binary: combines the command line with the panel that it serves.

use std::process::ExitCode;

fn main() -> ExitCode {
    postrider_cli::main(postrider_panel::PAGES)
}
