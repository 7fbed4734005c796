//! The portal's logo is checked at the start, served from the portal's own address, and reloaded.

use nix::sys::signal::Signal;

use crate::http::Served;
use crate::portal::link;
use crate::program::Program;

#[tokio::test]
async fn the_logo_is_checked_served_and_reloaded() {
    let program = Program::migrated().await;
    let file = format!("{}/{}.logo", env!("CARGO_TARGET_TMPDIR"), program.db.name());
    let serve = ["serve", "--portal-logo", &file];
    program.run(&serve).await.code(2).complains("cannot read");
    for (bytes, problem) in [(10, "expected a PNG"), (300_000, "larger than")] {
        std::fs::write(&file, "x".repeat(bytes)).unwrap();
        program.run(&serve).await.code(2).complains(problem);
    }
    std::fs::write(&file, r#"<svg xmlns="http://www.w3.org/2000/svg"/>"#).unwrap();
    let served = Served::serve(program, &["--portal-logo", &file, "--log", "info"]).await;
    let base = link(&served, "acme").await;
    let logo = async |path: &str, content_type: &str| {
        let page = served.client.get(format!("{}{path}", served.url)).header("accept", "text/html");
        let page = page.send().await.unwrap().text().await.unwrap();
        let source = page.split("<img src=\"").nth(1).unwrap().split('"').next().unwrap();
        let headers = served.get(source, "").await.headers().clone();
        assert_eq!(headers["content-type"], content_type);
        assert!(headers["content-security-policy"].to_str().unwrap().contains("sandbox"));
        source.to_owned()
    };
    let first = logo(&base, "image/svg+xml").await;
    std::fs::write(&file, b"\x89PNG").unwrap();
    served.running.signal(Signal::SIGHUP);
    served.running.wait_for("configuration reloaded").await;
    assert_ne!(logo(&base, "image/png").await, first);
    std::fs::remove_file(&file).unwrap();
    served.running.signal(Signal::SIGHUP);
    served.running.wait_for("configuration not reloaded").await;
    logo("/portal/expired/endpoints", "image/png").await;
}
