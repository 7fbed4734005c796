//! Lists show what their jobs are about, and stay short on a phone.

use crate::browser::Browser;
use crate::http::Served;
use crate::program::Program;

#[tokio::test]
async fn listed_arguments_are_shortened_redacted_and_erased() {
    let served = Served::serve(Program::migrated().await, &["--redact", "email"]).await;
    served.program.ok(&["jobs", "declare", "mail"]).await;
    let jobs = r#"select postrider.enqueue('mail', a, tenant => 'acme') from unnest(array[
        '{"n": 12345678901234567890.10, "email": "eve@example.com"}',
        jsonb_build_object('a', repeat('ü', 3000), 'b', '<i>": \'),
        jsonb_build_object('huge', repeat('x', 200000))]) a"#;
    served.program.client.batch_execute(jobs).await.unwrap();
    let admin = served.token("a", "admin").await;
    let viewer = served.token("v", "viewer").await;
    let list = async |token: &str| {
        served.get("/jobs", token).await.text().await.unwrap().replace("&quot;", "\"")
    };
    let page = list(&viewer).await;
    let masked = r#">n: 12345678901234567890.10, email: "•••"<"#;
    for part in [masked, r#"ü…", b: "&lt;i&gt;\": \\"<"#, "large arguments"] {
        assert!(page.contains(part) && !page.contains("eve@"), "{part}: {page}");
    }
    assert!(list(&admin).await.contains("eve@"));
    let guess = r#"/search?q={"email":"eve@example.com"}"#;
    assert_eq!(served.get(guess, &viewer).await.status(), 403);
    served.program.ok(&["erase", "--tenant", "acme"]).await;
    assert!(!list(&admin).await.contains("eve@"));
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn fifty_rows_are_short_on_a_phone_and_a_refresh_keeps_what_was_unfolded() {
    let served = Served::start().await;
    served.program.ok(&["jobs", "declare", "mail"]).await;
    served.program.ok(&["types", "declare", "order.placed"]).await;
    let fill = "select postrider.enqueue('mail', to_jsonb(array_fill(n, '{40}'))),
        postrider.record('order.placed', repeat('order', 20), '{}', tenant => 'acme')
        from generate_series(1, 50) n";
    served.program.client.batch_execute(fill).await.unwrap();
    let browser = Browser::start(&served.url).await;
    browser.resize(390, 844).await;
    for path in ["/events", "/jobs"] {
        browser.open(path).await;
        let height = browser.run("return document.documentElement.scrollHeight").await;
        assert!((2000..4000).contains(&height.as_i64().unwrap()), "{path}: {height}");
    }
    // Each response differs from the last, and has one open and one closed part.
    let stub = "let count = 0; window.fetch = async () => new Response(`<div id=jobs data-live>
        <details id=a><summary>A</summary></details>
        <details id=b open><summary>B</summary></details>${count++}</div>`)";
    let refresh = "return (async () => {
        while (busy) await new Promise(requestAnimationFrame);
        const old = document.querySelector('#jobs');
        await refresh();
        return `${old.isConnected} ${a.open} ${b.open} ${focusedDetails()}` })()";
    browser.run(stub).await;
    assert_eq!(browser.run(refresh).await, "false false true false");
    browser.click("//summary[.='A']").await;
    browser.click("//summary[.='B']").await;
    assert_eq!(browser.run(refresh).await, "false true false b");
    browser.close().await;
}
