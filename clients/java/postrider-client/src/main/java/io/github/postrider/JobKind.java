package io.github.postrider;

/** A job kind, and the class of its arguments. */
public final class JobKind<A> {

	private final String name;

	final TypeRef<A> arguments;

	final Policy policy;

	private JobKind(String name, TypeRef<A> arguments, Policy policy) {
		this.name = name;
		this.arguments = arguments;
		this.policy = policy;
	}

	public static <A> JobKind<A> of(String name, Class<A> arguments) {
		return of(name, TypeRef.of(arguments));
	}

	public static <A> JobKind<A> of(String name, TypeRef<A> arguments) {
		return new JobKind<>(name, arguments, Policy.defaults());
	}

	public String name() {
		return name;
	}

	/** Returns a copy with this policy. */
	public JobKind<A> policy(Policy policy) {
		return new JobKind<>(name, arguments, policy);
	}

	/**
	 * Describes a job for {@link Postrider#enqueue}, which refuses arguments that cannot
	 * be read back as this kind's class.
	 */
	public NewJob job(A value) {
		return NewJob.of(name, value, arguments);
	}

	/**
	 * Describes a schedule for {@link Postrider#setSchedule}. {@code cron} has five
	 * fields, or is a name such as {@code @daily}.
	 */
	public NewSchedule schedule(String key, String cron, A value) {
		return NewSchedule.of(name, key, cron, value, arguments);
	}

}
