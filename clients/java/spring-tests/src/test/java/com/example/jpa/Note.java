package com.example.jpa;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.PostPersist;
import jakarta.persistence.Transient;

@Entity
public class Note {

	@Id
	private long id;

	private String text;

	@Transient
	private Runnable afterInsert;

	protected Note() {
	}

	public Note(long id, String text, Runnable afterInsert) {
		this.id = id;
		this.text = text;
		this.afterInsert = afterInsert;
	}

	@PostPersist
	void inserted() {
		this.afterInsert.run();
	}

}
