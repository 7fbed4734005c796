package io.github.postrider;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** A value arrives as it was sent, or is refused when it is sent. */
class ValuesTest extends DatabaseTest {

	private static final List<String> PIECES = List.of("a", "\"", "\\", "\\u0000", "\n", "\t\b\f\r", "\u2028", "🙂",
			"ü", "}", "[", ",", ":", "/", "?", "null", " ");

	private static final JobKind<Sample> KIND = JobKind.of("sample", Sample.class).policy(ONCE);

	private static final JobKind<Sample> ECHO = JobKind.of("echo", Sample.class).policy(ONCE);

	private static final EventType<Sample> TYPE = EventType.of("sampled", Sample.class);

	private final Random random = new Random(20270101);

	static List<JsonCodec> codecs() {
		JsonMapper unusual = JsonMapper.builder()
			.enable(SerializationFeature.INDENT_OUTPUT)
			.enable(JsonWriteFeature.ESCAPE_NON_ASCII)
			.propertyNamingStrategy(PropertyNamingStrategies.UPPER_SNAKE_CASE)
			.build();
		return List.of(new Jackson2Codec(), new Jackson3Codec(), new Jackson3Codec(unusual));
	}

	@ParameterizedTest
	@MethodSource("codecs")
	void generatedValuesArriveByEveryWay(JsonCodec codec) throws Exception {
		Postrider client = Postrider.builder().program(PROGRAM).json(codec).build();
		List<Sample> sent = Stream.generate(() -> sample(0)).limit(byTier(30, 600)).toList();
		List<Sample> arrived = new CopyOnWriteArrayList<>();

		Worker.Builder handlers = client.worker().jobWithOutput(ECHO, Job::arguments).job(KIND, (job) -> {
			Sample stored = job.step("store", Sample.class, job::arguments);
			Sample echoed = job.call("echo", ECHO.job(stored), Sample.class);
			assertThat(stored).isEqualTo(echoed);
			assertThat(job.headers()).containsEntry("text", header(stored));
			arrived.add(echoed);
		})
			.batchSubscription(Subscription.of("samples", TYPE),
					(batch) -> batch.deliveries().forEach((each) -> arrived.add(each.data())));
		handlers.declare();

		// A busy machine cannot run them all within the two minutes of one runDue.
		for (List<Sample> part : sent.stream().gather(Gatherers.windowFixed(100)).toList()) {
			client.enqueueAll(db, part.stream().map((each) -> KIND.job(each).header("text", header(each))).toList());
			client.recordAll(db, part.stream().map((each) -> TYPE.event("sample", each)).toList());
			new Testing(handlers).runDue();
		}

		assertThat(arrived).containsExactlyInAnyOrderElementsOf(Stream.concat(sent.stream(), sent.stream()).toList());
	}

	@ParameterizedTest
	@MethodSource("codecs")
	void whatJsonWouldLoseIsRefusedAtAnyDepthAndTheTransactionGoesOn(JsonCodec codec) throws Exception {
		Postrider client = Postrider.builder().json(codec).build();
		List<Object> cycle = new ArrayList<>();
		cycle.add(cycle);
		db.setAutoCommit(false);

		for (Object lost : List.of(Double.NaN, Float.NEGATIVE_INFINITY, new double[] { Double.NaN }, "a\0", "\\\0",
				"\ud83d", Map.of("\ude42", 1), cycle)) {
			Object value = lost;
			for (int depth = 0; depth < 5; depth++) {
				Object sent = value;
				assertRefused(Kind.INVALID, "arguments", () -> client.enqueue(db, NewJob.of("sample", sent)));
				assertRefused(Kind.INVALID, "data", () -> client.record(db, NewEvent.of("sampled", "sample", sent)));
				value = random.nextBoolean() ? List.of(untyped(1), value) : Map.of(text(), value);
			}
		}

		assertRefused(Kind.INVALID, "cannot be read",
				() -> client.enqueue(db, JobKind.of("shape", Shape.class).job(new Square())));
		assertRefused(Kind.INVALID, "would arrive as",
				() -> client.enqueue(db, JobKind.of("shape", Square.class).job(new Cube())));
		assertThat(testing.enqueued(db)).isEmpty();
	}

	@Test
	void theDefaultMappersNeitherRoundNorInventNumbersAndKeepOffsets() {
		for (JsonCodec codec : List.of(new Jackson2Codec(), new Jackson3Codec())) {
			assertThatThrownBy(() -> codec.read("{\"side\": 12.99}", Square.class)).hasMessageContaining("side");
			assertThatThrownBy(() -> codec.read("{\"side\": null}", Square.class)).hasMessageContaining("side");
		}

		Jackson3Codec codec = new Jackson3Codec();
		OffsetDateTime time = OffsetDateTime.parse("2027-01-01T00:30:00.000000001+05:45");
		assertThat(codec.read(codec.write(time), OffsetDateTime.class)).isEqualTo(time);
	}

	@Test
	void damagedJsonPassesTheCheckOnlyAsValidJson() {
		JsonMapper strict = new JsonMapper();
		String alphabet = "{}[]\",:\\0-.eu \n";
		int passed = 0;

		for (int round = 0; round < byTier(2000, 100_000); round++) {
			StringBuilder json = new StringBuilder(strict.writeValueAsString(untyped(0)));
			json.setCharAt(random.nextInt(json.length()), alphabet.charAt(random.nextInt(alphabet.length())));

			String line;
			try {
				line = JsonCheck.compact(json.toString());
			}
			catch (IllegalArgumentException | IndexOutOfBoundsException | PostriderException refused) {
				continue;
			}

			passed++;
			assertThat(line).doesNotContain("\n");
			assertThat(strict.readTree("[" + line + "]")).hasSize(1);
			assertThat(JsonFields.elements("[" + line + ", 1]")).containsExactly(line, "1");
		}
		assertThat(passed).isGreaterThan(100);
	}

	private static String header(Sample sample) {
		return "<" + sample.text().replaceAll("[^ -~]", "") + ">";
	}

	private Sample sample(int depth) {
		List<Sample> parts = Stream.generate(() -> sample(depth + 1)).limit(random.nextInt(3 - depth)).toList();
		double real = Math.scalb(random.nextDouble() - 0.5, random.nextInt(-1000, 1000));
		return new Sample(text(), random.nextLong(), real, fraction(), new UUID(random.nextLong(), random.nextLong()),
				random.nextBoolean() ? Priority.LOW : null, parts, untyped(0));
	}

	private Object untyped(int depth) {
		return switch (random.nextInt((depth < 3) ? 8 : 5)) {
			case 0 -> text();
			case 1 -> random.nextInt();
			case 2 -> new BigInteger(130, random).setBit(70);
			case 3 -> fraction();
			case 4 -> random.nextBoolean();
			case 5 -> Stream.generate(() -> untyped(depth + 1)).limit(random.nextInt(4)).toList();
			case 6 -> Collections.singletonMap(text(), null);
			default -> Map.of("z" + text(), untyped(depth + 1), text(), untyped(depth + 1));
		};
	}

	private BigDecimal fraction() {
		return new BigDecimal(new BigInteger(100, random), random.nextInt(1, 50));
	}

	private String text() {
		return random.ints(random.nextInt(6), 0, PIECES.size()).mapToObj(PIECES::get).collect(Collectors.joining());
	}

	record Sample(String text, long whole, double real, BigDecimal exactAmount, UUID id, Priority priority,
			List<Sample> parts, Object untyped) {
	}

	interface Shape {

	}

	static class Square implements Shape {

		public int side = 2;

	}

	static class Cube extends Square {

		public int height = 2;

	}

}
