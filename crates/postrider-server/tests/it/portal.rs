//! The tenant portal: a link grants access to its tenant's endpoints and nothing else.

use hmac::{Hmac, KeyInit as _, Mac as _};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use sha2::Sha256;

use crate::browser::Browser;
use crate::endpoints::{declare, deliveries, receiver};
use crate::http::{Served, read_json};
use crate::program::Program;

/// Makes a link for a tenant and returns its path.
pub(crate) async fn link(served: &Served, tenant: &str) -> String {
    let (status, link) =
        read_json(served.post("/v1/portal/links", "", &json!({ "tenant": tenant })).await).await;
    assert_eq!(status, StatusCode::CREATED, "{link}");
    let url = link["url"].as_str().unwrap().to_owned();
    url.strip_prefix(&served.url).unwrap().to_owned()
}

/// An endpoint of a tenant with a delivery: their ids.
async fn endpoint(served: &Served, tenant: &str, url: &str) -> (Value, Value) {
    let new = json!({ "url": url, "types": ["**"], "tenant": tenant, "label": tenant });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let event = json!({ "type": "order.placed", "subject": tenant, "tenant": tenant });
    served.post("/v1/events", "", &event).await;
    let sent = deliveries(served, &made["id"], "completed", 1).await;
    (made["id"].clone(), sent[0]["id"].clone())
}

/// Everything that a change could touch, as one text.
const ALL: &str = "
    select coalesce((select string_agg(e::text, '' order by id) from postrider.endpoint e), '')
      || (select count(*) from postrider.endpoint_secret) || ' '
      || (select count(*) from postrider.job) || ' '
      || (select count(*) from postrider.job_history)";

#[tokio::test]
async fn a_link_opens_the_endpoints_of_its_tenant_and_nothing_of_another_by_any_way() {
    let served = Served::start().await;
    declare(&served).await;
    let (_receiver, url) = receiver(&served, &[]).await;
    let (own, own_job) = endpoint(&served, "acme", &url).await;
    let (other, other_job) = endpoint(&served, "evil", &url).await;
    let base = link(&served, "acme").await;
    let call = async |method: Method, path: &str| {
        let form = [("which", "all"), ("hours", "24"), ("overlap", "0"), ("url", &*url)];
        let form = [&form[..], &[("types", "**"), ("tenant", "evil")]].concat();
        let request = served.client.request(method, format!("{}{base}{path}", served.url));
        let answer = request.form(&form).send().await.unwrap();
        (answer.status(), answer.text().await.unwrap())
    };
    for query in ["", "?tenant=evil", "?tenant=", "?lang=de"] {
        let (status, list) = call(Method::GET, query).await;
        assert_eq!(status, StatusCode::OK, "{list}");
        assert!(list.contains(">acme<") && !list.contains("evil"), "{query}: {list}");
    }
    let ways = |id: &Value, job: &Value| {
        let looks = ["", "/edit", "/secret", "/delete", "/again"].map(|rest| (Method::GET, rest));
        let acts = ["/edit", "/test", "/disable", "/enable", "/secret", "/again", "/delete"]
            .map(|rest| (Method::POST, rest));
        let mut all: Vec<(Method, String)> = looks
            .into_iter()
            .chain(acts)
            .map(|(method, rest)| (method, format!("/{id}{rest}")))
            .collect();
        all.insert(0, (Method::GET, format!("/{id}/deliveries/{job}")));
        all.insert(1, (Method::POST, format!("/{id}/deliveries/{job}/again")));
        all
    };
    let as_it_is = async || {
        let row = served.program.client.query_one(ALL, &[]).await.unwrap();
        row.get::<_, String>(0)
    };
    let before = as_it_is().await;
    let mut foreign = ways(&other, &other_job);
    // The delivery of another below an endpoint of one's own, and the other way round.
    foreign.extend(ways(&own, &other_job).into_iter().take(2));
    foreign.extend(ways(&other, &own_job).into_iter().take(2));
    for (method, path) in foreign {
        let (status, text) = call(method.clone(), &path).await;
        assert_eq!(status, StatusCode::NOT_FOUND, "{method} {path}: {text}");
        assert!(!text.contains("evil"), "{method} {path}: {text}");
    }
    assert_eq!(as_it_is().await, before, "nothing was changed");
    // The same ways work for what is one's own, so they are the ones that there are.
    for (method, path) in ways(&own, &own_job) {
        let (status, text) = call(method.clone(), &path).await;
        assert!(status.is_success() || status.is_redirection(), "{method} {path}: {text}");
    }
    // A new endpoint is one's own, whatever the form says.
    call(Method::POST, "/new").await;
    let made = "select count(*) from postrider.endpoint where tenant = 'acme'";
    assert_eq!(served.program.count(made).await, 1);
    let noted = "select count(*) from postrider.audit where via = 'portal'
        and actor = 'tenant acme' and action = 'endpoint.create'";
    assert_eq!(served.program.count(noted).await, 1);
}

#[tokio::test]
async fn the_operators_encrypted_headers_cannot_be_sent_elsewhere_via_portal_or_api() {
    let served = Served::start().await;
    let (_receiver, url) = receiver(&served, &[]).await;
    let (other, away) = receiver(&served, &[]).await;
    let headers = json!({ "x-secret": "of-the-operator" });
    let new = json!({ "url": url, "types": ["**"], "tenant": "acme", "headers": headers });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let id = &made["id"];
    let edit = format!("{}{}/{id}/edit", served.url, link(&served, "acme").await);
    let change = async |more: &[(&str, &str)]| {
        let form = [&[("url", away.as_str()), ("types", "**")][..], more].concat();
        let answer = served.client.post(&edit).form(&form).send().await.unwrap();
        (answer.status(), answer.text().await.unwrap())
    };
    let (status, page) = change(&[]).await;
    assert_eq!(status, StatusCode::BAD_REQUEST, "{page}");
    assert!(page.contains("the URL has changed") && !page.contains("of-the-operator"), "{page}");
    let path = format!("/v1/endpoints/{id}");
    let patch = served.send(Method::PATCH, &path, "", &json!({ "url": away })).await;
    let (status, problem) = read_json(patch).await;
    assert_eq!((status, &problem["field"]), (StatusCode::BAD_REQUEST, &json!("headers")));
    let (status, page) = change(&[("no_headers", "yes")]).await;
    assert_eq!(status, StatusCode::SEE_OTHER, "{page}");
    let test = served.post(&format!("{path}/test"), "", &json!({})).await;
    assert_eq!(read_json(test).await.1["delivered"], true);
    assert!(!other.out().concat().contains("of-the-operator"));
    // Whoever gives them anew knows them.
    let back = json!({ "url": url, "headers": headers });
    let (status, changed) = read_json(served.send(Method::PATCH, &path, "", &back).await).await;
    assert_eq!((status, &changed["header_names"]), (StatusCode::OK, &json!(["x-secret"])));
}

#[tokio::test]
#[ignore = "full tier: takes seconds"]
async fn a_tenant_can_create_fifty_endpoints_in_addition_to_the_operators() {
    let served = Served::start().await;
    let new = json!({ "url": "https://example.com/", "types": ["**"], "tenant": "acme" });
    assert_eq!(served.post("/v1/endpoints", "", &new).await.status(), StatusCode::CREATED);
    let at = format!("{}{}/new", served.url, link(&served, "acme").await);
    let form = [("url", "https://example.com/"), ("types", "**")];
    let create = async || served.client.post(&at).form(&form).send().await.unwrap().status();
    for number in 1..=50 {
        assert_eq!(create().await, StatusCode::OK, "{number}");
    }
    assert_eq!(create().await, StatusCode::CONFLICT);
}

#[tokio::test]
async fn arbitrarily_long_durations_are_handled() {
    let served = Served::start().await;
    let new = json!({ "url": "https://example.com/", "types": ["**"], "tenant": "acme" });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let base = link(&served, "acme").await;
    let path = format!("{base}/{}/again?hours=4294967295", made["id"]);
    let page = served.get(&path, "").await;
    assert_eq!(page.status(), StatusCode::OK, "{}", page.text().await.unwrap());
}

/// A link as the server makes them, for a time of our own.
async fn forged(program: &Program, key: Option<&[u8]>, until: i64) -> String {
    let row = program.client.query_one("select key from postrider.access_key", &[]).await.unwrap();
    let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    let claim = format!("{until}-{}", hex(b"acme"));
    let mut mac = Hmac::<Sha256>::new_from_slice(key.unwrap_or(row.get(0))).unwrap();
    mac.update(&[4]);
    mac.update(claim.as_bytes());
    format!("/portal/{claim}-{}/endpoints", hex(&mac.finalize().into_bytes()))
}

#[tokio::test]
async fn a_link_expires_cannot_be_forged_and_opens_neither_panel_nor_api() {
    let served = Served::start().await;
    served.token("admin", "admin").await;
    let program = &served.program;
    let at = async |path: &str| served.get(path, "").await.status();
    let later = 4_000_000_000;
    let good = forged(program, None, later).await;
    assert_eq!(at(&good).await, StatusCode::OK);
    assert_eq!(at(&forged(program, None, 1_700_000_000).await).await, StatusCode::FORBIDDEN);
    assert_eq!(at(&forged(program, Some(&[0; 48]), later).await).await, StatusCode::FORBIDDEN);
    assert_eq!(at("/portal/x/endpoints").await, StatusCode::FORBIDDEN);
    let pass = good.split('/').nth(2).unwrap();
    assert_eq!(served.get("/v1/endpoints", pass).await.status(), StatusCode::UNAUTHORIZED);
    assert_eq!(served.get("/endpoints", pass).await.status(), StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn the_portal_has_the_operators_name_and_colour_and_only_its_site_may_frame_it() {
    let settings = [
        "--portal-name=Acme <Hooks>",
        "--portal-accent=#ffee00",
        "--portal-home=https://app.example",
        "--portal-frames=https://app.example,https://www.example",
    ];
    let served = Served::serve(Program::migrated().await, &settings).await;
    let framed = served.get(&link(&served, "").await, "").await;
    let header = |answer: &reqwest::Response, name: &str| {
        answer.headers().get(name).map(|value| value.to_str().unwrap().to_owned())
    };
    let policy = header(&framed, "content-security-policy").unwrap();
    let allowed = "frame-ancestors 'self' https://app.example https://www.example";
    assert!(policy.contains(allowed) && !policy.contains("unsafe"), "{policy}");
    assert_eq!(header(&framed, "x-frame-options"), None);
    let page = framed.text().await.unwrap();
    assert!(page.contains("Acme &lt;Hooks&gt;") && page.contains("https://app.example"), "{page}");
    assert!(!page.contains("Postrider"), "{page}");
    let style = served.get("/portal/style.css", "").await.text().await.unwrap();
    assert!(style.contains("--accent: #"), "{style}");
    let panel = served.get("/endpoints", "").await;
    assert_eq!(header(&panel, "x-frame-options").as_deref(), Some("DENY"));
    assert!(header(&panel, "content-security-policy").unwrap().contains("frame-ancestors 'none'"));
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn a_tenant_makes_an_endpoint_and_repeats_a_delivery_by_hand() {
    let served = Served::start().await;
    let browser = Browser::start(&served.url).await;
    declare(&served).await;
    let (_receiver, url) = receiver(&served, &[]).await;
    let base = link(&served, "acme").await;
    browser.open(&base).await;
    browser.follow("New endpoint").await;
    browser.fill("url", &url).await;
    browser.click("//input[@name='type:order.placed']").await;
    browser.press("Create").await;
    assert!(browser.text("#secret").await.starts_with("whsec_"));
    let event = json!({ "type": "order.placed", "subject": "o:1", "tenant": "acme" });
    served.post("/v1/events", "", &event).await;
    deliveries(&served, &json!(1), "completed", 1).await;
    browser.open(&format!("{base}/1")).await;
    browser.follow("order.placed").await;
    browser.press("Send again").await;
    assert!(browser.text(".said").await.contains("sent again"));
    deliveries(&served, &json!(1), "completed", 2).await;
    let mut barriers = Vec::new();
    for path in ["", "/new", "/1", "/1/edit"] {
        barriers.extend(browser.barriers(&format!("{base}{path}")).await);
    }
    for path in ["/types", "/types/order.placed", "/nothing"] {
        barriers.extend(browser.barriers(&base.replace("/endpoints", path)).await);
    }
    assert!(barriers.is_empty(), "{barriers:#?}");
    browser.close().await;
}
