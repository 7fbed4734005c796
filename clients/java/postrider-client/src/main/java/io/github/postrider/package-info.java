/**
 * Records events and enqueues jobs in a JDBC transaction, and handles them in a worker.
 * Begin with {@link io.github.postrider.Postrider}.
 */
@NullMarked
package io.github.postrider;

import org.jspecify.annotations.NullMarked;
