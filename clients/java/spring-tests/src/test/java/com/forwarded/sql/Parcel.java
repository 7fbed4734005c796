package com.forwarded.sql;

import io.github.postrider.spring.PostriderForward;
import io.github.postrider.spring.RecordedEvent;

@PostriderForward(value = "parcels", sink = "sql", settings = "function=public.note_parcel")
public sealed interface Parcel {

	@RecordedEvent(type = "parcel.sent", subject = "parcel:#{id}")
	record Sent(long id) implements Parcel {
	}

	@RecordedEvent(type = "parcel.lost", subject = "parcel:#{id}")
	record Lost(long id) implements Parcel {
	}

}
