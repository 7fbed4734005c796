package com.example;

import com.example.Applications.Numbered;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;

/** A bean that writes receipts. Their table has no key, so a repeat shows. */
abstract class Writer {

	@Autowired
	JdbcTemplate jdbc;

	void write(Numbered note) {
		this.jdbc.update("insert into receipt values (?)", note.id());
	}

}
