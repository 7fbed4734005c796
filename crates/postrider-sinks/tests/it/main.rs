//! Tests the sinks against real brokers: a shared conformance suite plus broker-specific cases.
//!
//! `cargo xtask test --full` starts the brokers. A test whose broker is missing says so and fails.

#![expect(clippy::unwrap_used, reason = "test helpers fail the test by panicking")]

mod aws;
mod aws_credentials;
mod aws_failures;
mod client_certificates;
mod conformance;
mod connecting;
mod debezium;
mod engine;
mod event_hubs;
mod faults;
mod kafka;
mod kafka_broker;
mod kafka_cluster;
mod kafka_compaction;
mod kafka_destinations;
mod kafka_gateway;
mod kafka_logins;
mod kafka_mock;
mod kafka_partitions;
mod kafka_refusals;
mod kafka_series;
mod kafka_tokens;
mod machine;
mod mock;
mod moto;
mod mqtt;
mod mqtt_acknowledgements;
mod mqtt_disconnects;
mod nats;
mod nats_buffering;
mod nats_destinations;
mod nats_proof;
mod pages;
mod pubsub;
mod pubsub_credentials;
mod pubsub_mock;
mod rabbitmq;
mod rabbitmq_blocked;
mod rabbitmq_confirms;
mod rabbitmq_properties;
mod rabbitmq_unroutable;
mod redis;
mod redis_trimming;
mod restarts;
mod server;
mod sql;
mod support;
mod torture_long;
mod trial;
