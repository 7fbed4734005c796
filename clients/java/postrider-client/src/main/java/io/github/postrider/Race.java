package io.github.postrider;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;

/** Runs the branches of a race, each on a thread, until the engine names the winner. */
final class Race<T extends @Nullable Object> {

	/** Only keeps the line short. The engine has a lower limit. */
	private static final int BRANCHES_MAX = 1000;

	private final Lease lease;

	private final String name;

	private final Map<String, Callable<T>> branches;

	private final Map<String, Runner<T>> runners = new HashMap<>();

	Race(Lease lease, String name, Map<String, Callable<T>> branches) {
		Limits.between("the number of branches", branches.size(), 1, BRANCHES_MAX);
		branches.keySet().forEach((branch) -> Limits.text("branch", branch));

		this.lease = lease;
		this.name = name;
		this.branches = new LinkedHashMap<>(branches);
	}

	Winner<T> run() throws Exception {
		String winner = OpenCall.during(lease, name, (call) -> {
			JsonFields reply = call.begin(call.request("race").with("branches", branches.keySet()));
			return Channel.mustRun(reply) ? runAll(call) : winnerIn(reply);
		});

		Runner<T> runner = runners.get(winner);
		Callable<T> end = (runner != null) ? runner.end().join() : Objects.requireNonNull(branches.get(winner));
		return new Winner<>(winner, end.call());
	}

	private String runAll(OpenCall call) {
		String winner = null;
		try {
			branches.forEach(this::start);
			winner = winnerIn(call.ask(call.request("winner")));
			return winner;
		}
		finally {
			for (var each : runners.entrySet()) {
				if (!each.getKey().equals(winner)) {
					lease.flow.stopBranch(each.getValue().thread());
				}
			}
		}
	}

	private void start(String branch, Callable<T> work) {
		CompletableFuture<Callable<T>> end = new CompletableFuture<>();

		Thread thread = Threads.daemon("branch", () -> {
			JobLog.makeCurrent(lease.log);

			boolean hasFailed = false;
			try {
				T value = work.call();
				end.complete(() -> value);
			}
			catch (Throwable error) {
				hasFailed = true;
				end.complete(() -> rethrow(error));
			}

			if (lease.flow.endBranch()) {
				lease.channel.tell(Channel.request("arrive", name).with("branch", branch).with("failed", hasFailed));
			}
		});

		lease.flow.beginBranch(thread, JsonObject.EMPTY.with("race", name).with("branch", branch));
		runners.put(branch, new Runner<>(thread, end));
		thread.start();
	}

	private T rethrow(Throwable error) throws Exception {
		if (error instanceof Error fatal) {
			throw fatal;
		}
		throw (Exception) error;
	}

	private static String winnerIn(JsonFields reply) {
		return reply.object("output").text("winner");
	}

	/** {@code end} returns or throws what the branch did. */
	private record Runner<T extends @Nullable Object>(Thread thread, CompletableFuture<Callable<T>> end) {
	}

}
