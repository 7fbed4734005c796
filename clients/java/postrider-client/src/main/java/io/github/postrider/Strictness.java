package io.github.postrider;

import java.lang.System.Logger.Level;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/** Refuses what earlier releases have allowed, or else warns of it once. */
final class Strictness {

	private static final int WARNINGS_MAX = 1000;

	private static final ThreadLocal<Boolean> IS_SILENT = ThreadLocal.withInitial(() -> false);

	final boolean isOn;

	private final Set<String> warned;

	Strictness(boolean isOn) {
		this(isOn, ConcurrentHashMap.newKeySet());
	}

	private Strictness(boolean isOn, Set<String> warned) {
		this.isOn = isOn;
		this.warned = warned;
	}

	static boolean isOnByVariable() {
		String value = System.getenv().getOrDefault("POSTRIDER_STRICT", "");
		return Set.of("1", "true", "yes", "on").contains(value.toLowerCase(Locale.ROOT));
	}

	/** Drops the warnings of this work, also those of a codec. Refusals still throw. */
	static <T> @Nullable T withoutWarnings(Supplier<@Nullable T> work) {
		IS_SILENT.set(true);
		try {
			return work.get();
		}
		finally {
			IS_SILENT.remove();
		}
	}

	/** Returns a copy that does not repeat this one's warnings. */
	Strictness with(boolean isStrict) {
		return new Strictness(isStrict, warned);
	}

	/** Throws, or warns unless it has for this key. The problem must have no values. */
	void refuse(String key, String problem) {
		if (isOn) {
			throw new PostriderException(Kind.INVALID, problem);
		}
		warn(key, "with `strict`, this would be refused: " + problem);
	}

	/** Warns unless it has for this key, with or without {@code strict}. */
	void warn(String key, String warning) {
		if (!IS_SILENT.get() && warned.size() < WARNINGS_MAX && warned.add(key)) {
			Failures.LOG.log(Level.WARNING, warning);
		}
	}

}
