package io.github.postrider;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

/**
 * Checks for a rehearsal that a stored payload can be read. No handler or interceptor
 * runs.
 */
final class Reading {

	/** Jackson ends its message with the path to the field that does not fit. */
	private static final Pattern PATH = Pattern.compile("\\(through reference chain: (.*)\\)$");

	private static final Pattern FIELD = Pattern.compile("\\[\"([^\"]*)\"]");

	private Reading() {
	}

	/** Returns the answer to a line with {@code read_only}. */
	static String answer(JsonFields line, Lease lease, Route<?> route) {
		Throwable misfit = Strictness.withoutWarnings(() -> misfit(line, lease, route));
		if (misfit == null) {
			return JsonObject.line("done").with("id", lease.id).toString();
		}

		String error = Failures.cut(headline(misfit) + Failures.describe(misfit), Failures.BYTES_MAX);
		return JsonObject.line("failed").with("id", lease.id).with("error", error).toString();
	}

	private static @Nullable Throwable misfit(JsonFields line, Lease lease, Route<?> route) {
		try {
			RunningAttempt attempt = route.reader().apply(line, lease);
			attempt.prepare();

			// A batch keeps the errors of its payloads, and does not throw them.
			return (attempt instanceof RunningBatch<?> batch) ? batch.failures.values().stream().findAny().orElse(null)
					: null;
		}
		catch (Throwable thrown) {
			return Failures.unwrap(thrown);
		}
	}

	/**
	 * Returns a first line that names the field, or nothing if none is known. A rehearsal
	 * groups jobs by that line, and Jackson's own quotes the value instead.
	 */
	private static String headline(Throwable misfit) {
		Throwable cause = misfit.getCause();
		if (!(misfit instanceof PostriderException) || cause == null) {
			return "";
		}

		String message = String.valueOf(misfit.getMessage());
		String reason = ": " + cause.getMessage();
		Matcher path = PATH.matcher(reason);
		if (!message.endsWith(reason) || !path.find()) {
			return "";
		}

		String problem = message.substring(0, message.length() - reason.length());
		String fields = FIELD.matcher(path.group(1))
			.results()
			.map((field) -> field.group(1))
			.collect(Collectors.joining("."));
		return fields.isEmpty() ? ""
				: problem + ", because of `" + fields + "` (" + cause.getClass().getSimpleName() + ")\n";
	}

}
