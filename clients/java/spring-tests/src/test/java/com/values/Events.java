package com.values;

import java.util.List;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import io.github.postrider.spring.RecordedEvent;

import org.springframework.core.ResolvableType;
import org.springframework.core.ResolvableTypeProvider;

/**
 * Events whose type does not tell their class, outside the packages that other tests
 * scan.
 */
public interface Events {

	record Customer(long id, String name) {
	}

	record Product(long id, String title) {
	}

	@RecordedEvent(type = "entity.deleted", subject = "entity")
	record Deleted<T>(T entity) implements ResolvableTypeProvider {

		@Override
		@JsonIgnore
		public ResolvableType getResolvableType() {
			return ResolvableType.forClassWithGenerics(Deleted.class, this.entity.getClass());
		}

	}

	/** Unlike {@link Deleted}, this does not state its type argument. */
	@RecordedEvent(type = "entity.imported", subject = "entity")
	record Imported<T>(List<T> entities) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
	sealed interface State {

	}

	record Open(int days) implements State {
	}

	record Paid(int cents) implements State {
	}

	@RecordedEvent(type = "state.switched", subject = "entity")
	record Switched<T extends State>(T before, T after) {
	}

	@RecordedEvent(type = "value.saved", subject = "entity")
	record Saved<T>(T value) {
	}

	record Code(@JsonValue String text) {
	}

	@RecordedEvent(type = "money.moved", subject = "account")
	class Moved {

		public long cents = 5;

		@Override
		public String toString() {
			return getClass().getSimpleName();
		}

	}

	class Refunded extends Moved {

	}

	class Charged extends Moved {

	}

	@RecordedEvent(type = "entity.changed", subject = "entity")
	abstract class Changed<T> {

		public T entity;

		@Override
		public String toString() {
			return getClass().getSimpleName() + " " + this.entity;
		}

	}

	class CustomerChanged extends Changed<Customer> {

	}

	class Renamed<E> extends Changed<E> {

	}

	sealed interface OrderEvent {

	}

	@RecordedEvent(type = "sale.placed", subject = "order:#{id}")
	record Placed(long id) implements OrderEvent {
	}

	@RecordedEvent(type = "sale.shipped", subject = "order:#{id}")
	record Shipped(long id) implements OrderEvent {
	}

	@RecordedEvent(type = "sale.audited", subject = "order:#{id}")
	record Audited(long id) {
	}

}
