package io.github.postrider;

/** The state of a group, and the counts of its jobs. */
public record GroupStatus(State state, long total, long unfinished, long completed, long discarded, long cancelled) {
	/** A closed group finishes when all of its jobs have ended. */
	public enum State {

		OPEN, CLOSED, FINISHED

	}
}
