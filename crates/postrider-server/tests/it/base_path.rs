//! The panel, the portal and the API behind a proxy that publishes them under a path.

use std::collections::BTreeSet;

use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::{Value, json};

use crate::endpoints::{deliveries, receiver};
use crate::http::{Served, proof_in, read_json};
use crate::program::Program;

/// Sends requests the way a proxy forwards them.
struct Proxy<'a> {
    served: &'a Served,
    base: &'a str,
    strips: bool,
}

impl Proxy<'_> {
    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let rest = path.strip_prefix(self.base).filter(|rest| rest.starts_with('/'));
        let rest = rest.unwrap_or_else(|| panic!("{path} leads out of {}", self.base));
        let url = format!("{}{}", self.served.url, if self.strips { rest } else { path });
        self.served.client.request(method, url).header("accept", "text/html")
    }

    /// Follows every link from `start`, and returns the paths of all links and forms.
    async fn crawl(&self, start: &str) -> BTreeSet<String> {
        let mut pending = vec![start.to_owned()];
        let mut seen = BTreeSet::new();
        while let Some(path) = pending.pop() {
            let response = self.request(Method::GET, &path).send().await.unwrap();
            assert_eq!(response.status(), StatusCode::OK, "{path}");
            let page = response.text().await.unwrap();
            assert!(!page.contains("url(/"), "{path} has a URL that gets no base path");
            // Every quoted path counts: in any attribute, script or style sheet.
            for (at, _) in page.match_indices("\"/") {
                let link = page[at + 1..].split('"').next().unwrap().replace("&amp;", "&");
                let is_input = ["value=", "placeholder="].iter().any(|a| page[..at].ends_with(a));
                if is_input || link.starts_with("/>") {
                    continue;
                }
                assert!(link.starts_with(&format!("{}/", self.base)), "{path} leads to {link}");
                let is_form = page[..at].ends_with("action=");
                if seen.insert((shape(&link), is_form)) && !is_form {
                    pending.push(link);
                }
            }
        }
        seen.into_iter().map(|(link, _)| link).collect()
    }
}

/// A link without the filters after the first, whose combinations all lead to the same pages.
fn shape(link: &str) -> String {
    link.split('&').next().unwrap().to_owned()
}

/// Fills the instance so that every kind of page exists.
async fn fill(served: &Served) {
    served.program.client.batch_execute(crate::panel::FILL).await.unwrap();
    served.post("/v1/types", "", &json!([{ "name": "a.b", "exposure": "external" }])).await;
    let (_receiver, url) = receiver(served, &[]).await;
    let endpoint = json!({ "url": url, "types": ["a.b"] });
    let (_, endpoint) = read_json(served.post("/v1/endpoints", "", &endpoint).await).await;
    served.post("/v1/events", "", &json!({ "type": "a.b", "subject": "s" })).await;
    deliveries(served, &endpoint["id"], "completed", 1).await;
}

async fn portal_link(served: &Served) -> String {
    let (_, link) = read_json(served.post("/v1/portal/links", "", &json!({})).await).await;
    link["url"].as_str().unwrap().to_owned()
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn every_link_stays_under_the_path_whether_or_not_the_proxy_strips_it() {
    let flags = ["--base-path", "/ops/bus", "--portal-address", "https://shop.example/hooks"];
    let served = Served::serve(Program::migrated().await, &flags).await;
    fill(&served).await;
    let link = portal_link(&served).await;
    let link = link.strip_prefix("https://shop.example").unwrap();
    let form = [("csrf", served.form_proof().await)];
    for strips in [true, false] {
        let panel = Proxy { served: &served, base: "/ops/bus", strips };
        let portal = Proxy { served: &served, base: "/hooks", strips };
        for (proxy, start, expected) in [
            (&panel, "/ops/bus/", ["/jobs/all", "/sinks/", "/deliveries/", "/requeue"]),
            (&portal, link, ["/style.css", "/panel.js", "/deliveries/", "/secret"]),
        ] {
            let links = proxy.crawl(start).await;
            for part in expected {
                assert!(links.iter().any(|link| link.contains(part)), "{part} in {links:#?}");
            }
        }
        let pause = panel.request(Method::POST, "/ops/bus/periodic/nightly/pause").form(&form);
        let paused = pause.send().await.unwrap();
        assert_eq!(paused.headers()["location"], "/ops/bus/periodic?did=paused");
        let missing = panel.request(Method::GET, "/ops/bus/jobs/999").send().await.unwrap();
        assert!(missing.text().await.unwrap().contains("href=\"/ops/bus/\""));
        let document = panel.request(Method::GET, "/ops/bus/v1/openapi.json").send().await;
        let document: Value = document.unwrap().json().await.unwrap();
        assert_eq!(document["servers"], json!([{ "url": "/ops/bus" }]));
    }
}

#[tokio::test]
async fn a_browser_that_drops_secure_cookies_signs_in_on_localhost_or_learns_why_not() {
    let served = Served::serve(Program::migrated().await, &["--base-path", "/ops"]).await;
    let token = served.token("alice", "viewer").await;
    let proxy = Proxy { served: &served, base: "/ops", strips: false };
    let get = async |path: &str, cookie: &str| {
        proxy.request(Method::GET, path).header("cookie", cookie).send().await.unwrap()
    };
    let post = |path| proxy.request(Method::POST, path).header("origin", &served.url);
    assert_eq!(get("/ops/jobs", "").await.headers()["location"], "/ops/sign-in?next=%2Fjobs");
    let form = [("csrf", &*served.form_proof().await), ("token", &token), ("next", "/jobs")];
    let signed_in = post("/ops/sign-in").form(&form).send().await.unwrap();
    let cookies = signed_in.headers().get_all("set-cookie").iter();
    let cookies: Vec<&str> = cookies.map(|cookie| cookie.to_str().unwrap()).collect();
    assert!(cookies.iter().all(|cookie| cookie.contains("; Path=/ops;")), "{cookies:?}");
    let kept = cookies.iter().find(|cookie| !cookie.contains("Secure")).unwrap();
    let kept = kept.split(';').next().unwrap();

    let check = signed_in.headers()["location"].to_str().unwrap();
    let explanation = get(check, "").await.text().await.unwrap();
    assert!(explanation.contains("did not send the session cookie back"), "{explanation}");
    assert_eq!(get(check, kept).await.headers()["location"], "/ops/jobs");
    assert_eq!(get("/ops/v1/me", kept).await.status(), 401, "the API takes no cookie");

    let form = [("csrf", proof_in(&get("/ops/jobs", kept).await.text().await.unwrap()))];
    let signed_out = post("/ops/sign-out").header("cookie", kept).form(&form).send().await.unwrap();
    assert_eq!(signed_out.headers().get_all("set-cookie").iter().count(), cookies.len());
    assert_eq!(get("/ops/jobs", kept).await.status(), StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn a_base_path_named_like_a_page_hides_no_route_and_portal_links_follow_the_listener() {
    let served = Served::serve(Program::migrated().await, &["--base-path", "/events"]).await;
    let page = served.get("/events", "").await.text().await.unwrap();
    assert!(page.contains("<h1>Events</h1>") && page.contains("\"/events/events\""), "{page}");
    let link = portal_link(&served).await;
    assert!(link.starts_with(&format!("{}/events/portal/", served.url)), "{link}");
    let command = ["endpoints", "portal", "--listen", "0.0.0.0:9000"];
    served.program.ok(&command).await.says("http://127.0.0.1:9000/portal/");
}
