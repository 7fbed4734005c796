package io.github.postrider;

import java.sql.Connection;

/** A line of work from the engine, with its lease. */
abstract class RunningAttempt implements Attempt {

	final JsonFields line;

	final Lease lease;

	RunningAttempt(JsonFields line, Lease lease) {
		this.line = line;
		this.lease = lease;
	}

	static String nameIn(JsonFields line) {
		return line.text(line.has("kind") ? "kind" : "subscription");
	}

	/** Reads the payload, or throws. Returns whether the handler has anything to do. */
	abstract boolean prepare();

	@Override
	public String name() {
		return nameIn(line);
	}

	@Override
	public boolean isInterrupted() {
		return lease.flow.isInterrupted();
	}

	@Override
	public void throwIfInterrupted() {
		lease.flow.throwIfInterrupted();
	}

	@Override
	public void completeInTransaction(Handler<Connection> work) throws Exception {
		lease.completesItself = true;
		lease.transactions().run((connection) -> {
			work.handle(connection);
			complete(connection);
			return true;
		});
	}

	@Override
	public String toString() {
		return line.text("type") + " " + line.text("id") + " of " + name();
	}

}
