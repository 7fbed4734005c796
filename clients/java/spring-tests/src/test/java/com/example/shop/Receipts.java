package com.example.shop;

import io.github.postrider.spring.PostriderListener;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@Component
class Receipts {

	@Autowired
	JdbcTemplate jdbc;

	@PostriderListener("receipts")
	@Transactional
	void writeReceipt(OrderPlaced order) {
		this.jdbc.update("insert into receipt values (?)", order.id());
	}

}
