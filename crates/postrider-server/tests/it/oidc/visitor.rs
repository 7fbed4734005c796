//! A client that keeps cookies and takes a sign-in step by step.

use std::collections::BTreeMap;

use reqwest::{Client, RequestBuilder, Url};

use super::provider::Provider;
use crate::http::{Served, proof_in};

pub(super) struct Visitor {
    client: Client,
    /// The server that gets the requests, whichever host a URL names.
    pub(super) server: String,
    pub(super) cookies: BTreeMap<String, String>,
}

/// A response.
#[derive(Debug)]
pub(super) struct Page {
    pub(super) status: u16,
    pub(super) location: String,
    pub(super) cookies: Vec<String>,
    pub(super) text: String,
}

impl Page {
    /// Asserts that this is the page of a failed sign-in, and that it starts no session.
    #[track_caller]
    pub(super) fn refuses(&self, status: u16, words: &str) {
        assert!(self.status == status && self.text.contains(words), "{words}: {self:?}");
        assert!(self.text.contains("<h1>Sign-in failed</h1>"), "{self:?}");
        assert!(self.cookies.iter().all(|cookie| cookie.contains("-oidc=")), "{self:?}");
    }
}

impl Visitor {
    pub(super) fn of(served: &Served) -> Self {
        Self { client: served.client.clone(), server: served.url.clone(), cookies: BTreeMap::new() }
    }

    async fn send(&mut self, request: RequestBuilder) -> Page {
        let cookies = self.cookies.iter().map(|(name, value)| format!("{name}={value}"));
        let request = request.header("cookie", cookies.collect::<Vec<_>>().join("; "));
        let response = request.header("accept", "text/html").send().await.unwrap();
        let all = |name: &str| -> Vec<String> {
            let values = response.headers().get_all(name).iter();
            values.map(|value| value.to_str().unwrap().to_owned()).collect()
        };
        let cookies = all("set-cookie");
        let location = all("location").concat();
        for cookie in &cookies {
            let (name, value) = cookie.split(';').next().unwrap().split_once('=').unwrap();
            self.cookies.insert(name.to_owned(), value.to_owned());
        }
        self.cookies.retain(|_, value| !value.is_empty());
        let status = response.status().as_u16();
        Page { status, location, cookies, text: response.text().await.unwrap() }
    }

    pub(super) async fn get(&mut self, path: &str) -> Page {
        self.send(self.client.get(format!("{}{path}", self.server))).await
    }

    /// Sends a form without fields, with the session's CSRF token.
    pub(super) async fn post(&mut self, path: &str) -> Page {
        let form = [("csrf", proof_in(&self.get("/sign-in").await.text))];
        self.send(self.client.post(format!("{}{path}", self.server)).form(&form)).await
    }

    /// Goes to the provider, and returns the URL to which it sends the browser back.
    pub(super) async fn begin(&mut self, provider: &Provider, next: &str) -> Url {
        let start = self.client.get(format!("{}/sign-in/oidc?next={next}", self.server));
        let sent = self.send(start).await;
        assert_eq!(sent.status, 303, "{sent:?}");
        provider.approve(&sent.location)
    }

    /// Opens the provider's redirect. The location of a successful result is the final page.
    pub(super) async fn finish(&mut self, back: &Url) -> Page {
        let mut page = self.get(&format!("{}?{}", back.path(), back.query().unwrap())).await;
        if page.status == 303 {
            page.location = self.get(&page.location).await.location;
        }
        page
    }

    pub(super) async fn sign_in(&mut self, provider: &Provider) -> Page {
        let back = self.begin(provider, "/jobs").await;
        self.finish(&back).await
    }

    /// Signs in, which must succeed.
    pub(super) async fn signed_in(served: &Served, provider: &Provider) -> Self {
        let mut visitor = Self::of(served);
        let page = visitor.sign_in(provider).await;
        assert_eq!(page.location, "/jobs", "{page:?}");
        visitor
    }

    /// Finds out the role from what the panel allows.
    pub(super) async fn role(&mut self) -> &'static str {
        match self.get("/people").await.status {
            200 => "admin",
            303 => "nobody",
            _ => match self.post("/jobs/1/retry").await.status {
                403 => "viewer",
                404 => "operator",
                status => panic!("retrying an unknown job gave {status}"),
            },
        }
    }
}
