package io.github.postrider;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks JSON from the application, and puts it on one line. An invalid line would end
 * the engine, and with it the jobs of all other handlers.
 */
final class JsonCheck {

	private static final int DEPTH_MAX = 500;

	private static final Pattern SCALAR = Pattern.compile("true|false|null|-?(0|[1-9]\\d*)(\\.\\d+)?([eE][+-]?\\d+)?");

	private final String json;

	private final StringBuilder line = new StringBuilder();

	private final Matcher scalar;

	private int index;

	private JsonCheck(String json) {
		this.json = json;
		this.scalar = SCALAR.matcher(json);
	}

	static String compact(String json) {
		JsonCheck check = new JsonCheck(json);
		check.value(0);
		check.require(check.peek() < 0);
		return check.line.toString();
	}

	private void value(int depth) {
		if (depth > DEPTH_MAX) {
			throw new IllegalArgumentException("it is nested more than " + DEPTH_MAX + " levels deep");
		}

		if (take('{')) {
			members('}', depth);
		}
		else if (take('[')) {
			members(']', depth);
		}
		else if (peek() == '"') {
			string();
		}
		else {
			require(scalar.region(index, json.length()).lookingAt());
			line.append(json, index, scalar.end());
			index = scalar.end();
		}
	}

	private void members(char end, int depth) {
		if (take(end)) {
			return;
		}

		do {
			if (end == '}') {
				string();
				require(take(':'));
			}
			value(depth + 1);
		}
		while (take(','));
		require(take(end));
	}

	private void string() {
		require(peek() == '"');
		int end = JsonText.endOfString(json, index);
		line.append(JsonText.quote(JsonText.unquote(json.substring(index, end))));
		index = end;
	}

	private boolean take(char wanted) {
		if (peek() != wanted) {
			return false;
		}
		line.append(wanted);
		index++;
		return true;
	}

	private int peek() {
		while (index < json.length() && Character.isWhitespace(json.charAt(index))) {
			index++;
		}
		return (index < json.length()) ? json.charAt(index) : -1;
	}

	private void require(boolean isValid) {
		if (!isValid) {
			throw new IllegalArgumentException(
					"it is not JSON at character " + index + "; JSON has no NaN or Infinity");
		}
	}

}
