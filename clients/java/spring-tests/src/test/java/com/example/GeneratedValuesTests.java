package com.example;

import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

import io.github.postrider.Job;
import io.github.postrider.JobKind;
import io.github.postrider.JsonCodec;
import io.github.postrider.Postrider;
import io.github.postrider.PostriderException;
import io.github.postrider.Testing;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderTemplate;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.beans.BeanUtils;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static com.example.Applications.clear;
import static com.example.Applications.inTransaction;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * With Spring Boot's own mapper, a value is refused under {@code strict} exactly if it
 * would arrive as something else.
 */
class GeneratedValuesTests {

	private static final int EVENTS = (System.getenv("POSTRIDER_TEST_LONG") != null) ? 600 : 80;

	private static final GeneratedClasses GENERATED = new GeneratedClasses(Long.getLong("seed", 20270103));

	private static URLClassLoader loader;

	private static List<Object> values;

	private final Map<Fate, Integer> fates = new TreeMap<>();

	@RegisterExtension
	final Logs logs = new Logs();

	@BeforeAll
	static void generate(@TempDir Path directory) throws Exception {
		loader = GENERATED.compile(directory, EVENTS);
		values = ReflectionTestUtils.invokeMethod(loader.loadClass(GeneratedClasses.OUTER), "values");
	}

	@AfterAll
	static void forget() throws Exception {
		loader.close();
	}

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@Test
	void anEventArrivesAsItWasSentOrIsRefused() {
		generated().run((context) -> {
			List<String> sent = new ArrayList<>();
			inTransaction(context, () -> values.forEach((value) -> publish(context, value, sent)));

			assertHeard(context, sent);
			assertThat(this.fates).containsOnlyKeys(Fate.values());
		});
	}

	@Test
	void argumentsStepsAndOutputsArriveAsTheyWereSentOrAreRefused() {
		generated().withBean(Relay.class).run((context) -> {
			List<Object> some = values.subList(0, EVENTS / 2);
			PostriderTemplate postrider = context.getBean(PostriderTemplate.class);
			inTransaction(context, () -> some.forEach((value) -> postrider.enqueue("relay", values.indexOf(value))));
			List<Testing.Run> runs = testing(context).runDueAllowingFailures();

			List<String> whole = some.stream()
				.filter((value) -> fate(context, value) == Fate.ARRIVES)
				.map(Object::toString)
				.toList();
			assertThat(context.getBean(Relay.class).relayed).containsExactlyInAnyOrderElementsOf(whole);
			assertThat(runs).filteredOn(Testing.Run::hasFailed)
				.hasSize(some.size() - whole.size())
				.allSatisfy((run) -> assertThat(run.error()).hasMessageContaining("step `keep`"));
		});
	}

	@Test
	void withoutStrictALossIsRecordedAndWarnedOfOnceWithoutItsValues() {
		generated().withPropertyValues("postrider.strict=false").run((context) -> {
			List<Object> readable = values.stream().filter((value) -> fate(context, value) != Fate.UNREADABLE).toList();

			for (Object value : readable) {
				inTransaction(context, () -> context.publishEvent(value));
				List<String> first = this.logs.takeRefusals();
				assertThat(first).noneMatch((line) -> line.contains(GeneratedClasses.SECRET));

				// A field of the one generic class has been warned of earlier.
				if (fate(context, value) == Fate.ARRIVES || !value.toString().contains("Box")) {
					assertThat(first.isEmpty()).as("%s %s", value, first)
						.isEqualTo(fate(context, value) == Fate.ARRIVES);
				}

				inTransaction(context, () -> context.publishEvent(value));
				assertThat(this.logs.takeRefusals()).isEmpty();
			}
			assertThat(Applications.subjects()).hasSize(2 * readable.size());
		});
	}

	@Test
	void anEntityArrivesOrIsRefusedWhetherItIsNewLoadedOrAProxy() {
		SQL.execute("drop schema if exists generated cascade; create schema generated");
		String[] names = GENERATED.entities.stream()
			.flatMap((name) -> Stream.of(nested(name).getName(), nested(name + "Child").getName()))
			.toArray(String[]::new);

		generated("HibernateJpa").withBean(PersistenceManagedTypes.class, () -> PersistenceManagedTypes.of(names))
			.withPropertyValues("spring.jpa.hibernate.ddl-auto=create-only",
					"spring.jpa.properties.hibernate.default_schema=generated")
			.run((context) -> {
				EntityManager entities = SharedEntityManagerCreator
					.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
				List<Function<Class<?>, Object>> sources = List.of((type) -> {
					Object made = ReflectionTestUtils.invokeMethod(type, "make");
					entities.persist(made);
					return made;
				}, (type) -> entities.find(type, 1L), (type) -> entities.getReference(type, 1L));

				List<String> sent = new ArrayList<>();
				for (Function<Class<?>, Object> source : sources) {
					for (String name : GENERATED.entities) {
						Class<?> event = nested("Event" + name.toLowerCase());
						inTransaction(context, () -> publish(context,
								BeanUtils.instantiateClass(event.getConstructors()[0], source.apply(nested(name))),
								sent));
					}
				}

				assertHeard(context, sent);
				assertThat(this.fates).containsOnlyKeys(Fate.values());
			});
	}

	private void publish(ApplicationContext context, Object value, List<String> sent) {
		// Publishing goes first, because judging loads what is lazy.
		Throwable refusal = catchThrowable(() -> context.publishEvent(value));
		Fate fate = fate(context, value);
		this.fates.merge(fate, 1, Integer::sum);

		if (fate == Fate.ARRIVES) {
			assertThat(refusal).as("%s", value).isNull();
			sent.add(value.toString());
		}
		else {
			assertThat(refusal).as("%s", value).isInstanceOf(PostriderException.class);
			assertThat(refusal.getMessage()).hasSizeLessThan(1500);
		}
	}

	private static void assertHeard(ApplicationContext context, List<String> sent) {
		testing(context).runDue();
		List<?> heard = (List<?>) ReflectionTestUtils.getField(context.getBean(nested("Listener")), "heard");
		assertThat(heard).map(Object::toString).containsExactlyInAnyOrderElementsOf(sent);
	}

	private static Fate fate(ApplicationContext context, Object value) {
		JsonCodec json = context.getBean(Postrider.class).json();
		try {
			Object copy = json.read(json.write(value), value.getClass());
			return value.toString().equals(copy.toString()) ? Fate.ARRIVES : Fate.CHANGES;
		}
		catch (Exception | StackOverflowError ex) {
			return Fate.UNREADABLE;
		}
	}

	private static ApplicationContextRunner generated(String... features) {
		return application(features).withClassLoader(loader)
			.withBean(nested("Listener"))
			.withPropertyValues("postrider.strict=true", "postrider.event-packages=generated");
	}

	private static Class<?> nested(String name) {
		return ClassUtils.resolveClassName(GeneratedClasses.OUTER + "$" + name, loader);
	}

	private enum Fate {

		ARRIVES, CHANGES, UNREADABLE

	}

	static class Relay {

		final List<String> relayed = new CopyOnWriteArrayList<>();

		@PostriderJob(value = "relay", maxAttempts = 1)
		@SuppressWarnings("unchecked")
		void relay(Job<Integer> job) throws Exception {
			Thread.currentThread().setContextClassLoader(loader);
			Object value = values.get(job.arguments());
			Class<Object> type = (Class<Object>) value.getClass();

			Object kept = job.step("keep", type, () -> value);
			this.relayed.add(job.call("echo", JobKind.of("echo", type).job(kept), type).toString());
		}

		@PostriderJob("echo")
		Object echo(Object arguments) {
			return arguments;
		}

	}

}
