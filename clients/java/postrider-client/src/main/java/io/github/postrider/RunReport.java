package io.github.postrider;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Worker.Builder#runOnce}.
 *
 * @param isFinished false if the deadline or a stop came before the end of the work
 * @param nextDueAt when the next such run has work, or null if nothing is scheduled
 * @param fannedOut the events that were fanned out
 * @param completed the attempts that succeeded
 * @param failed the attempts that failed, whether or not their jobs are retried
 */
public record RunReport(boolean isFinished, @Nullable Instant nextDueAt, long fannedOut, long completed, long failed) {

	static RunReport of(JsonFields line) {
		Instant nextDueAt = line.has("next_due_at") ? line.time("next_due_at") : null;
		return new RunReport(line.flag("is_finished"), nextDueAt, line.number("fanned_out"), line.number("completed"),
				line.number("failed"));
	}

}
