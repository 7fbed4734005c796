/** The order service, which commits each order together with an event for Kafka. */
@NullMarked
package shop.orders;

import org.jspecify.annotations.NullMarked;
