package io.github.postrider;

/** The state of a job. One that sleeps, waits or will be retried is pending. */
public enum JobState {

	PENDING, RUNNING, COMPLETED, DISCARDED, CANCELLED

}
