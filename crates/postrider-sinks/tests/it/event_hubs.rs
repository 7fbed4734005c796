//! The Kafka sink with the settings for Azure Event Hubs, against Apache Kafka with such a user.

use postrider_core::Settings;

use crate::client_certificates::wait_for_answer;
use crate::kafka_broker::Topic;

const CONNECTION_STRING: &str =
    "Endpoint=sb://shop.example/;SharedAccessKeyName=send;SharedAccessKey=a+b/c=";

#[tokio::test(flavor = "multi_thread")]
async fn a_connection_string_arrives_unchanged_as_a_plain_login_over_tls() {
    let topic = Topic::of_user("$ConnectionString").await;
    let escaped = format!(":{}", CONNECTION_STRING.replace('/', "%2F"));

    for (in_url, password) in [("", CONNECTION_STRING), (&escaped, "")] {
        let mut settings = topic.login_settings(&format!("$ConnectionString{in_url}"));
        settings.set("password", password);

        assert!(!format!("{settings:?}").contains("SharedAccessKey"));
        wait_for_answer(&*postrider_sinks::kafka().open(&settings).unwrap(), "done").await;
    }
}

#[test]
fn a_separate_password_needs_a_user_without_one() {
    for url in ["kafkas://127.0.0.1:1", "kafkas://app:other@127.0.0.1:1"] {
        let settings = Settings::from([("url", url), ("topic", "a"), ("password", "s3cret")]);
        assert_eq!(postrider_sinks::kafka().open(&settings).err().unwrap().field(), "password");
    }
}

#[test]
fn event_hubs_gets_no_series() {
    for (url, takes_runs) in [
        ("kafkas://shop.servicebus.example:9093", false),
        ("kafkas://$ConnectionString:s3cret@127.0.0.1:1", false),
        ("kafkas://app:s3cret@127.0.0.1:1", true),
    ] {
        let sink = postrider_sinks::kafka().open(&Settings::from([("url", url), ("topic", "a")]));
        assert_eq!(sink.unwrap().takes_runs(), takes_runs, "{url}");
    }
}
