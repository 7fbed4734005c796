package io.github.postrider.spring;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Refuses under {@code postrider.strict} what earlier releases have allowed, or else
 * warns once.
 */
final class StrictRules {

	private static final int WARNINGS_MAX = 1000;

	private static final Log logger = LogFactory.getLog(StrictRules.class);

	private final boolean isStrict;

	private final Set<String> warned = ConcurrentHashMap.newKeySet();

	StrictRules(boolean isStrict) {
		this.isStrict = isStrict;
	}

	boolean isStrict() {
		return this.isStrict;
	}

	void refuse(SetupException mistake) {
		if (this.isStrict) {
			throw mistake;
		}

		String text = String.valueOf(mistake.getMessage()).replace('\n', ' ');
		if (this.warned.size() < WARNINGS_MAX && this.warned.add(text)) {
			logger.warn("With postrider.strict, this would be refused: " + text);
		}
	}

}
