package io.github.postrider;

import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;

/** What counts as a loss. The starter's tests compare generated classes. */
class ArrivalTest extends DatabaseTest {

	private static final JobKind<Object> CHILD = JobKind.of("arrival.child", Object.class).policy(ONCE);

	private static final JobKind<Object> PARENT = JobKind.of("arrival.parent", Object.class).policy(ONCE);

	static List<JsonCodec> codecs() {
		return List.of(
				new Jackson2Codec(new com.fasterxml.jackson.databind.ObjectMapper().addMixIn(Foreign.class, MixIn.class)
					.setPropertyNamingStrategy(com.fasterxml.jackson.databind.PropertyNamingStrategies.SNAKE_CASE)),
				new Jackson3Codec(JsonMapper.builder()
					.addMixIn(Foreign.class, MixIn.class)
					.propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
					.build()));
	}

	@ParameterizedTest
	@MethodSource("codecs")
	void deliberateOmissionsAndEqualValuesOfOtherClassesAreNoLoss(JsonCodec codec) {
		Account account = new Account();
		account.passwordHash = account.pin = account.renamed = account.cache = "set";
		account.service = new Service();
		account.foreign.token = "set";
		account.since = new Timestamp(1234);
		account.amount = new BigDecimal("1E+3");
		account.untyped = Map.of(7L, List.of(new UUID(1, 2), 5L, 0.1f, Set.of("a"), new int[] { 1 }));
		account.sorted = new TreeMap<>(Map.of(2, "b", 1, "a"));
		account.members = IntStream.range(0, 200).mapToObj(Member::of).collect(Collectors.toSet());

		assertThat(send(codec, JobKind.of("kind", Account.class).job(account))).isNotNull();
		assertThat(send(codec, NewJob.of("kind", account))).isNotNull();
		assertThat(send(codec, NewJob.of("kind", new OnlyWritable("text", 1)))).isNotNull();
	}

	@ParameterizedTest
	@MethodSource("codecs")
	void aLossIsNamedByItsPathAndClassWithOrWithoutADeclaredType(JsonCodec codec) {
		Account account = new Account();
		account.members = new HashSet<>(Set.of(Member.of(1), Member.of(2)));
		account.members.iterator().next().cents = 1250;
		String path = "arguments of `kind`: members[].cents (in " + Member.class.getName() + ")";
		assertRefused(Kind.INVALID, path, () -> send(codec, JobKind.of("kind", Account.class).job(account)));
		assertRefused(Kind.INVALID, "[].members[].cents", () -> send(codec, NewJob.of("kind", Map.of("key", account))));

		account.members = null;
		account.since = Timestamp.from(Instant.ofEpochSecond(1, 1));
		assertRefused(Kind.INVALID, "milliseconds", () -> send(codec, NewJob.of("kind", account)));

		Tags tags = new Tags();
		tags.owner = "set";
		assertRefused(Kind.INVALID, "owner", () -> send(codec, JobKind.of("kind", Tags.class).job(tags)));

		Map<Object, String> colliding = new HashMap<>(Map.of(1, "number", "1", "text"));
		assertRefused(Kind.INVALID, "fewer elements", () -> send(codec, NewJob.of("kind", colliding)));
	}

	@ParameterizedTest
	@MethodSource("codecs")
	@SuppressWarnings("deprecation")
	void aUrlIsComparedWithoutResolvingItsHost(JsonCodec codec) throws Exception {
		URL url = new URL(null, "file:/manual", new Unresolvable());

		assertThat(send(codec, JobKind.of("kind", Links.class).job(new Links(url, Set.of(url))))).isNotNull();
	}

	@Test
	void theRefusalOfAClassWithoutPropertiesDoesNotLeadToLosingThem() {
		for (JsonCodec codec : codecs()) {
			assertRefused(Kind.INVALID, "@JsonProperty", () -> send(codec, NewJob.of("kind", new Opaque("text"))));
		}
	}

	@Test
	void aStrictWorkerKeepsALossyOutputFromItsParent() throws Exception {
		Member lossy = Member.of(1);
		lossy.cents = 1250;
		worker.strict(true)
			.jobWithOutput(CHILD, (job) -> lossy)
			.job(PARENT, (job) -> job.call("child", CHILD.job(1), Member.class))
			.declare();
		postrider.enqueue(db, PARENT.job(1));

		assertThat(testing.runDueAllowingFailures()).filteredOn(Testing.Run::hasFailed)
			.singleElement()
			.satisfies((run) -> assertThat(run.error()).hasMessageContaining("its output was not stored"));
		assertThat(testing.enqueued(db, CHILD).getFirst().output().toString()).contains("output_not_stored", "cents");
	}

	private static Enqueued send(JsonCodec codec, NewJob job) {
		return new StandIn(Postrider.builder().json(codec).strict(true).build()).enqueue(job);
	}

	@JsonIgnoreProperties({ "password_hash", "other_name" })
	static class Account {

		private final ReentrantLock lock = new ReentrantLock();

		public String passwordHash;

		@JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
		public String pin;

		@JsonProperty("other_name")
		public String renamed;

		transient String cache;

		public Service service;

		public Foreign foreign = new Foreign();

		public Date since;

		public BigDecimal amount;

		public Object untyped;

		public Map<Integer, String> sorted;

		@JsonIgnoreProperties("last_seen")
		public Set<Member> members;

	}

	/** Has no {@code equals}, so its copy in a set must be searched for. */
	static class Member {

		public int id;

		public long lastSeen;

		private long cents;

		static Member of(int id) {
			Member member = new Member();
			member.id = id;
			member.lastSeen = 1;
			return member;
		}

	}

	record Links(URL first, Set<URL> all) {
	}

	/** A URL asks this for its host's address in {@code equals} and {@code hashCode}. */
	static class Unresolvable extends URLStreamHandler {

		@Override
		protected InetAddress getHostAddress(URL url) {
			throw new AssertionError("the host was resolved");
		}

		@Override
		protected URLConnection openConnection(URL url) {
			throw new AssertionError("the URL was opened");
		}

	}

	@JsonIgnoreType
	static class Service {

	}

	static class Foreign {

		public int id;

		public String token;

	}

	abstract static class MixIn {

		@JsonIgnore
		String token;

	}

	static class Tags extends ArrayList<String> {

		String owner;

	}

	static class Opaque {

		private final String text;

		Opaque(String text) {
			this.text = text;
		}

	}

	static class OnlyWritable {

		private final String text;

		OnlyWritable(String given, int unused) {
			this.text = given;
		}

		OnlyWritable(int unused, String given) {
			this.text = given;
		}

		public String getText() {
			return text;
		}

	}

}
