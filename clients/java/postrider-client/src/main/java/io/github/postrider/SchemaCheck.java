package io.github.postrider;

/** What happens to a payload that violates the schema of its {@link EventType}. */
public enum SchemaCheck {

	/**
	 * The database refuses the event, with the kind
	 * {@link PostriderException.Kind#INVALID INVALID} ({@code PR002}).
	 */
	ENFORCE,

	/** The event is recorded, and the database raises a warning. */
	WARN,

	/** Nothing is checked, so the schema is only documentation. */
	OFF

}
