package io.github.postrider;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/** A job whose arguments are read inside the interceptors, which so see a misfit. */
final class RunningJob<A> extends RunningMessage implements Job<A> {

	private final TypeRef<A> type;

	private @Nullable A arguments;

	RunningJob(JsonFields line, Lease lease, TypeRef<A> type) {
		super(line, line, lease, false);
		this.type = type;
	}

	@Override
	boolean prepare() {
		arguments();
		return true;
	}

	@Override
	public A arguments() {
		if (arguments == null) {
			arguments = lease.values.readPayload("arguments", line.json("arguments"), type);
		}
		return arguments;
	}

	@Override
	public @Nullable Instant tickAt() {
		return line.timeOrNull("tick_at");
	}

	@Override
	public @Nullable Instant enqueuedAt() {
		return line.timeOrNull("enqueued_at");
	}

}
