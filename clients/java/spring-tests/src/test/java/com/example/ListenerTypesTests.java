package com.example;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import com.values.Events.Audited;
import com.values.Events.Changed;
import com.values.Events.Charged;
import com.values.Events.Code;
import com.values.Events.Customer;
import com.values.Events.CustomerChanged;
import com.values.Events.Deleted;
import com.values.Events.Imported;
import com.values.Events.Moved;
import com.values.Events.Open;
import com.values.Events.OrderEvent;
import com.values.Events.Paid;
import com.values.Events.Placed;
import com.values.Events.Product;
import com.values.Events.Refunded;
import com.values.Events.Renamed;
import com.values.Events.Saved;
import com.values.Events.Shipped;
import com.values.Events.State;
import com.values.Events.Switched;
import io.github.postrider.Delivery;
import io.github.postrider.NewEvent;
import io.github.postrider.Testing;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderListener;
import io.github.postrider.spring.PostriderTemplate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.annotation.Transactional;

import static com.example.Applications.application;
import static com.example.Applications.clear;
import static com.example.Applications.inTransaction;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** A handler gets only objects of its type, each as its own class. */
class ListenerTypesTests {

	private static final Customer CUSTOMER = new Customer(1, "Ada");

	private static final Product PRODUCT = new Product(7, "tea");

	private static final Map<String, List<Object>> HEARD = new ConcurrentHashMap<>();

	@RegisterExtension
	final Logs logs = new Logs();

	@BeforeEach
	void forget() {
		clear();
		HEARD.clear();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void aGenericEventReachesOnlyTheListenersOfItsArgument(boolean isStrict) {
		listening(Generics.class, isStrict).run((context) -> {
			Changed<Customer> bound = new CustomerChanged();
			bound.entity = CUSTOMER;
			Changed<Product> passedOn = new Renamed<>();
			passedOn.entity = PRODUCT;

			deliver(context, new Deleted<>(PRODUCT), new Deleted<>(CUSTOMER), new Imported<>(List.of(PRODUCT, PRODUCT)),
					new Imported<>(List.of(CUSTOMER)), new Imported<>(List.of()), bound, passedOn);

			assertThat(HEARD.get("deleted-customers")).containsExactly(new Deleted<>(CUSTOMER));
			assertThat(HEARD.get("deleted")).containsOnly(new Deleted<>(CUSTOMER), new Deleted<>(PRODUCT));
			assertThat(HEARD.get("deleted-maps")).hasSize(2).contains(Map.of("id", 7, "title", "tea"));
			assertThat(HEARD.get("imported")).containsOnly(new Imported<>(List.of(CUSTOMER)),
					new Imported<>(List.of()));
			assertThat(HEARD.get("changed-customers")).map(Object::toString).containsExactly(bound.toString());
			assertThat(HEARD.get("changed-products")).map(Object::toString).containsExactly(passedOn.toString());
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void anEventWithoutTheHeaderMayHaveAnyArgument(boolean isStrict) {
		listening(States.class, isStrict).run((context) -> {
			Switched<Open> event = new Switched<>(new Open(1), new Open(2));
			inTransaction(context, () -> template(context).record(NewEvent.of("state.switched", "entity", event)));
			testing(context).runDue();

			assertThat(HEARD.get("open")).containsExactly(event);
			assertThat(HEARD.get("any-states")).containsExactly(event);
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void anEventWithoutTheHeaderMayBeOfASubclass(boolean isStrict) {
		listening(Subclasses.class, isStrict).run((context) -> {
			inTransaction(context,
					() -> template(context).record(NewEvent.of("money.moved", "account", Map.of("cents", 5))));
			deliver(context, new Moved());

			assertThat(HEARD.get("refunded")).hasSize(1);
			assertThat(HEARD.get("moved")).hasSize(2);
		});
	}

	@Test
	void valuesOfSeveralClassesDoNotShowTheArgument() {
		listening(MixedStates.class, true).run((context) -> {
			Switched<State> event = new Switched<>(new Open(1), new Paid(2));
			Imported<State> list = new Imported<>(List.of(new Open(1), new Paid(2)));
			deliver(context, event);
			assertThat(HEARD.get("states")).containsExactly(event);

			inTransaction(context, () -> context.publishEvent(list));
			assertThat(testing(context).runDueAllowingFailures()).singleElement()
				.satisfies((run) -> assertThat(run.message().headers().get("java-class")).endsWith("<?>"));
		});
	}

	@Test
	void aSupertypeOfTheArgumentIsNoProof() {
		listening(States.class, true).run((context) -> {
			Switched<Open> event = new Switched<>(new Open(1), new Open(2));
			inTransaction(context, () -> template(context).record(NewEvent.of("state.switched", "entity", event)
				.header("java-class", Switched.class.getName() + "<" + State.class.getName() + ">")));
			testing(context).runDue();

			assertThat(HEARD.get("open")).containsExactly(event);
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void mapsAndSimpleValuesAreConverted(boolean isStrict) {
		UUID id = new UUID(1, 2);
		listening(SavedCustomers.class, isStrict).run((context) -> deliver(context,
				new Saved<>(Map.of("id", 1, "name", "Ada")), new Saved<>(PRODUCT), new Saved<>(5)));
		assertThat(HEARD.remove("saved")).containsExactly(CUSTOMER);

		clear();
		listening(SavedNumbers.class, isStrict).run((context) -> deliver(context, new Saved<>(5), new Saved<>(PRODUCT),
				new Saved<>(List.of(6)), new Saved<>(new int[] { 7 })));
		assertThat(HEARD.remove("saved")).containsExactlyInAnyOrder(5L, List.of(6L), List.of(7L));

		clear();
		listening(SavedTexts.class, isStrict).run((context) -> deliver(context, new Saved<>(id),
				new Saved<>(Thread.State.NEW), new Saved<>(new Code("tea"))));
		assertThat(HEARD.remove("saved")).containsExactlyInAnyOrder(id.toString(), "NEW", "tea");
	}

	@Test
	void aClassThatNoListenerTakesIsWarnedOfOnce() {
		listening(Generics.class, false).run((context) -> {
			deliver(context, new Deleted<>(PRODUCT), new Imported<>(List.of(PRODUCT)),
					new Imported<>(List.of(PRODUCT)));

			assertThat(this.logs.lines(Level.WARN)).filteredOn((line) -> line.contains("passes over"))
				.singleElement()
				.asString()
				.contains("Imported<" + Product.class.getName(), "No other listener");
		});
	}

	@Test
	void aSubclassArrivesAsItself() {
		listening(Subclasses.class, true).run((context) -> {
			deliver(context, new Moved(), new Refunded(), new Charged());

			assertThat(HEARD.get("moved")).map(Object::toString)
				.containsExactlyInAnyOrder("Moved", "Refunded", "Charged");
			assertThat(this.logs.text(Level.INFO)).contains("passes over each " + Charged.class.getName());
			assertThat(HEARD.get("refunded")).map(Object::toString).containsExactly("Refunded");
		});
	}

	@Test
	void aSealedInterfaceGetsItsRecordsAndAViewGetsEveryPayload() {
		listening(Sealed.class, true).run((context) -> {
			deliver(context, new Placed(1), new Audited(1), new Shipped(1));

			assertThat(context.getBean(Sealed.class).history).containsOnly(new Placed(1), new Shipped(1)).hasSize(2);
			assertThat(HEARD.get("sales")).containsExactly(new Placed(1), new Shipped(1));
			assertThat(HEARD.get("ids")).containsExactly(1L, 1L, 1L);
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void anEventOfAnotherOrUnknownClassFailsUnderStrictAndIsOtherwiseWarnedOf(boolean isStrict) {
		listening(Mistaken.class, isStrict).run((context) -> {
			inTransaction(context, () -> {
				context.publishEvent(new Shipped(1));
				for (String name : List.of("com.values.Gone", Product.class.getName(), "<,")) {
					template(context)
						.record(NewEvent.of("money.moved", "account", new Moved()).header("java-class", name));
				}
			});
			List<Testing.Run> runs = testing(context).runDueAllowingFailures();

			assertThat(runs).hasSize(4).allMatch((run) -> run.hasFailed() == isStrict);
			assertThat(HEARD).hasSize(isStrict ? 0 : 2);
			assertThat(this.logs.takeRefusals()).hasSize(isStrict ? 0 : 2);
		});
	}

	@Test
	void aHeaderCannotMakeTheMapperCreateAClassOutsideTheApplication() {
		listening(Generics.class, true).run((context) -> {
			inTransaction(context,
					() -> template(context).record(NewEvent.of("entity.deleted", "entity", Map.of("entity", "text"))
						.header("java-class", Deleted.class.getName() + "<java.lang.StringBuilder>")));
			testing(context).runDueAllowingFailures();

			assertThat(HEARD.get("deleted")).containsExactly(new Deleted<>("text"));
		});
	}

	@Test
	void aJobWithAnotherClassIsRefusedUnderStrictButAMapIsConverted() {
		listening(Erasing.class, true).run((context) -> {
			inTransaction(context, () -> {
				assertThatThrownBy(() -> template(context).enqueue("customer.erase", PRODUCT))
					.hasMessageContainingAll("customer.erase", "Product", "would arrive as", "Customer");
				assertThatThrownBy(() -> template(context).enqueue("customer.erase", List.of(1)))
					.hasMessageContaining("cannot be read as");
				template(context).enqueue("customer.erase", CUSTOMER);
				template(context).enqueue("customer.erase", Map.of("id", 1, "name", "Ada"));
			});
			testing(context).runDue();

			assertThat(HEARD.get("erased")).containsExactly(CUSTOMER, CUSTOMER);
		});

		listening(Erasing.class, false).run((context) -> {
			inTransaction(context, () -> Stream.of(PRODUCT, PRODUCT, "tea")
				.forEach((arguments) -> template(context).enqueue("customer.erase", arguments)));
			assertThat(this.logs.takeRefusals()).hasSize(2).noneMatch((line) -> line.contains("tea"));
		});
	}

	private static ApplicationContextRunner listening(Class<?> listeners, boolean isStrict) {
		return application().withBean(listeners)
			.withPropertyValues("postrider.event-packages=com.values", "postrider.strict=" + isStrict);
	}

	private static PostriderTemplate template(ApplicationContext context) {
		return context.getBean(PostriderTemplate.class);
	}

	private static void deliver(ApplicationContext context, Object... events) {
		inTransaction(context, () -> Stream.of(events).forEach(context::publishEvent));
		testing(context).runDue();

		// A delivery that was passed over must not come again.
		testing(context).advance(Duration.ofDays(1));
		assertThat(testing(context).runDue()).isEmpty();
	}

	private static void hear(String listener, Object value) {
		HEARD.computeIfAbsent(listener, (name) -> new CopyOnWriteArrayList<>()).add(value);
	}

	static class Generics {

		@PostriderListener("deleted-customers")
		@Transactional
		void customer(Deleted<Customer> event) {
			hear("deleted-customers", event);
		}

		@PostriderListener("deleted")
		void any(Deleted<?> event) {
			hear("deleted", event);
		}

		@PostriderListener("deleted-maps")
		void map(Delivery<Deleted<Map<String, Object>>> delivery) {
			hear("deleted-maps", delivery.data().entity());
		}

		@PostriderListener("imported")
		@Transactional
		void imported(List<Imported<Customer>> events) {
			events.forEach((event) -> hear("imported", event));
		}

		@PostriderListener("changed-customers")
		void changedCustomer(Changed<Customer> event) {
			hear("changed-customers", event);
		}

		@PostriderListener("changed-products")
		@Transactional
		void changedProducts(List<Changed<? extends Product>> events) {
			events.forEach((event) -> hear("changed-products", event));
		}

	}

	static class States {

		@PostriderListener("open")
		void open(Switched<Open> event) {
			hear("open", event);
		}

		@PostriderListener("any-states")
		void any(Switched<?> event) {
			hear("any-states", event);
		}

	}

	static class MixedStates {

		@PostriderListener("states")
		void switched(Switched<State> event) {
			hear("states", event);
		}

		@PostriderListener("imported-states")
		void imported(Imported<?> event) {
			hear("imported-states", event);
		}

	}

	static class SavedCustomers {

		@PostriderListener("saved-customers")
		void on(Saved<Customer> event) {
			hear("saved", event.value());
		}

	}

	static class SavedNumbers {

		@PostriderListener("saved-numbers")
		void one(Saved<Long> event) {
			hear("saved", event.value());
		}

		@PostriderListener("saved-lists")
		void many(Saved<List<Long>> event) {
			hear("saved", event.value());
		}

	}

	static class SavedTexts {

		@PostriderListener("saved-texts")
		void on(Saved<String> event) {
			hear("saved", event.value());
		}

	}

	static class Subclasses {

		@PostriderListener("moved")
		void moved(Moved event) {
			hear("moved", event);
		}

		@PostriderListener(value = "refunded", types = "money.moved")
		void refunded(Refunded event) {
			hear("refunded", event);
		}

	}

	static class Sealed {

		final List<OrderEvent> history = new CopyOnWriteArrayList<>();

		@PostriderListener("orders")
		void on(OrderEvent event) {
			this.history.add(event);
		}

		@PostriderListener(value = "sales", types = "sale.*", pipelined = true)
		void inOrder(List<OrderEvent> events) {
			events.forEach((event) -> hear("sales", event));
		}

		@PostriderListener(value = "ids", types = "sale.*")
		void view(Id view) {
			hear("ids", view.id());
		}

		record Id(long id) {
		}

	}

	static class Mistaken {

		@PostriderListener(value = "placed", types = "sale.*")
		void placed(Placed event) {
			hear("placed", event);
		}

		@PostriderListener("moved")
		void moved(Moved event) {
			hear("moved", event);
		}

	}

	static class Erasing {

		@PostriderJob("customer.erase")
		void erase(Customer customer) {
			hear("erased", customer);
		}

	}

}
