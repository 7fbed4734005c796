//! A Python environment with the examples' dependencies, installed in the build directory.

use std::fs::File;
use std::path::{Path, PathBuf};

use tokio::sync::OnceCell;

use crate::consumers::{EXAMPLES, install};

/// The interpreter. Without Python the test that asks for it fails and says so.
pub(crate) async fn with_libraries() -> &'static Path {
    static PYTHON: OnceCell<PathBuf> = OnceCell::const_new();
    let installed = PYTHON.get_or_init(async || {
        let place = Path::new(env!("CARGO_TARGET_TMPDIR")).join("python");
        // Each test may be a process of its own: one installs, and the others wait for it.
        let lock = File::create(place.with_extension("lock")).unwrap();
        let lock = tokio::task::spawn_blocking(move || lock.lock().map(|()| lock));
        let _lock = lock.await.unwrap().unwrap();
        let (python, done) = (place.join("bin/python3"), place.join("installed"));
        let needs = format!("{EXAMPLES}/python/requirements.txt");
        let wanted = std::fs::read(&needs).unwrap();
        if std::fs::read(&done).ok().as_ref() != Some(&wanted) {
            install("python3", &["-m", "venv", place.to_str().unwrap()]).await;
            install(&python, &["-m", "pip", "install", "--quiet", "-r", &needs]).await;
            std::fs::write(done, wanted).unwrap();
        }
        python
    });
    installed.await
}
