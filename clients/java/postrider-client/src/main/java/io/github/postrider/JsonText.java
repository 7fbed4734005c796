package io.github.postrider;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * The strings of JSON. The protocol does not use the application's mapper, whose settings
 * and limits would otherwise decide whether the engine is understood.
 */
final class JsonText {

	private JsonText() {
	}

	/** Refuses half a surrogate pair, which UTF-8 would turn into a question mark. */
	static String quote(String text) {
		StringBuilder json = new StringBuilder(text.length() + 2).append('"');

		for (int index = 0; index < text.length();) {
			int point = text.codePointAt(index);
			index += Character.charCount(point);

			if (point == '"' || point == '\\') {
				json.append('\\').append((char) point);
			}
			else if (point == '\n') {
				json.append("\\n");
			}
			else if (point < ' ') {
				json.append("\\u").append(HexFormat.of().toHexDigits((char) point));
			}
			else if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
				throw PostriderException.invalid("text", "must be valid Unicode, without half a surrogate pair");
			}
			else {
				json.appendCodePoint(point);
			}
		}
		return json.append('"').toString();
	}

	static String unquote(String json) {
		int end = json.length() - 1;
		if (json.indexOf('\\') < 0) {
			return json.substring(1, end);
		}

		StringBuilder text = new StringBuilder(end);
		for (int index = 1; index < end; index++) {
			char next = json.charAt(index);
			if (next != '\\') {
				text.append(next);
			}
			else if (json.charAt(++index) == 'u') {
				text.append((char) HexFormat.fromHexDigits(json, index + 1, index + 5));
				index += 4;
			}
			else {
				text.append(unescape(json.charAt(index)));
			}
		}
		return text.toString();
	}

	private static char unescape(char letter) {
		return switch (letter) {
			case 'b' -> '\b';
			case 'f' -> '\f';
			case 'n' -> '\n';
			case 'r' -> '\r';
			case 't' -> '\t';
			case '"', '\\', '/' -> letter;
			default -> throw new IllegalArgumentException("a string of JSON has an unknown escape");
		};
	}

	/** Returns the index after the string whose opening quote is at {@code start}. */
	static int endOfString(String json, int start) {
		for (int index = start + 1; index < json.length(); index++) {
			char next = json.charAt(index);
			if (next == '"') {
				return index + 1;
			}
			if (next == '\\') {
				index++;
			}
		}
		throw new IllegalArgumentException("a string of JSON does not end");
	}

	/** Returns whether a string in the JSON has U+0000, which jsonb refuses. */
	static boolean hasNul(String json) {
		return json.contains("\\u0000") && json.replace("\\\\", "").contains("\\u0000");
	}

	static int bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8).length;
	}

}
