/** The consumer, which books each order once, however often Kafka delivers it. */
@NullMarked
package shop.ledger;

import org.jspecify.annotations.NullMarked;
