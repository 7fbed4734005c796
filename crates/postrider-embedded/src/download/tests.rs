//! Downloads from a local registry, whose programs are shell scripts.

use super::*;
use flate2::{Compression, write::GzEncoder};
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::os::unix::fs::MetadataExt as _;

const WORKS: &str = "#!/bin/sh\necho 'postgres (PostgreSQL) 17.10'\n";
const LACKS_A_LIBRARY: &str = "#!/bin/sh\necho 'libxml2.so.2: cannot open' >&2\nexit 127\n";
const LACKS_ITS_LOADER: &str = "#!/absent/ld-linux.so.2\n";

/// A temporary cache.
struct Cache(PathBuf);

impl Cache {
    fn new() -> Self {
        Self(std::env::temp_dir().join(format!("postrider-fetch-{}", random::hex(6))))
    }

    fn path(&self, file: &str) -> PathBuf {
        self.0.join(MAJOR).join(file)
    }

    fn provide(&self, package: Package) -> Result<Binaries, String> {
        provide(&self.0.join(MAJOR), || vec![Ok(boxed(package))])
    }

    fn provide_offline(&self) -> Result<Binaries, String> {
        provide(&self.0.join(MAJOR), || vec![Err("offline".to_owned())])
    }

    /// Adds the download of an earlier release, which has no list of its files.
    fn add_earlier(&self, postgres: &str) {
        archive::unpack(&archive(WORKS, postgres), &self.0.join(MAJOR)).unwrap();
        fs::remove_file(self.path("contents.txt")).unwrap();
    }

    fn entries(&self) -> usize {
        fs::read_dir(&self.0).unwrap().count()
    }
}

impl Drop for Cache {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// Builds an archive with the layout of the npm package.
fn archive(initdb: &str, postgres: &str) -> Vec<u8> {
    packed(&[
        ("package/package.json", "{}"),
        ("package/native/bin/initdb", initdb),
        ("package/native/bin/postgres", postgres),
        ("package/native/lib/libpq.so.5.17", "Linux"),
        ("package/native/lib/libz.1.3.2.dylib", "macOS"),
        ("package/native/share/postgres.bki", "catalog"),
    ])
}

fn packed(files: &[(&str, &str)]) -> Vec<u8> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (path, content) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o700);
        archive.append_data(&mut header, path, content.as_bytes()).unwrap();
    }
    archive.into_inner().unwrap().finish().unwrap()
}

/// Serves `archive` once, as a mirror that asks for a login.
fn served(archive: Vec<u8>) -> Package {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let registry = format!("http://ada:hunter2@{}/npm/", listener.local_addr().unwrap());
    let package =
        Package { registry, name: "any", digest: source::digest(&archive), needs: "glibc 9" };

    std::thread::spawn(move || {
        answer(&listener, |head| {
            let is_known = head[0].starts_with("GET /npm/@embedded-postgres/any/-/any-17.")
                && head.iter().any(|line| line.ends_with("Basic YWRhOmh1bnRlcjI="));
            is_known.then_some(&archive)
        });
    });
    package
}

/// Serves an archive with GitHub's layout, and the digest file that `describe` writes.
fn released(describe: fn(&str) -> String) -> Release {
    let archive =
        packed(&[("postgresql-17/bin/initdb", WORKS), ("postgresql-17/bin/postgres", WORKS)]);
    let digest_file = describe(&source::digest(&archive)).into_bytes();

    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/postgresql.tar.gz", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for _ in 0..2 {
            answer(&listener, |head| {
                Some(if head[0].contains(".sha256") { &digest_file } else { &archive })
            });
        }
    });
    Release { url }
}

/// Answers one request with the body that `choose` gives for the lines of its head, or with 404.
fn answer<'a>(listener: &TcpListener, choose: impl FnOnce(&[String]) -> Option<&'a Vec<u8>>) {
    let (mut stream, _) = listener.accept().unwrap();
    let lines = BufReader::new(&stream).lines().map(Result::unwrap);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();

    let (status, body) = choose(&head).map_or((404, &[][..]), |body| (200, body.as_slice()));
    write!(stream, "HTTP/1.1 {status} \r\ncontent-length: {}\r\n\r\n", body.len()).unwrap();
    stream.write_all(body).unwrap();
}

fn working() -> Package {
    served(archive(WORKS, WORKS))
}

#[test]
fn a_download_is_public_has_library_links_and_is_used_again() {
    let cache = Cache::new();
    let binaries = cache.provide(working()).unwrap();
    assert_eq!(binaries.postgres(), cache.path("bin/postgres"));

    for path in ["", "bin", "bin/postgres"] {
        assert_eq!(cache.path(path).metadata().unwrap().mode() & 0o777, 0o755, "{path}");
    }
    for link in ["lib/libpq.so.5", "lib/libz.1.dylib", "lib/libz.dylib"] {
        assert!(cache.path(link).is_file(), "{link}");
    }

    assert_eq!(cache.provide_offline(), Ok(binaries));
    assert_eq!(cache.entries(), 1);
}

#[test]
fn a_failed_transfer_names_the_settings_but_not_the_password() {
    let cache = Cache::new();
    for (package, problem) in [
        (Package { digest: "00".repeat(32), ..working() }, "is corrupt"),
        (Package { name: "unknown", ..working() }, "404"),
        (Package { registry: "ada:hunter2@not a URL".into(), ..working() }, "from not a URL"),
    ] {
        let error = cache.provide(package).unwrap_err();
        assert!(error.contains(problem) && error.contains("NPM_CONFIG_REGISTRY"), "{error}");
        assert!(!error.contains("hunter2"), "{error}");
        assert_eq!(cache.entries(), 0);
    }
}

#[test]
fn a_download_that_cannot_load_is_explained_and_not_kept() {
    let cache = Cache::new();
    for (initdb, postgres, cause) in [
        (WORKS, LACKS_A_LIBRARY, "libxml2.so.2"),
        (LACKS_A_LIBRARY, WORKS, "`initdb --version` failed"),
        (WORKS, LACKS_ITS_LOADER, "its loader is missing"),
    ] {
        let error = cache.provide(served(archive(initdb, postgres))).unwrap_err();
        assert!(error.contains(cause) && error.contains("It needs glibc 9"), "{error}");
        assert_eq!(cache.entries(), 0);
    }
}

#[test]
fn github_serves_if_the_package_does_not_and_its_digest_is_checked() {
    let provided = |describe| {
        let cache = Cache::new();
        let package = served(archive(WORKS, LACKS_ITS_LOADER));
        let sources = vec![Ok(boxed(package)), Ok(boxed(released(describe)))];
        provide(&cache.0.join(MAJOR), || sources).map(|_| cache.entries())
    };

    assert_eq!(provided(|digest| format!("{}  a.tar.gz\n", digest.to_uppercase())), Ok(1));
    assert_eq!(provided(|digest| format!("SHA256 hash of a.tar.gz:\r\n{digest}\r\n")), Ok(1));

    let error = provided(|_| "00".repeat(32)).unwrap_err();
    assert!(error.contains("its loader is missing") && error.contains("is corrupt"), "{error}");
}

#[test]
fn a_cache_that_cannot_be_written_is_named() {
    let cache = Cache::new();
    fs::write(&cache.0, "not a directory").unwrap();
    let error = cache.provide(working()).unwrap_err();
    fs::remove_file(&cache.0).unwrap();

    assert!(error.contains(cache.0.to_str().unwrap()) && error.contains("writable"), "{error}");
}

#[test]
fn the_download_of_an_earlier_release_is_used_if_it_loads_and_otherwise_deleted() {
    let cache = Cache::new();
    cache.add_earlier(WORKS);
    cache.provide_offline().unwrap();

    cache.add_earlier(LACKS_A_LIBRARY);
    cache.provide(working()).unwrap();
    assert_eq!(cache.entries(), 1);

    cache.add_earlier(LACKS_A_LIBRARY);
    assert_eq!(cache.provide_offline(), Err("no source worked:\n- offline".to_owned()));
    assert_eq!(cache.entries(), 0);
}

#[test]
fn a_copy_with_a_missing_or_truncated_file_is_downloaded_again() {
    let cache = Cache::new();
    let catalog = cache.path("share/postgres.bki");
    cache.provide(working()).unwrap();

    fs::remove_file(&catalog).unwrap();
    cache.provide(working()).unwrap();
    assert_eq!(fs::read_to_string(&catalog).unwrap(), "catalog");

    fs::write(&catalog, "").unwrap();
    cache.provide(working()).unwrap();
    assert_eq!(fs::read_to_string(&catalog).unwrap(), "catalog");
}

#[test]
fn a_linux_has_glibc_if_it_has_the_loader_and_is_not_alpine() {
    let root = Cache::new();
    let add = |file: &str| {
        let path = root.0.join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "").unwrap();
    };

    add("lib/ld-musl-x86_64.so.1");
    assert!(!has_glibc(&root.0));

    add("lib64/ld-linux-x86-64.so.2");
    assert!(has_glibc(&root.0));

    add("etc/alpine-release");
    assert!(!has_glibc(&root.0));
}
