package shop.orders;

import io.github.postrider.spring.RecordedEvent;

/** Only an external event leaves the database. Its subject becomes the record's key. */
@RecordedEvent(type = "order.placed", subject = "order:#{id}", external = true)
public record OrderPlaced(long id, long cents) {
}
