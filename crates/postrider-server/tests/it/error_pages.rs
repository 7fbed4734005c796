//! Errors are pages in the panel and the portal, and JSON in the API.

use reqwest::{RequestBuilder, Response};

use crate::http::Served;
use crate::portal::link;
use crate::program::Program;

async fn browse(request: RequestBuilder) -> Response {
    request.header("accept", "text/html,*/*").send().await.unwrap()
}

/// Requires a page with `status`, and returns its HTML.
async fn page(request: RequestBuilder, status: u16) -> String {
    let response = browse(request).await;
    assert_eq!(response.status(), status, "{response:?}");
    assert_eq!(response.headers()["content-type"], "text/html; charset=utf-8", "{response:?}");
    response.text().await.unwrap()
}

#[tokio::test]
async fn every_panel_error_is_a_page_and_the_api_keeps_json() {
    let served = Served::serve(Program::migrated().await, &["--base-path", "/ops"]).await;
    let form = [("csrf", served.form_proof().await)];
    for prefix in ["", "/ops"] {
        let get = |path: &str| served.client.get(format!("{}{prefix}{path}", served.url));
        let post = |path: &str| served.client.post(format!("{}{prefix}{path}", served.url));
        for (request, status, text) in [
            (get("/no/such/page"), 404, "nothing at this address"),
            (get("/jobs/999"), 404, "999"),
            (get("/jobs/%3Cb%3E"), 400, "<code>&lt;b&gt;</code>"),
            (get("/jobs/1/cancel"), 405, "cannot be opened directly"),
            (post("/keys/release").form(&form), 422, "<code>subscription</code>"),
            (post("/keys/release"), 403, "form has expired"),
            (post("/keys/release").header("sec-fetch-site", "cross-site"), 403, "another web site"),
        ] {
            let page = page(request, status).await;
            assert!(page.contains(text) && page.contains(r#"href="/ops/""#), "{page}");
        }
        assert_eq!(browse(get("/jobs/1/cancel")).await.headers()["allow"], "POST");
        for path in ["/v1", "/v1/nothing", "/v1/jobs/999", "/health/nothing"] {
            let response = browse(get(path)).await;
            assert_eq!(response.headers()["content-type"], "application/problem+json", "{path}");
        }
        let for_a_script = get("/no/such/page").send().await.unwrap();
        assert_eq!(for_a_script.headers()["content-type"], "application/problem+json");
    }
}

#[tokio::test]
async fn portal_errors_keep_the_brand_and_reveal_nothing_of_the_operator() {
    let flags = ["--portal-name=Shop hooks", "--portal-frames=https://app.example"];
    let served = Served::serve(Program::migrated().await, &flags).await;
    let base = link(&served, "acme").await;
    let get = |path: &str| served.client.get(format!("{}{path}", served.url));
    let empty_form = served.client.post(format!("{}{base}/1/secret", served.url));
    let fault = "alter table postrider.event_type rename description to missing";
    served.program.client.batch_execute(fault).await.unwrap();
    let types = base.replace("/endpoints", "/types");
    let server_error = served.get(&types, "").await.status();
    assert!(server_error.is_server_error());
    for (request, status, leads_back) in [
        (get("/portal"), 404, false),
        (get("/portal/x/endpoints"), 403, false),
        (get(&format!("{base}/1/nothing")), 404, true),
        (get(&format!("{base}/999")), 404, true),
        (get(&format!("{base}/1/test")), 405, true),
        (empty_form.form(&[("overlap", "")]), 422, true),
        (get(&types), server_error.as_u16(), true),
    ] {
        let framed = browse(request.try_clone().unwrap()).await;
        assert!(!framed.headers().contains_key("x-frame-options"), "{framed:?}");
        let page = page(request, status).await.to_lowercase();
        assert!(page.contains("shop hooks") && page.contains(&base) == leads_back, "{page}");
        for private in ["postrider", "server log", r#"href="/""#] {
            assert!(!page.contains(private), "{private} in {page}");
        }
    }
}

#[tokio::test]
async fn a_wrong_address_under_the_path_of_the_portal_does_not_lead_to_the_panel() {
    let flags = ["--portal-address", "https://shop.example/hooks"];
    let served = Served::serve(Program::migrated().await, &flags).await;
    for path in ["/hooks", "/hooks/jobs", "/hooks/portal/x", "/portal/x"] {
        let page = page(served.client.get(format!("{}{path}", served.url)), 404).await;
        assert!(page.contains("/hooks/portal/style.css") && !page.contains("Overview"), "{page}");
    }
}
