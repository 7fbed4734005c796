package io.github.postrider;

import java.lang.reflect.Type;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/** Chooses the class of each payload, for a subscription to events of several classes. */
@FunctionalInterface
public interface PayloadTypes {

	/**
	 * Returns the subscription's own class or a subclass. Null completes the delivery
	 * without the handler, and an exception fails it.
	 */
	@Nullable Type of(String eventType, Map<String, String> headers);

}
