import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJwkGenerator;

/** Runs Apache Kafka in the current directory, with one listener for each kind of login. */
final class Broker {
  public static void main(String[] arguments) throws Exception {
    new Thread(Broker::haltWhenInputCloses).start();

    try {
      System.out.println(new ObjectMapper().writeValueAsString(start(Path.of(arguments[0]))));
    } catch (Throwable error) {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  /** Starts the broker, and returns what a test must know about it. */
  private static Map<String, String> start(Path settingsFile) throws Exception {
    var settings = new Properties();
    try (var file = Files.newBufferedReader(settingsFile)) {
      settings.load(file);
    }

    List<String> addresses = freeAddresses(5);
    String listeners = "OPEN://%s,TLS://%s,CERTIFICATE://%s,LOGIN://%s,CONTROLLER://%s";
    settings.put("listeners", listeners.formatted(addresses.toArray()));
    settings.put("controller.quorum.voters", "1@" + addresses.get(4));
    settings.put("log.dirs", Path.of("data").toAbsolutePath().toString());
    settings.put("sasl.oauthbearer.jwks.endpoint.url", writeTokenKeys());

    format(settings);
    new KafkaRaftServer(KafkaConfig.fromProps(settings, false), Time.SYSTEM).startup();

    return Map.of(
        "url", "kafka://" + addresses.get(0),
        "tls_url", "kafkas://" + addresses.get(1),
        "certificate_url", "kafkas://" + addresses.get(2),
        "login_url", "kafkas://" + addresses.get(3),
        "clients_url", Clients.serve(),
        "directory", Path.of("").toAbsolutePath().toString());
  }

  /** Writes the key with which tests sign OAuth tokens, and returns the URL of its public part. */
  private static String writeTokenKeys() throws Exception {
    var key = RsaJwkGenerator.generateJwk(2048);
    key.setKeyId("tests");
    Files.write(Path.of("tokens.key"), key.getPrivateKey().getEncoded());

    Path keys = Files.writeString(Path.of("jwks.json"), new JsonWebKeySet(key).toJson());
    String url = "file:" + keys.toAbsolutePath();
    System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", url);
    return url;
  }

  private static void format(Properties settings) throws IOException {
    try (var file = Files.newBufferedWriter(Path.of("server.properties"))) {
      settings.store(file, null);
    }

    String[] command = {
      "format",
      "--config=server.properties",
      "--cluster-id=" + Uuid.randomUuid(),
      "--add-scram=SCRAM-SHA-256=[name=app,password=s3cret]",
      "--add-scram=SCRAM-SHA-512=[name=app,password=s3cret]",
    };
    if (StorageTool.execute(command, System.err) != 0) {
      throw new IOException("cannot format the broker's storage");
    }
  }

  /** Finds ports below those that the system hands out, because Kafka binds them seconds later. */
  private static List<String> freeAddresses(int count) {
    var ports = new Random().ints(1000, 20_000, 30_000).distinct().filter(Broker::isFree);
    return ports.limit(count).mapToObj(port -> "127.0.0.1:" + port).toList();
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException taken) {
      return false;
    }
  }

  /** Keeps the broker from outliving the process that started it, even if that is killed. */
  private static void haltWhenInputCloses() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException error) {
      error.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }
}
