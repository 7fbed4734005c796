package com.example.shop;

import java.time.Duration;

import io.github.postrider.Job;
import io.github.postrider.NewJob;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderTemplate;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@Component
class Orders {

	@Autowired
	JdbcTemplate jdbc;

	@Autowired
	ApplicationEventPublisher events;

	@Autowired
	PostriderTemplate postrider;

	@Transactional
	void place(long id) {
		this.jdbc.update("insert into orders values (?)", id);
		this.events.publishEvent(new OrderPlaced(id));
	}

	@Transactional
	void reserve(long id) {
		this.postrider.enqueue(NewJob.of("order.expire", new Expiry(id)).delay(Duration.ofDays(1)));
	}

	@PostriderJob("order.expire")
	void expire(Job<Expiry> job) {
		this.jdbc.update("delete from orders where id = ?", job.arguments().id());
		job.log("expired");
	}

	record Expiry(long id) {
	}

}
