package io.github.postrider;

import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** The vectors are those of crates/postrider-webhook/tests/signatures.rs. */
class WebhookVerifierTest {

	static List<Vector> vectors() {
		String id = "msg_p5jXN8AQM9LWM0D4loKWxJek";
		String body = "{\"test\": 2432232314}";

		return List.of(
				new Vector("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", id, 1614265330, body,
						"v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="),
				new Vector("whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD", "msg_27UH4WbU6Z5A5EzD8u03UvzRbpk", 1649367553,
						"{\"email\":\"test@example.com\",\"username\":\"test_user\"}",
						"v1,tZ1I4/hDygAJgO5TYxiSd6Sd0kDW6hPenDe+bTa3Kkw="),
				new Vector("whpk_1SiA4o9hyqTCpIqC5V9HUakiiaeACeqfZTInDBbOir4=", id, 1614265330, body,
						"v1a,hnO3f9T8Ytu9HwrXslvumlUpqtNVqkhqw/enGzPCXe5BdqzCInXqYXFymVJaA7AZdpXwVLPo3mNl8EM+m7TBAg=="));
	}

	@ParameterizedTest
	@MethodSource("vectors")
	void oneRightSignatureVerifiesWithinFiveMinutes(Vector vector) throws Exception {
		vector.verify(300, "body", vector.body());
		vector.verify(-300, "webhook-signature", "v2,abc v1 v1, v1,g0hM v1a,! " + vector.signature());

		assertThatThrownBy(() -> vector.verify(301, "body", vector.body())).hasMessageContaining("301 seconds");
		assertThatThrownBy(() -> vector.verify(-301, "body", vector.body())).hasMessageContaining("301 seconds");
	}

	@ParameterizedTest
	@MethodSource("vectors")
	void anyChangeIsRefused(Vector vector) {
		Map<String, List<String>> changes = new HashMap<>();
		changes.put("body", List.of("", vector.body() + "\n"));
		changes.put("webhook-id", Arrays.asList(null, "", "other", "a.b"));
		changes.put("webhook-timestamp",
				Arrays.asList(null, "0" + vector.time(), "" + (vector.time() + 1), "9".repeat(30)));
		changes.put("webhook-signature", Arrays.asList(null, "", "v1,", "v1a," + "/".repeat(86),
				vector.signature().substring(0, 40), vector.signature().replace("v1", "v2")));

		changes.forEach((part, values) -> values
			.forEach((value) -> assertThatThrownBy(() -> vector.verify(0, part, value), "%s: %s", part, value)
				.isInstanceOf(WebhookException.class)));
	}

	@ParameterizedTest
	@ValueSource(strings = { "hunter22", "whsec_hunter22", "whsec_hunter22!", "whpk_hunter22" })
	void aMalformedSecretIsRefusedWithoutBeingQuoted(String secret) {
		assertThatThrownBy(() -> WebhookVerifier.of(secret)).isInstanceOf(PostriderException.class)
			.hasMessageNotContaining("hunter");
	}

	record Vector(String secret, String id, long time, String body, String signature) {
		void verify(int secondsLater, String changedPart, String value) throws WebhookException {
			Map<String, String> parts = new HashMap<>(Map.of("webhook-id", id, "webhook-timestamp", "" + time,
					"webhook-signature", signature, "body", body));
			parts.put(changedPart, value);

			String retired = "whsec_" + "A".repeat(32);
			WebhookVerifier.of(retired, secret)
				.clock(Clock.fixed(Instant.ofEpochSecond(time + secondsLater), ZoneOffset.UTC))
				.verify(parts::get, parts.get("body").getBytes(StandardCharsets.UTF_8));
		}
	}

}
