package com.forwarded.internal;

import io.github.postrider.spring.PostriderForward;
import io.github.postrider.spring.RecordedEvent;

@RecordedEvent(type = "secret.kept", subject = "secret")
@PostriderForward(value = "secrets", settings = "topic=secrets")
public record Secret() {
}
