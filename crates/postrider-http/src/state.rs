//! What all handlers share.
//!
//! How it fails: at start, when the key of the tokens cannot be read. Invariant: handlers reach the
//! administration through the extractor of a role alone, so nothing here hands it out.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

use axum::http::request::Parts;
use axum::http::{HeaderMap, Request};
use postrider::admin::Admin;
use postrider::webhook::Webhooks;
use postrider::{Error, Observer};
use tokio::sync::watch;

use super::BasePath;
use super::caller::form_session;
use super::keys::{Keys, Purpose};
use super::room::Room;
use super::settings::Settings;
use super::throttle::Throttle;

/// What all handlers share. Cheap to clone.
#[derive(Clone)]
pub struct Web(Arc<Shared>);

struct Shared {
    admin: Admin,
    webhooks: Webhooks,
    observer: Observer,
    keys: Keys,
    throttle: Throttle,
    room: Room,
    /// Whether a token was ever made. That never changes back.
    is_closed: AtomicBool,
    stopping: watch::Receiver<bool>,
    settings: RwLock<Arc<Settings>>,
    base_path: RwLock<BasePath>,
}

impl Web {
    pub(super) async fn new(
        admin: Admin,
        webhooks: Webhooks,
        observer: Observer,
        stopping: watch::Receiver<bool>,
        settings: Settings,
        base_path: BasePath,
    ) -> Result<Self, Error> {
        let keys = Keys::new(admin.access_key().await?);
        let (throttle, is_closed) = (Throttle::default(), AtomicBool::new(false));
        Ok(Self(Arc::new(Shared {
            admin,
            webhooks,
            observer,
            keys,
            throttle,
            room: Room::default(),
            is_closed,
            stopping,
            settings: RwLock::new(Arc::new(settings)),
            base_path: RwLock::new(base_path),
        })))
    }

    /// The administration, for the extractors of this module alone.
    pub(super) fn admin(&self) -> &Admin {
        &self.0.admin
    }

    /// What is set now.
    pub fn settings(&self) -> Arc<Settings> {
        // They are replaced as a whole, so they are whole whoever panicked.
        Arc::clone(&self.0.settings.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Answers by other settings from now on.
    pub fn set(&self, settings: Settings) {
        *self.0.settings.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(settings);
    }

    /// The path under which a proxy publishes the panel and the API.
    pub(super) fn base_path(&self) -> BasePath {
        self.0.base_path.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Serves under another base path from now on.
    pub fn set_base_path(&self, base_path: BasePath) {
        *self.0.base_path.write().unwrap_or_else(PoisonError::into_inner) = base_path;
    }

    /// How this instance sends webhooks.
    pub(super) fn webhooks(&self) -> &Webhooks {
        &self.0.webhooks
    }

    /// The engine that runs beside.
    pub(crate) fn observer(&self) -> &Observer {
        &self.0.observer
    }

    pub(super) fn keys(&self) -> &Keys {
        &self.0.keys
    }

    pub(super) fn throttle(&self) -> &Throttle {
        &self.0.throttle
    }

    /// The room for large answers.
    pub(crate) fn room(&self) -> &Room {
        &self.0.room
    }

    /// The hash by which a token is known.
    pub(crate) fn token_hash(&self, token: &str) -> [u8; 32] {
        self.0.keys.hash(Purpose::Token, token)
    }

    /// What a form must carry in its field `csrf` to be taken from whoever sent this request.
    pub fn csrf_token(&self, request: &Parts) -> String {
        self.0.keys.form_proof(form_session(request))
    }

    /// [`Web::csrf_token`] for a request with these headers under the configured base path.
    pub fn form_proof(&self, headers: &HeaderMap) -> String {
        let (mut request, ()) = Request::new(()).into_parts();
        request.headers = headers.clone();
        request.extensions.insert(self.base_path());
        self.csrf_token(&request)
    }

    /// Whether the server was told to stop: long answers end then.
    pub(crate) fn stopping(&self) -> watch::Receiver<bool> {
        self.0.stopping.clone()
    }

    /// Whether nobody can be told apart, because no token was ever made.
    pub(super) async fn is_open(&self) -> Result<bool, Error> {
        if self.0.is_closed.load(Ordering::Relaxed) {
            return Ok(false);
        }
        let is_open = self.0.admin.access_is_open().await?;
        self.0.is_closed.store(!is_open, Ordering::Relaxed);
        Ok(is_open)
    }
}
