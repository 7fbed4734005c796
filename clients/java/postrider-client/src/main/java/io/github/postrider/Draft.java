package io.github.postrider;

import java.util.HashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/** What a new event and a new job have in common. */
record Draft(JsonObject fields, Map<String, String> headers, @Nullable Object payload, TypeRef<?> type) {
	Draft with(String name, Object value) {
		return new Draft(fields.with(name, value), headers, payload, type);
	}

	Draft withHeaders(Map<String, String> more) {
		Map<String, String> all = new HashMap<>(headers);
		all.putAll(more);
		return new Draft(fields, Map.copyOf(all), payload, type);
	}

	/** Returns an element for {@code record_many} or {@code enqueue_many}. */
	JsonObject write(String payloadField, Values values, Map<String, String> context) {
		Map<String, String> all = new HashMap<>(context);
		for (String name : headers.keySet()) {
			all.keySet().removeIf(name::equalsIgnoreCase);
			if (name.equalsIgnoreCase("traceparent")) {
				// The context's state belongs to another trace.
				all.remove("tracestate");
			}
		}
		all.putAll(headers);

		JsonObject element = all.isEmpty() ? fields : fields.with("headers", all);
		if (fields.has("body")) {
			return element;
		}

		String name = fields.text(fields.has("kind") ? "kind" : "type");
		return element.withJson(payloadField, values.writePayload(payloadField, name, payload, type));
	}
}
