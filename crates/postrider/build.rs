//! Compiles the SQL in `sql` into statements with numbered parameters, and their Rust bindings.

use std::error::Error;
use std::path::{Path, PathBuf};

use postrider_sql::{FOLDERS, Sources, call_bindings, query_bindings};

fn main() {
    for folder in FOLDERS {
        println!("cargo::rerun-if-changed=sql/{folder}");
    }

    if let Err(error) = compile() {
        println!("cargo::error={error}");
    }
}

fn compile() -> Result<(), Box<dyn Error>> {
    let compiled = Sources::read(Path::new("sql"))?.compile()?;
    if let Some(unused) = compiled.unused.first() {
        return Err(unused.as_str().into());
    }

    let out = PathBuf::from(std::env::var("OUT_DIR")?);
    for (path, text) in compiled.texts() {
        let file = out.join(path);
        std::fs::create_dir_all(file.parent().unwrap_or(&out))?;
        std::fs::write(file, text)?;
    }

    std::fs::write(out.join("frequent.sql"), compiled.frequent_functions())?;
    std::fs::write(out.join("queries.rs"), query_bindings(&compiled.queries))?;
    std::fs::write(out.join("calls.rs"), call_bindings(&compiled.calls))?;
    Ok(())
}
