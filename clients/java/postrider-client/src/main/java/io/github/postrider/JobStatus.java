package io.github.postrider;

import org.jspecify.annotations.Nullable;

/** The state of a job. {@code waitsIn} names the step in which it sleeps or waits. */
public record JobStatus(JobState state, int attempt, @Nullable Object progress, @Nullable String waitsIn,
		@Nullable Object output, @Nullable String error) {
}
