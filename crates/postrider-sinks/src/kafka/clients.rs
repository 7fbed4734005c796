//! Creates a sink's clients with their logins, and keeps the producer's login current.
//!
//! A client reconnects by itself with the certificate that it was given, so it is replaced when the
//! certificate's file changes. Its token is renewed in the background, where a slow provider delays
//! no batch. If no token can be had in time, the client is dropped, and the next batch reports why.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, SystemTime};

use postrider_core::{HandlerError, Invalid, Settings};
use rdkafka::ClientConfig;
use tokio::task::JoinSet;

use super::diagnosis::Diagnosis;
use super::records::KafkaClient;
use super::server;
use super::tokens::Tokens;
use crate::client_certificate::{CHECK_LOGIN, ClientCertificate};

/// The delay before a failed renewal is tried again.
const RENEWAL_RETRY: Duration = Duration::from_secs(5);

type Cache = Mutex<Option<Producer>>;

/// How a producer groups records. A broker refuses a group that is too large as a whole.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Grouping {
    /// A partition's waiting records go together, even those of different batches.
    Together,
    /// Each record goes alone, so that a refusal concerns only that record.
    Alone,
    /// Records go together, and the first refusal stops the producer. No record times out, because
    /// the producer would go on with the next.
    Gapless,
}

pub(super) struct Clients {
    pub(super) grouping: Grouping,
    settings: Settings,
    certificate: ClientCertificate,
    tokens: Option<Arc<Tokens>>,
    cache: Arc<Cache>,
    /// Held while the producer is created, so that concurrent batches request one token.
    opening: tokio::sync::Mutex<()>,
}

/// The client that batches share.
struct Producer {
    client: Arc<KafkaClient>,
    certificate_changed_at: Option<SystemTime>,
    _renewal: JoinSet<()>,
}

impl Clients {
    pub(super) fn of(settings: &Settings) -> Result<Self, Invalid> {
        server::config(settings)?;
        let brokers = server::brokers(settings)?;
        let uses_tls = server::uses_tls(&brokers);
        Ok(Self {
            grouping: Grouping::Together,
            settings: settings.clone(),
            certificate: ClientCertificate::of(settings, uses_tls)?,
            tokens: Tokens::of(settings, &brokers, uses_tls)?.map(Arc::new),
            cache: Arc::default(),
            opening: tokio::sync::Mutex::new(()),
        })
    }

    /// Returns clients with the same login and tokens, whose producer groups records differently.
    pub(super) fn with(&self, grouping: Grouping) -> Self {
        Self {
            grouping,
            settings: self.settings.clone(),
            certificate: self.certificate.clone(),
            tokens: self.tokens.clone(),
            cache: Arc::default(),
            opening: tokio::sync::Mutex::new(()),
        }
    }

    /// Returns the shared client, creating it if necessary.
    pub(super) async fn producer(&self) -> Result<Arc<KafkaClient>, HandlerError> {
        let _opening = self.opening.lock().await;

        let files = self.certificate.files.as_ref();
        let changed_at = files.and_then(|files| files.certificate.metadata().ok()?.modified().ok());
        if let Some(producer) = &*lock(&self.cache)
            && producer.certificate_changed_at == changed_at
        {
            return Ok(Arc::clone(&producer.client));
        }

        let mut config = server::config(&self.settings)?;
        match self.grouping {
            Grouping::Together => &mut config,
            Grouping::Alone => config.set("batch.num.messages", "1").set("max.in.flight", "1"),
            Grouping::Gapless => {
                config.set("enable.gapless.guarantee", "true").set("message.timeout.ms", "0")
            }
        };

        let client = Arc::new(self.open(config).await?);
        let mut cached = lock(&self.cache);
        let mut renewal = JoinSet::new();
        if let Some(tokens) = self.tokens.clone() {
            renewal.spawn(renew(tokens, Arc::clone(&client), Arc::downgrade(&self.cache)));
        }
        let producer = Producer { client, certificate_changed_at: changed_at, _renewal: renewal };
        Ok(Arc::clone(&cached.insert(producer).client))
    }

    /// Creates a client whose request for a topic's metadata does not create the topic.
    pub(super) async fn for_check(&self) -> Result<KafkaClient, HandlerError> {
        let mut config = server::config(&self.settings)?;
        config.set("allow.auto.create.topics", "false");
        self.open(config).await
    }

    /// Stops sharing a client that failed, and forgets a token that was refused.
    pub(super) fn discard(&self, client: &Arc<KafkaClient>) {
        if let Some(tokens) = &self.tokens
            && client.diagnosis().is_refused_login()
        {
            tokens.forget();
        }
        evict(&self.cache, client);
    }

    async fn open(&self, mut config: ClientConfig) -> Result<KafkaClient, HandlerError> {
        if let Some(loaded) = self.certificate.load()? {
            server::present(&mut config, &loaded);
        }

        let diagnosis = |advice| Diagnosis::new(self.certificate.clone(), advice);
        let Some(tokens) = &self.tokens else {
            let advice = format!("{CHECK_LOGIN} or `password`, and `mechanism`");
            return Ok(KafkaClient::open(&config, diagnosis(advice))?);
        };

        let token = tokens.get().await?;
        let client = KafkaClient::open(&config, diagnosis(tokens.advice(&token)))?;
        client.set_token(&token.credential, tokens.extensions())?;
        Ok(client)
    }
}

/// Gives `client` each new token, and evicts it once there is no usable one.
async fn renew(tokens: Arc<Tokens>, client: Arc<KafkaClient>, cache: Weak<Cache>) {
    while let Ok(token) = tokens.get().await
        && client.set_token(&token.credential, tokens.extensions()).is_ok()
    {
        tokio::time::sleep(token.credential.renews_in().unwrap_or(RENEWAL_RETRY)).await;
    }
    if let Some(cache) = cache.upgrade() {
        evict(&cache, &client);
    }
}

fn evict(cache: &Cache, client: &Arc<KafkaClient>) {
    lock(cache).take_if(|producer| Arc::ptr_eq(&producer.client, client));
}

fn lock(cache: &Cache) -> MutexGuard<'_, Option<Producer>> {
    cache.lock().unwrap_or_else(PoisonError::into_inner)
}
