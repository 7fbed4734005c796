package io.github.postrider;

import java.util.List;

/** Records an event for each change to a table. Each option returns a copy. */
public final class Watch {

	final JsonObject declaration;

	private Watch(JsonObject declaration) {
		this.declaration = declaration;
	}

	/**
	 * Takes the table as it is written in SQL, a declared event type, and a subject over
	 * columns that are never null, such as <code>order:{id}</code>.
	 */
	public static Watch of(String table, String type, String subject) {
		return new Watch(JsonObject.EMPTY.with("table", table).with("type", type).with("subject", subject));
	}

	/** Records only the changes of these columns. */
	public Watch columns(String... names) {
		return with("columns", List.of(names));
	}

	/** Sets which values an event carries, by default none. */
	public Watch include(Include values) {
		return with("include", values);
	}

	/** Sets the ordering key, a template like the subject, which is its default. */
	public Watch key(String template) {
		return with("key", template);
	}

	/** Sets a template for the tenant. */
	public Watch tenant(String template) {
		return with("tenant", template);
	}

	/** Spares updates that name no watched column. */
	public Watch namedOnly() {
		return with("named_only", true);
	}

	private Watch with(String field, Object value) {
		return new Watch(declaration.with(field, value));
	}

	/** The values after a change, those before it, or both. */
	public enum Include {

		NONE, NEW, OLD, BOTH

	}

}
