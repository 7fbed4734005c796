package io.github.postrider;

import java.util.function.BiFunction;

/** How the lines of one kind or subscription reach their handler. */
record Route<M extends RunningAttempt>(BiFunction<JsonFields, Lease, M> reader, OutputHandler<? super M> handler) {
}
