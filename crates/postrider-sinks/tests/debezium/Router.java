import com.fasterxml.jackson.databind.ObjectMapper;
import io.debezium.embedded.Connect;
import io.debezium.engine.DebeziumEngine;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.connect.converters.ByteArrayConverter;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.SimpleHeaderConverter;
import org.apache.kafka.connect.storage.StringConverter;

/**
 * Runs Debezium's engine with the outbox router, and prints each record as a line of JSON, with its
 * key and value as each of Kafka Connect's converters writes them.
 *
 * <p>The arguments are the database's URL, a table that has a slot of the same name, and the number
 * of its rows.
 */
final class Router {
  public static void main(String[] arguments) throws InterruptedException {
    var rows = new CountDownLatch(Integer.parseInt(arguments[2]));
    var engine =
        DebeziumEngine.create(Connect.class)
            .using(settings(URI.create(arguments[0]), arguments[1]))
            .using((isSuccess, message, error) -> Runtime.getRuntime().halt(1))
            .notifying(
                change -> {
                  print(arguments[1], change.value());
                  rows.countDown();
                })
            .build();

    new Thread(engine).start();
    rows.await();
    Runtime.getRuntime().halt(0);
  }

  private static Properties settings(URI database, String table) {
    var settings = new Properties();
    settings.put("name", table);
    settings.put("topic.prefix", "shop");
    settings.put("offset.storage", "org.apache.kafka.connect.storage.MemoryOffsetBackingStore");

    String[] login = database.getUserInfo().split(":", 2);
    settings.put("connector.class", "io.debezium.connector.postgresql.PostgresConnector");
    settings.put("database.hostname", database.getHost());
    settings.put("database.port", String.valueOf(database.getPort()));
    settings.put("database.user", login[0]);
    settings.put("database.password", login.length > 1 ? login[1] : "");
    settings.put("database.dbname", database.getPath().substring(1));
    settings.put("plugin.name", "pgoutput");
    settings.put("slot.name", table);
    settings.put("snapshot.mode", "no_data");
    settings.put("table.include.list", "public." + table);

    settings.put("transforms", "outbox");
    settings.put("transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter");
    settings.put("transforms.outbox.table.fields.additional.placement", "type:header:eventType");
    if (table.equals("outbox_expanded")) {
      settings.put("transforms.outbox.table.expand.json.payload", "true");
    }
    return settings;
  }

  private static void print(String table, SourceRecord record) {
    var headers = new TreeMap<String, String>();
    var converter = new SimpleHeaderConverter();
    for (var header : record.headers()) {
      byte[] value = converter.fromConnectHeader("", header.key(), header.schema(), header.value());
      headers.put(header.key(), text(value));
    }
    // These headers describe the connector and its run, not the event.
    headers.keySet().removeIf(name -> name.startsWith("__debezium.context."));

    var line = new TreeMap<String, Object>();
    line.put("table", table);
    line.put("topic", record.topic());
    line.put("headers", headers);
    line.put("key", converted(record.keySchema(), record.key(), true));
    line.put("value", converted(record.valueSchema(), record.value(), false));
    System.out.println(new ObjectMapper().valueToTree(line).toString());
  }

  /** Returns the output of each converter, by its name in the sink's setting. */
  private static Map<String, String> converted(Schema schema, Object value, boolean isKey) {
    boolean isBytes = schema != null && schema.type() == Schema.Type.BYTES;
    Map<String, Converter> converters =
        Map.of(
            "plain", isBytes ? new ByteArrayConverter() : new StringConverter(),
            "json", new JsonConverter(),
            "json-schema", new JsonConverter());

    var outputs = new TreeMap<String, String>();
    converters.forEach(
        (name, converter) -> {
          converter.configure(Map.of("schemas.enable", name.equals("json-schema")), isKey);
          outputs.put(name, text(converter.fromConnectData("", schema, value)));
        });
    return outputs;
  }

  /** Returns one character for each byte, which keeps any bytes exact and ASCII readable. */
  private static String text(byte[] bytes) {
    return bytes == null ? null : new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
