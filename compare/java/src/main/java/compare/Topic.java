package compare;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.json.JsonMapper;

/** A new Kafka topic with one replica, whose consumer passes on each key and order. */
record Topic(String servers, String name) {

	private static final int PARTITIONS = 3;

	/** Creates the topic on the broker of {@code KAFKA_URL}. */
	static Topic create() throws ExecutionException, InterruptedException {
		URI url = URI.create(Objects.requireNonNull(System.getenv("KAFKA_URL"), "KAFKA_URL is not set"));
		Topic topic = new Topic(url.getAuthority(), "orders-" + UUID.randomUUID());
		try (Admin admin = Admin.create(Map.of("bootstrap.servers", topic.servers))) {
			admin.createTopics(List.of(new NewTopic(topic.name, PARTITIONS, (short) 1))).all().get();
		}
		return topic;
	}

	void startConsumer(BiConsumer<String, Order> handler) {
		new Thread(() -> consume(handler), "consumer").start();
	}

	KafkaProducer<String, String> producer() {
		Map<String, Object> settings = Map.of("bootstrap.servers", this.servers, "batch.size", 256 * 1024);
		return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
	}

	/** Sends the messages, and waits until the broker has acknowledged all. */
	static void sendAll(KafkaProducer<String, String> producer, List<ProducerRecord<String, String>> messages) {
		var acknowledgements = messages.stream().map(producer::send).toList();
		producer.flush();

		try {
			for (Future<?> acknowledgement : acknowledgements) {
				acknowledgement.get();
			}
		}
		catch (ExecutionException | InterruptedException error) {
			throw new IllegalStateException("Kafka did not acknowledge a record", error);
		}
	}

	private void consume(BiConsumer<String, Order> handler) {
		Map<String, Object> settings = Map.of("bootstrap.servers", this.servers, "auto.offset.reset", "earliest");
		try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
			consumer.assign(IntStream.range(0, PARTITIONS)
				.mapToObj((number) -> new TopicPartition(this.name, number))
				.toList());

			while (true) {
				for (var message : consumer.poll(Duration.ofSeconds(1))) {
					handler.accept(message.key(), JsonMapper.shared().readValue(message.value(), Order.class));
				}
			}
		}
	}

}
