package com.example.shop;

import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.DynamicPropertyRegistrar;

import static com.example.Applications.DATABASE;

@SpringBootApplication
class Shop {

	@Bean
	static DynamicPropertyRegistrar database() {
		return (properties) -> properties.add("spring.datasource.url", DATABASE::jdbcUrl);
	}

}
