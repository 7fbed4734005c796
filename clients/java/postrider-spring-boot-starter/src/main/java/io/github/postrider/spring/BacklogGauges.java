package io.github.postrider.spring;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;

import io.github.postrider.Backlog;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import org.jspecify.annotations.Nullable;

/**
 * Shows the engine's reports of the backlog under the names of the program's own metrics.
 * Reading a gauge costs the database nothing.
 */
final class BacklogGauges implements Consumer<Backlog> {

	/** After so many missed reports, a last value of zero would hide an outage. */
	private static final int STALE_AFTER_REPORTS = 4;

	private final MeterRegistry registry;

	private final Duration staleAfter;

	private final List<SubscriptionGauge> subscriptionGauges;

	private volatile @Nullable Report last;

	BacklogGauges(MeterRegistry registry, Duration interval) {
		this.registry = registry;
		this.staleAfter = interval.multipliedBy(STALE_AFTER_REPORTS);

		gauge("events.owed", null, "Events awaiting fan-out, up to 10,000", Backlog::owed);
		gauge("events.owed.oldest", "seconds", "Age of the oldest owed event", (backlog) -> seconds(backlog.owedAge()));
		gauge("events.failing", null, "Events whose fan-out failed and will be retried", Backlog::failing);
		gauge("events.poisoned", null, "Events that need an operator", Backlog::poisoned);

		this.subscriptionGauges = List.of(
				subscriptionGauge("jobs.waiting", null, "Waiting jobs, up to 10,000", Backlog.Waiting::jobs),
				subscriptionGauge("jobs.waiting.capped", null, "1 if more jobs wait than were counted",
						(waiting) -> waiting.isCapped() ? 1 : 0),
				subscriptionGauge("jobs.waiting.oldest", "seconds", "How long the oldest job has been due",
						(waiting) -> seconds(waiting.oldest())));
	}

	@Override
	public void accept(Backlog backlog) {
		this.last = new Report(backlog, this.registry.config().clock().monotonicTime());

		for (SubscriptionGauge each : this.subscriptionGauges) {
			each.gauge()
				.register(backlog.subscriptions().stream().map((waiting) -> row(each, waiting.name())).toList());
		}
	}

	private MultiGauge.Row<BacklogGauges> row(SubscriptionGauge gauge, String name) {
		ToDoubleFunction<Backlog> value = (backlog) -> backlog.subscriptions()
			.stream()
			.filter((waiting) -> waiting.name().equals(name))
			.mapToDouble(gauge.value())
			.findFirst()
			.orElse(Double.NaN);
		return MultiGauge.Row.of(Tags.of("subscription", name), this, (gauges) -> gauges.read(value));
	}

	private void gauge(String name, @Nullable String unit, String description, ToDoubleFunction<Backlog> value) {
		Gauge.builder("postrider." + name, () -> read(value))
			.baseUnit(unit)
			.description(description)
			.register(this.registry);
	}

	private SubscriptionGauge subscriptionGauge(String name, @Nullable String unit, String description,
			ToDoubleFunction<Backlog.Waiting> value) {
		MultiGauge.Builder builder = MultiGauge.builder("postrider." + name).baseUnit(unit).description(description);
		return new SubscriptionGauge(builder.register(this.registry), value);
	}

	private double read(ToDoubleFunction<Backlog> value) {
		Report report = this.last;
		long now = this.registry.config().clock().monotonicTime();
		return (report == null || now - report.nanoTime() > this.staleAfter.toNanos()) ? Double.NaN
				: value.applyAsDouble(report.backlog());
	}

	private static double seconds(Duration span) {
		return span.toMillis() / 1000.0;
	}

	private record Report(Backlog backlog, long nanoTime) {
	}

	private record SubscriptionGauge(MultiGauge gauge, ToDoubleFunction<Backlog.Waiting> value) {
	}

}
