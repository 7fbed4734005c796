package com.forwarded.kafka;

import io.github.postrider.spring.PostriderForward;
import io.github.postrider.spring.RecordedEvent;

@RecordedEvent(type = "order.shipped", subject = "order:#{id}", external = true)
@PostriderForward(value = "orders.out", pipelined = true, settings = { "url=${kafka.url}", "topic=orders" })
public record OrderShipped(long id) {
}
