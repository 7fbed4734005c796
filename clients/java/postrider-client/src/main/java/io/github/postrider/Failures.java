package io.github.postrider;

import java.lang.System.Logger.Level;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.UndeclaredThrowableException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** What an exception means for a job or step, and its text for the job's history. */
final class Failures {

	static final System.Logger LOG = Log.named("io.github.postrider");

	/** The engine stores 4,096 bytes, and may put a sentence in front. */
	static final int BYTES_MAX = 3900;

	private static final int LINE_BYTES_MAX = 600;

	private static final int DEPTH_MAX = 6;

	private static final int SUPPRESSED_MAX = 3;

	private Failures() {
	}

	/** Removes the wrappers of futures, proxies and reflection. */
	static Throwable unwrap(Throwable thrown) {
		Throwable error = thrown;
		for (int depth = 0; depth < DEPTH_MAX; depth++) {
			boolean isWrapper = error instanceof CompletionException || error instanceof ExecutionException
					|| error instanceof UndeclaredThrowableException || error instanceof InvocationTargetException;
			Throwable cause = isWrapper ? error.getCause() : null;
			if (cause == null) {
				break;
			}
			error = cause;
		}
		return error;
	}

	/** Logs that a job or step has failed, and returns the fields for the engine. */
	static JsonObject report(String subject, Throwable error, int bytesMax) {
		String text = cut(describe(error), bytesMax);
		log(subject, error, text);

		JsonObject fields = JsonObject.EMPTY.with("error", text).with("permanent", isPermanent(error));
		return (error instanceof RetryException retry) ? fields.with("delay_ms", retry.delay().toMillis()) : fields;
	}

	private static void log(String subject, Throwable error, String text) {
		if (isChosen(error) || error instanceof Interrupted || error instanceof InterruptedException) {
			LOG.log(Level.WARNING, subject + " failed: " + text);
			return;
		}

		try {
			LOG.log(Level.ERROR, subject + " failed", error);
		}
		catch (RuntimeException | StackOverflowError unprintable) {
			LOG.log(Level.ERROR, subject + " failed: " + text);
		}
	}

	private static boolean isPermanent(Throwable error) {
		return error instanceof DiscardException || error instanceof StepFailedException;
	}

	private static boolean isChosen(Throwable error) {
		return error instanceof RetryException || isPermanent(error);
	}

	static String describe(Throwable error) {
		try {
			// The innermost frames of every cause say more than all frames of the first.
			for (int frames : List.of(30, 10, 4)) {
				String text = describe(error, frames, 0);
				if (JsonText.bytes(text) <= BYTES_MAX) {
					return text;
				}
			}
			return describe(error, 1, 0);
		}
		catch (RuntimeException | StackOverflowError unprintable) {
			return error.getClass().getName() + ", which cannot be printed";
		}
	}

	private static String describe(Throwable error, int frames, int depth) {
		StringJoiner lines = new StringJoiner("\n");
		if (isChosen(error)) {
			lines.add(cut(String.valueOf(error.getMessage()), BYTES_MAX));
		}
		else {
			lines.add(cut(error.toString(), LINE_BYTES_MAX));
			Arrays.stream(error.getStackTrace()).limit(frames).forEach((frame) -> lines.add("  at " + frame));
		}

		Throwable cause = error.getCause();
		if (cause != null && depth < DEPTH_MAX) {
			lines.add("caused by: " + describe(cause, frames, depth + 1));
		}
		Arrays.stream(error.getSuppressed())
			.limit(SUPPRESSED_MAX)
			.forEach((other) -> lines.add("suppressed: " + cut(other.toString(), LINE_BYTES_MAX)));
		return lines.toString();
	}

	/** Shortens a text, and replaces NUL and halves of surrogate pairs. */
	static String cut(String text, int bytesMax) {
		String start = text.substring(0, Math.min(text.length(), bytesMax + 1));
		byte[] bytes = start.replace('\0', '?').getBytes(StandardCharsets.UTF_8);
		if (bytes.length <= bytesMax) {
			return new String(bytes, StandardCharsets.UTF_8);
		}

		// The ellipsis and the replacement of a divided character have three bytes each.
		return new String(bytes, 0, bytesMax - 6, StandardCharsets.UTF_8) + "…";
	}

}
