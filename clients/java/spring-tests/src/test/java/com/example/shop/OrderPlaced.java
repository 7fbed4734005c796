package com.example.shop;

import io.github.postrider.spring.RecordedEvent;

@RecordedEvent(type = "order.placed", subject = "order:#{id}")
record OrderPlaced(long id) {
}
