package io.github.postrider;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * A schedule that the application has set. An engine computes {@code nextTickAt} about a
 * second after the commit. {@code problem} says why the schedule does not tick.
 */
public record Schedule<A>(String kind, String key, String cron, String timeZone, A arguments, Periodic.CatchUp catchUp,
		@Nullable Instant nextTickAt, @Nullable Instant lastTickAt, @Nullable Long lastJobId,
		@Nullable String problem) {

	/** What {@link Postrider#setSchedule} has done. */
	public enum Change {

		CREATED, CHANGED, UNCHANGED

	}

}
