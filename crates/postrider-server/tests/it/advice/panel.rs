//! A visitor of the panel, who presses buttons by their text.

use nix::sys::signal::Signal;
use serde_json::Value;

use super::site::Site;
use crate::program::Running;

/// What pressing a button or a link sends.
#[derive(Debug)]
struct Control {
    text: String,
    target: String,
    /// The fields of its form, or `None` for a link.
    fields: Option<Vec<(String, String)>>,
}

/// A server, which runs from [`Panel::open`] to [`Panel::close`], and the page that is open.
pub(super) struct Panel {
    server: Running,
    pub(super) url: String,
    pub(super) client: reqwest::Client,
    page: String,
    /// The paths to which forms were posted.
    pub(super) posted: Vec<String>,
}

impl Panel {
    pub(super) async fn open(site: &Site) -> Self {
        let server = Running::spawn(site.shell("postrider serve --json --listen 127.0.0.1:0"));
        let ready: Value = server.wait_for("http_url").await.parse().unwrap();
        let url = ready["http_url"].as_str().unwrap().to_owned();

        // Only the first call installs it, and all install the same.
        let _ = postrider_tls::provider().install_default();
        let mut client = reqwest::Client::builder();
        if site.program.count("select count(*) from postrider.access_token").await > 0 {
            let name = uuid::Uuid::new_v4();
            let made =
                site.run(&format!("postrider tokens create {name} --role admin --json")).await;
            let bearer = format!("Bearer {}", made.json()["token"].as_str().unwrap());
            let header = (reqwest::header::AUTHORIZATION, bearer.parse().unwrap());
            client = client.default_headers([header].into_iter().collect());
        }

        let client = client.build().unwrap();
        Self { server, url, client, page: String::new(), posted: Vec::new() }
    }

    pub(super) async fn close(mut self) {
        self.server.signal(Signal::SIGTERM);
        assert_eq!(self.server.exit_code().await, 0);
    }

    pub(super) async fn visit(&mut self, path: &str) {
        self.load(self.client.get(format!("{}{path}", self.url))).await;
    }

    /// Presses the first button or link whose text begins with `text`. `entered` adds to the fields
    /// of its form, or replaces them.
    pub(super) async fn press(&mut self, text: &str, entered: &[(String, String)]) {
        let all = controls(&self.page);
        let exact = all.iter().find(|control| control.text == text);
        let control = exact.or_else(|| all.iter().find(|control| control.text.starts_with(text)));
        let texts = || Vec::from_iter(all.iter().map(|control| &control.text));
        let control = control.unwrap_or_else(|| panic!("no \"{text}\" among {:?}", texts()));

        let Some(mut fields) = control.fields.clone() else {
            return self.visit(&control.target).await;
        };
        fields.retain(|(name, _)| entered.iter().all(|(other, _)| other != name));
        fields.extend_from_slice(entered);

        self.posted.push(control.target.split('?').next().unwrap().to_owned());
        self.load(self.client.post(format!("{}{}", self.url, control.target)).form(&fields)).await;
    }

    async fn load(&mut self, request: reqwest::RequestBuilder) {
        let response = request.send().await.unwrap();
        let url = response.url().clone();
        let status = response.status();
        self.page = response.text().await.unwrap();

        assert!(status.is_success(), "{url} has answered {status}: {}", text_of(&self.page));
        assert!(!self.page.contains("Nothing was changed"), "{url}: {}", text_of(&self.page));
    }
}

/// Presses buttons one after the other, beginning on the page of alerts.
pub(super) async fn press_on_alerts(site: &Site, texts: &[&str]) {
    let mut panel = Panel::open(site).await;
    panel.visit("/alerts").await;
    for text in texts {
        panel.press(text, &[]).await;
    }
    panel.close().await;
}

/// Returns the buttons of the forms that post, and then the links.
fn controls(page: &str) -> Vec<Control> {
    let main = page.split_once("<main").map_or(page, |(_, main)| main);
    let mut controls = Vec::new();

    for (form, content) in elements(main, "form") {
        if attribute(form, "method").as_deref() != Some("post") {
            continue;
        }

        let inputs = content.split("<input ").skip(1).filter_map(|rest| rest.split('>').next());
        let is_sent = |input: &&str| {
            let is_choice = ["\"checkbox\"", "\"radio\""].iter().any(|kind| input.contains(kind));
            !is_choice || input.contains(" checked")
        };
        let mut fields = Vec::from_iter(inputs.filter(is_sent).filter_map(field));
        fields.extend(elements(content, "select").into_iter().filter_map(choice));
        for (area, text) in elements(content, "textarea") {
            fields.extend(attribute(area, "name").map(|name| (name, text.to_owned())));
        }

        for (button, text) in elements(content, "button") {
            let fields = Some(fields.iter().cloned().chain(field(button)).collect());
            let target = attribute(form, "action").unwrap();
            controls.push(Control { text: text_of(text), target, fields });
        }
    }

    for (link, text) in elements(main, "a") {
        let target = attribute(link, "href").unwrap_or_default();
        controls.push(Control { text: text_of(text), target, fields: None });
    }
    controls
}

/// Returns the attributes and the content of each element with this name.
fn elements<'a>(html: &'a str, name: &str) -> Vec<(&'a str, &'a str)> {
    let start = format!("<{name}");
    let end = format!("</{name}>");
    let rests = html.split(&start).skip(1).filter(|rest| rest.starts_with([' ', '>']));
    rests.filter_map(|rest| rest.split_once(&end)?.0.split_once('>')).collect()
}

fn attribute(attributes: &str, name: &str) -> Option<String> {
    let spaced = format!(" {attributes}");
    let value = spaced.split_once(&format!(" {name}=\""))?.1.split('"').next()?;
    Some(value.replace("&quot;", "\"").replace("&amp;", "&"))
}

fn field(attributes: &str) -> Option<(String, String)> {
    Some((attribute(attributes, "name")?, attribute(attributes, "value").unwrap_or_default()))
}

/// Returns the field of a `select`, with the option that is selected or else the first.
fn choice((select, content): (&str, &str)) -> Option<(String, String)> {
    let options = elements(content, "option");
    let selected = options.iter().find(|(option, _)| option.contains(" selected"));
    let (option, text) = selected.or(options.first())?;
    Some((attribute(select, "name")?, attribute(option, "value").unwrap_or(text_of(text))))
}

fn text_of(html: &str) -> String {
    let pieces = html.split('<').map(|piece| piece.split_once('>').map_or(piece, |(_, text)| text));
    Vec::from_iter(String::from_iter(pieces).split_whitespace()).join(" ")
}
