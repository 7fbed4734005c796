package io.github.postrider;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * The status of a job with its reason and its times, from {@link Postrider#jobDetails
 * Postrider.jobDetails}.
 *
 * @param status the job's state, progress, output and error
 * @param reason why the job was discarded or cancelled, or while it is pending how its
 * last attempt ended, or null
 * @param dueAt when a pending job is due, or null. For a job that waits, this is the
 * wait's timeout
 * @param expiresAt when the job is discarded unless it has started, or null
 */
public record JobDetails(JobStatus status, @Nullable EndReason reason, @Nullable Instant dueAt,
		@Nullable Instant expiresAt) {
}
