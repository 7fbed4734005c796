import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Offers Kafka's Java clients over HTTP, so that no test has to start a JVM.
 *
 * <p>The path names an action, and the body is a {@link Request} as JSON. A failure has status 500.
 */
final class Clients {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The brokers and the topic, and whatever else the action needs. */
  record Request(
      String servers,
      String topic,
      int partitions,
      Map<String, String> settings,
      String user,
      List<String> keys) {}

  /** A record in a topic. JSON has its value in Base64. */
  record Stored(int partition, String key, List<List<String>> headers, byte[] value) {}

  record Partition(int leader, int inSync) {}

  /** Starts the server, and returns its URL. */
  static String serve() throws IOException {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/", Clients::answer);
    server.start();
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private static void answer(HttpExchange exchange) throws IOException {
    int status = 200;
    Object result;
    try {
      var request = JSON.readValue(exchange.getRequestBody(), Request.class);
      result = act(exchange.getRequestURI().getPath(), request);
    } catch (Exception error) {
      status = 500;
      result = error.toString();
    }

    exchange.sendResponseHeaders(status, 0);
    JSON.writeValue(exchange.getResponseBody(), result);
  }

  private static Object act(String action, Request request) throws Exception {
    return switch (action) {
      case "/produce" -> produce(request);
      case "/read" -> read(request);
      default -> administer(action, request);
    };
  }

  /** Uses a new client each time, because a kept one would go on calling brokers that are gone. */
  private static Object administer(String action, Request request) throws Exception {
    try (var admin = Admin.create(connection(request))) {
      return switch (action) {
        case "/create" -> create(admin, request);
        case "/describe" -> describe(admin, request);
        case "/allow" -> allow(admin, request);
        case "/configure-broker" -> configureBroker(admin, request);
        default -> throw new IllegalArgumentException("unknown action " + action);
      };
    }
  }

  /** Creates the topic, with the cluster's default number of replicas. */
  private static Void create(Admin admin, Request request) throws Exception {
    var topic = new NewTopic(request.topic, request.partitions, (short) -1);
    return admin.createTopics(List.of(topic.configs(request.settings))).all().get();
  }

  private static List<Partition> describe(Admin admin, Request request) throws Exception {
    var topics = admin.describeTopics(List.of(request.topic)).allTopicNames().get();
    return topics.get(request.topic).partitions().stream()
        .map(found -> new Partition(found.leader().id(), found.isr().size()))
        .toList();
  }

  /** Lets the user write to the topic, and waits until the broker knows of that. */
  private static Void allow(Admin admin, Request request) throws Exception {
    var topic = new ResourcePattern(ResourceType.TOPIC, request.topic, PatternType.LITERAL);
    String user = "User:" + request.user;
    var entry = new AccessControlEntry(user, "*", AclOperation.WRITE, AclPermissionType.ALLOW);
    var rule = new AclBinding(topic, entry);
    admin.createAcls(List.of(rule)).all().get();

    Instant begin = Instant.now();
    while (admin.describeAcls(rule.toFilter()).values().get().isEmpty()) {
      checkTimeout(begin, "the permission");
    }
    return null;
  }

  private static Void configureBroker(Admin admin, Request request) throws Exception {
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
    var changes =
        request.settings.entrySet().stream()
            .map(setting -> new ConfigEntry(setting.getKey(), setting.getValue()))
            .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
            .toList();
    return admin.incrementalAlterConfigs(Map.of(broker, changes)).all().get();
  }

  /** Sends a record for each key, and returns the partitions that the producer chose. */
  private static List<Integer> produce(Request request) throws Exception {
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(connection(request), text, text)) {
      var partitions = new ArrayList<Integer>();
      for (String key : request.keys) {
        var record = new ProducerRecord<>(request.topic, key, "");
        partitions.add(producer.send(record).get().partition());
      }
      return partitions;
    }
  }

  /** Returns every record that the topic has now, in the order of its partition. */
  private static List<Stored> read(Request request) throws TimeoutException {
    var settings = connection(request);
    settings.put("auto.offset.reset", "earliest");
    // Closing a consumer waits for its last fetch.
    settings.put("fetch.max.wait.ms", 20);

    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer())) {
      var partitions =
          consumer.partitionsFor(request.topic).stream()
              .map(found -> new TopicPartition(request.topic, found.partition()))
              .toList();
      consumer.assign(partitions);
      var ends = consumer.endOffsets(partitions);

      var records = new ArrayList<Stored>();
      Instant begin = Instant.now();
      while (partitions.stream().anyMatch(each -> consumer.position(each) < ends.get(each))) {
        checkTimeout(begin, "the end of the topic");
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> records.add(stored(record)));
      }
      return records;
    }
  }

  private static Stored stored(ConsumerRecord<String, byte[]> record) {
    var headers = new ArrayList<List<String>>();
    for (var header : record.headers()) {
      headers.add(List.of(header.key(), new String(header.value(), StandardCharsets.UTF_8)));
    }
    return new Stored(record.partition(), record.key(), headers, record.value());
  }

  private static Map<String, Object> connection(Request request) {
    var settings = new HashMap<String, Object>();
    settings.put("bootstrap.servers", request.servers);
    settings.put("enable.metrics.push", false);
    settings.put("metric.reporters", "");
    return settings;
  }

  private static void checkTimeout(Instant begin, String awaited) throws TimeoutException {
    if (Instant.now().isAfter(begin.plus(TIMEOUT))) {
      throw new TimeoutException("timed out waiting for " + awaited);
    }
  }
}
