package io.github.postrider;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

/** What a worker declares and handles, and the first line that tells the engine. */
final class Declarations {

	private final Map<String, JsonObject> types = new LinkedHashMap<>();

	private final Map<String, JsonObject> periodic = new LinkedHashMap<>();

	private final Map<String, Handled> handlers = new LinkedHashMap<>();

	private final List<JsonObject> forwards = new ArrayList<>();

	private final Map<String, String> forwardBackfills = new HashMap<>();

	private final List<JsonObject> watches = new ArrayList<>();

	private final Map<String, JsonObject> timers = new LinkedHashMap<>();

	private final List<JsonObject> renames = new ArrayList<>();

	private final List<String> disabledPeriodic = new ArrayList<>();

	private JsonObject app = JsonObject.EMPTY;

	void nameApp(String name) {
		app = app.with("name", name);
	}

	void addType(EventType<?> type) {
		JsonObject earlier = types.putIfAbsent(type.name(), type.declaration);
		if (earlier != null && !earlier.toString().equals(type.declaration.toString())) {
			throw PostriderException.invalid(type.name(), "is declared twice, with different options");
		}
	}

	void addPeriodic(String name, JsonObject declaration) {
		if (periodic.putIfAbsent(name, declaration) != null) {
			throw PostriderException.invalid(name, "is the name of two periodic jobs");
		}
	}

	void addKind(JobKind<?> kind, Route<?> route) {
		add(new Handled(kind.name(), kind.policy, null, false, route));
	}

	void addSubscription(Subscription<?> subscription, boolean takesBatch, Route<?> route) {
		add(new Handled(subscription.name(), subscription.policy, subscription, takesBatch, route));
	}

	void addForward(Subscription<?> subscription, String sink, Map<String, String> settings) {
		JsonObject declaration = subscription.policy.declare(subscription.name()).withAll(subscription.settings);
		forwards.add(declaration.with("sink", sink).with("settings", Map.copyOf(settings)));

		if (subscription.backfill != null) {
			forwardBackfills.put(subscription.name(), subscription.backfill);
		}
	}

	void addWatch(Watch watch) {
		watches.add(watch.declaration);
	}

	void addTimer(RowTimer timer) {
		String kind = timer.declaration.text("kind");
		if (timers.putIfAbsent(kind, timer.declaration) != null) {
			throw PostriderException.invalid(kind, "already has a timer; use another kind for this one");
		}
	}

	void addRename(String former, String name) {
		renames.add(JsonObject.EMPTY.with("former", former).with("name", name));
	}

	void disablePeriodic(String name) {
		disabledPeriodic.add(name);
	}

	private void add(Handled handled) {
		if (handlers.putIfAbsent(handled.name(), handled) != null) {
			throw PostriderException.invalid(handled.name(), "has two handlers; give each its own name");
		}
	}

	Map<String, Route<?>> routes() {
		return handlers.values().stream().collect(Collectors.toMap(Handled::name, Handled::route));
	}

	void checkQueue(String queue) {
		if (handlers.values().stream().noneMatch((each) -> each.policy().queue.equals(queue))) {
			throw PostriderException.invalid("onlyQueues", "no handler is in the queue " + queue);
		}
	}

	/** Returns the first line for the handlers of some queues, or of all. */
	JsonObject startLine(Set<String> queues, boolean isStrict) {
		List<Handled> chosen = handlers.values()
			.stream()
			.filter((each) -> queues.isEmpty() || queues.contains(each.policy().queue))
			.toList();
		List<JsonObject> kinds = new ArrayList<>();
		List<JsonObject> subscriptions = new ArrayList<>();
		Map<String, String> backfills = new HashMap<>(forwardBackfills);

		for (Handled each : chosen) {
			JsonObject declaration = each.policy().declare(each.name());
			Subscription<?> subscription = each.subscription();
			if (subscription == null) {
				kinds.add(declaration);
				continue;
			}

			subscriptions.add(declaration.withAll(subscription.settings));
			if (subscription.backfill != null) {
				backfills.put(each.name(), subscription.backfill);
			}
		}

		List<String> others = new ArrayList<>(handlers.keySet());
		others.removeAll(Set.copyOf(names(chosen, (_) -> true)));
		JsonObject wholeApp = app.with("other_handlers", others)
			.with("disabled_periodic", disabledPeriodic)
			.with("pauses_dropped", isStrict);

		// No release of this library has allowed the rest of what `strict` refuses.
		JsonObject line = JsonObject.line("start")
			.with("protocol", 1)
			.with("probes", true)
			.with("strict", true)
			.with("on_difference", isStrict ? "stop" : "warn")
			.with("app", wholeApp)
			.with("types", types.values())
			.with("kinds", kinds)
			.with("subscriptions", subscriptions)
			.with("periodic", periodic.values())
			.with("forwards", forwards)
			.with("watches", watches)
			.with("renames", renames)
			.with("backfills", backfills)
			.with("batch_handlers", names(chosen, Handled::takesBatch))
			.with("completes_in_transaction", names(chosen, (each) -> each.policy().completesInTransaction));
		return timers.isEmpty() ? line : line.with("timers", timers.values());
	}

	private static List<String> names(List<Handled> handlers, Predicate<Handled> test) {
		return handlers.stream().filter(test).map(Handled::name).toList();
	}

	private record Handled(String name, Policy policy, @Nullable Subscription<?> subscription, boolean takesBatch,
			Route<?> route) {
	}

}
