package compare;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import tools.jackson.databind.json.JsonMapper;

/** A new Kafka topic with one replica, whose consumer handles each record. */
record Topic(String servers, String name) {

	private static final int PARTITIONS = 3;

	/** Creates the topic on the broker of {@code KAFKA_URL}, and starts the consumer. */
	static Topic createAndConsume() throws ExecutionException, InterruptedException {
		URI url = URI.create(Objects.requireNonNull(System.getenv("KAFKA_URL"), "KAFKA_URL is not set"));
		Topic topic = new Topic(url.getAuthority(), "orders-" + UUID.randomUUID());
		try (Admin admin = Admin.create(Map.of("bootstrap.servers", topic.servers))) {
			admin.createTopics(List.of(new NewTopic(topic.name, PARTITIONS, (short) 1))).all().get();
		}

		new Thread(topic::consume, "consumer").start();
		return topic;
	}

	private void consume() {
		Map<String, Object> settings = Map.of("bootstrap.servers", this.servers, "auto.offset.reset", "earliest");
		try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
			consumer.assign(IntStream.range(0, PARTITIONS)
				.mapToObj((number) -> new TopicPartition(this.name, number))
				.toList());

			while (true) {
				for (var message : consumer.poll(Duration.ofSeconds(1))) {
					Adapter.handle(JsonMapper.shared().readValue(message.value(), Order.class));
				}
			}
		}
	}

}
