//! Headless Chromium, driven through chromedriver with the few WebDriver commands that the tests
//! need. `cargo xtask test --long` installs both programs.

use std::path::PathBuf;
use std::process::Stdio;

use postrider_testkit::wait_until;
use reqwest::Client;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use crate::program::PATIENCE;

/// The keys of WebDriver.
const TAB: &str = "\u{e004}";
const ENTER: &str = "\u{e007}";
/// Under this name WebDriver tells the id of an element.
const ELEMENT: &str = "element-6066-11e4-a52e-4f735466cecf";

/// A browser that looks at one server.
pub(crate) struct Browser {
    client: Client,
    /// Where the session of the browser is commanded.
    session: String,
    url: String,
    /// It is killed when dropped, and its browser with it.
    _driver: Child,
}

/// What keeps the browser from calling home, and from a sandbox that root cannot have.
fn arguments() -> Vec<&'static str> {
    let mut arguments = vec![
        "--headless",
        "--disable-gpu",
        "--disable-quic",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        // Saves processor time: no renderers for the toolbar, or for pages that are not shown.
        "--disable-features=BackForwardCache,RenderDocument,SpareRendererForSitePerProcess,\
         WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,WebUIReloadButton,\
         PreloadTopChromeWebUI",
        "--window-size=1280,900",
    ];
    if nix::unistd::geteuid().is_root() {
        arguments.push("--no-sandbox");
    }
    arguments
}

impl Browser {
    pub(crate) async fn start(url: &str) -> Self {
        let mut driver = Command::new("chromedriver")
            .arg("--port=0")
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .expect("chromedriver starts; `cargo xtask setup` installs it");
        let mut lines = BufReader::new(driver.stdout.take().unwrap()).lines();
        let port = loop {
            let line = lines.next_line().await.unwrap().expect("chromedriver says its port");
            if let Some((_, port)) = line.split_once("successfully on port ") {
                break port.trim_end_matches('.').to_owned();
            }
        };
        // Nobody reads what it says later, and it must not wait for that.
        tokio::spawn(async move { while let Ok(Some(_)) = lines.next_line().await {} });
        let session = format!("http://127.0.0.1:{port}/session");
        let mut browser = Self { client: Client::new(), session, url: url.into(), _driver: driver };
        let options = json!({ "goog:chromeOptions": { "args": arguments() } });
        let opened = browser.tell("", json!({ "capabilities": { "alwaysMatch": options } })).await;
        browser.session = format!("{}/{}", browser.session, opened["sessionId"].as_str().unwrap());
        browser
    }

    /// Gives a command and returns the value of its answer, or what went wrong.
    async fn ask(&self, command: &str, body: Value) -> Result<Value, Value> {
        let request = self.client.post(format!("{}{command}", self.session)).json(&body);
        let answer = request.send().await.unwrap();
        let is_done = answer.status().is_success();
        let mut told = answer.json::<Value>().await.unwrap();
        let value = told["value"].take();
        if is_done { Ok(value) } else { Err(value) }
    }

    /// Gives a command that must succeed.
    async fn tell(&self, command: &str, body: Value) -> Value {
        let told = self.ask(command, body.clone()).await;
        told.unwrap_or_else(|error| panic!("{command} {body}: {}", error["message"]))
    }

    pub(crate) async fn open(&self, path: &str) {
        self.tell("/url", json!({ "url": format!("{}{path}", self.url) })).await;
    }

    /// Gives pages so much room. A window cannot be as narrow as a phone.
    pub(crate) async fn resize(&self, width: u32, height: u32) {
        let size = json!({ "width": width, "height": height, "deviceScaleFactor": 1,
            "mobile": false });
        self.emulate("setDeviceMetricsOverride", size).await;
    }

    /// Asks for light or dark pages, without motion, so that their colours are there at once.
    async fn prefer(&self, scheme: &str) {
        let features = json!([
            { "name": "prefers-color-scheme", "value": scheme },
            { "name": "prefers-reduced-motion", "value": "reduce" },
        ]);
        self.emulate("setEmulatedMedia", json!({ "features": features })).await;
        let is_so = format!("return matchMedia('(prefers-color-scheme: {scheme})').matches");
        assert_eq!(self.run(&is_so).await, json!(true), "the pages are not {scheme}");
    }

    /// What WebDriver has no words for goes to the browser itself.
    async fn emulate(&self, what: &str, how: Value) {
        let command = json!({ "cmd": format!("Emulation.{what}"), "params": how });
        self.tell("/goog/cdp/execute", command).await;
    }

    /// What a script returns.
    pub(crate) async fn run(&self, script: &str) -> Value {
        self.tell("/execute/sync", json!({ "script": script, "args": [] })).await
    }

    pub(crate) async fn click(&self, xpath: &str) {
        wait_until("the element is clicked", PATIENCE, async || {
            let found = self.tell("/element", json!({ "using": "xpath", "value": xpath })).await;
            let id = found[ELEMENT].as_str().unwrap();
            match self.ask(&format!("/element/{id}/click"), json!({})).await {
                Ok(_) => Ok(()),
                // A live update replaced the element after it was found.
                Err(error) if error["error"] == "stale element reference" => Err(error.to_string()),
                Err(error) => panic!("{xpath}: {}", error["message"]),
            }
        })
        .await;
    }

    /// Types into a field of a form, instead of what is there.
    pub(crate) async fn fill(&self, name: &str, text: &str) {
        let css = format!("main [name={name:?}]");
        let found = self.tell("/element", json!({ "using": "css selector", "value": css })).await;
        let id = found[ELEMENT].as_str().unwrap();
        self.tell(&format!("/element/{id}/clear"), json!({})).await;
        self.tell(&format!("/element/{id}/value"), json!({ "text": text })).await;
    }

    /// Presses the button with these words, those for screen readers included, and waits for the
    /// page that answers: until it comes, the old one is still there to be read.
    pub(crate) async fn press(&self, words: &str) {
        self.run("window.isOld = true").await;
        self.click(&format!("//button[normalize-space(.)={words:?}]")).await;
        let is_new = "return !window.isOld && document.readyState === 'complete'";
        wait_until("the next page is there", PATIENCE, async || {
            self.run(is_new)
                .await
                .as_bool()
                .filter(|is| *is)
                .map(drop)
                .ok_or("it is not".to_owned())
        })
        .await;
    }

    /// Follows the link with these words.
    pub(crate) async fn follow(&self, words: &str) {
        self.click(&format!("//main//a[normalize-space(.)={words:?}]")).await;
    }

    /// What an element shows, waiting for it to come.
    pub(crate) async fn text(&self, css: &str) -> String {
        let script = format!("return document.querySelector({css:?})?.innerText");
        let what = format!("{css} is there");
        wait_until(&what, PATIENCE, async || {
            self.run(&script).await.as_str().map(str::to_owned).ok_or("it is not".to_owned())
        })
        .await
    }

    /// Presses a key where the keyboard is.
    pub(crate) async fn key(&self, key: &str) {
        let keys = json!([{ "type": "keyDown", "value": key }, { "type": "keyUp", "value": key }]);
        let actions = json!([{ "type": "key", "id": "keyboard", "actions": keys }]);
        self.tell("/actions", json!({ "actions": actions })).await;
    }

    /// Goes to the next stop of the keyboard and says what is there.
    pub(crate) async fn tab(&self) -> String {
        self.key(TAB).await;
        let words = "return document.activeElement.textContent.replace(/\\s+/g, ' ').trim()";
        self.run(words).await.as_str().unwrap_or_default().to_owned()
    }

    /// Presses the enter key where the keyboard is.
    pub(crate) async fn enter(&self) {
        self.key(ENTER).await;
    }

    /// Opens a page and returns what axe-core finds wrong with it.
    pub(crate) async fn barriers(&self, path: &str) -> Vec<String> {
        self.open(path).await;
        self.barriers_in_view(path).await
    }

    /// What axe-core, if installed, finds wrong with the open page at its present size. In the dark
    /// it checks contrast alone, since nothing else changes.
    pub(crate) async fn barriers_in_view(&self, label: &str) -> Vec<String> {
        if self.run("return !window.axe").await == true {
            self.run(&axe()).await;
        }
        let mut barriers = Vec::new();
        let contrast = "runOnly: ['color-contrast']";
        for (scheme, rules) in [("dark", contrast), ("light", "")] {
            self.prefer(scheme).await;
            // A promise is waited for. Describing the elements that pass would only cost time.
            let look = format!(
                "return axe.run(document, {{ resultTypes: ['violations'], {rules} }})
                 .then(all => all.violations.map(one =>
                   one.id + ': ' + one.nodes.map(node => node.target).join(', ')))"
            );
            let found = self.run(&look).await.as_array().cloned().unwrap_or_default();
            barriers.extend(found.iter().map(|found| format!("{label}, {scheme}: {found}")));
        }
        barriers
    }

    /// Closes the browser, which would outlive its driver.
    pub(crate) async fn close(self) {
        self.client.delete(&self.session).send().await.unwrap();
    }
}

/// The text of axe-core, as `cargo xtask setup` installs it.
fn axe() -> String {
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..");
    let path = root.join("target/ci-tools/node_modules/axe-core/axe.min.js");
    std::fs::read_to_string(path).expect("axe-core is there; `cargo xtask setup` installs it")
}
