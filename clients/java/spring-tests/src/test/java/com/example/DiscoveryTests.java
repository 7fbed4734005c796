package com.example;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import ch.qos.logback.classic.Level;
import com.unused.Forgotten;
import io.github.postrider.Testing;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderListener;
import io.github.postrider.spring.WorkerCustomizer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.core.annotation.AliasFor;
import org.springframework.data.projection.DefaultMethodInvokingMethodInterceptor;
import org.springframework.samples.Clinic;
import org.springframework.transaction.annotation.Transactional;

import static com.example.Applications.application;
import static com.example.Applications.await;
import static com.example.Applications.clear;
import static com.example.Applications.enqueue;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;

/** Each annotated method runs, or the start names it. */
class DiscoveryTests {

	private static final List<String> KINDS = List.of("sample", "inherited", "private", "abstract", "default",
			"composed", "lazy", "factory", "product", "lazy.factory", "lazy.product", "proxied", "repository", "client",
			"decorated", "registered");

	@RegisterExtension
	final Logs logs = new Logs();

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@Test
	void methodsOfEveryShapeRunAndAreLogged() {
		application().withUserConfiguration(Shapes.class)
			.withInitializer((context) -> context.getBeanFactory().registerSingleton("registered", new Registered()))
			.run((context) -> {
				KINDS.forEach((kind) -> enqueue(context, "found." + kind, 1));
				assertThat(testing(context).runDue()).extracting(Testing.Run::output)
					.containsExactlyInAnyOrderElementsOf(KINDS);
			});

		assertThat(this.logs.lines(Level.WARN)).isEmpty();
		assertThat(this.logs.text(Level.INFO)).contains("found.sample (Clinic.run)", "listeners: none")
			.contains(KINDS.stream().map((kind) -> "found." + kind + " (").toList());
	}

	@Test
	void methodsThatCannotBeUsedAreNamed() {
		application().withUserConfiguration(Unusable.class)
			.withInitializer((context) -> context.getBeanFactory().registerSingleton("bare", new Unproxied()))
			.run((context) -> assertThat(context).hasNotFailed());

		assertThat(this.logs.text(Level.WARN))
			.contains("Forgotten.withoutBean", "Hidden.behindLazyInterface", "Early.run", "Unproxied.run")
			.doesNotContain("underCondition", "inherited");
	}

	@Test
	void aListenerWhoseResultIsDroppedIsNamed() {
		application().withBean(Answering.class).run((context) -> assertThat(context).hasNotFailed());

		assertThat(this.logs.text(Level.WARN)).contains("Answering.on returns is dropped");
	}

	@Test
	void aScopedBeanStopsTheStart() {
		application().withUserConfiguration(Scoped.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("Registered.run", "no singleton"));
	}

	@Test
	void aTypeThatNothingReceivesIsWarnedOf() {
		application().withBean(Listening.class)
			.withPropertyValues("postrider.event-packages=com.unused", "postrider.worker.auto-startup=true")
			.run((context) -> await("the warning is logged", () -> this.logs.text(Level.WARN).contains("unheard")));

		assertThat(this.logs.text(Level.WARN)).contains("No subscription receives the event type news.unheard")
			.doesNotContain("news.heard");
		assertThat(this.logs.lines(Level.INFO)).contains("Postrider's event types: news.heard, news.unheard",
				"Postrider's listeners: news (DiscoveryTests.Listening.on)");
	}

	@Test
	void theStarterLeavesTheBacklogAloneIfItsIntervalIsZero() {
		AtomicBoolean isMeasured = new AtomicBoolean();

		// The application's listener comes after any that the starter has added.
		application().withBean(Listening.class)
			.withBean(WorkerCustomizer.class,
					() -> (worker) -> worker.onBacklog(Duration.ofHours(1), (backlog) -> isMeasured.set(true)))
			.withPropertyValues("postrider.event-packages=com.unused", "postrider.worker.auto-startup=true",
					"postrider.worker.backlog-interval=0")
			.run((context) -> await("the application has the backlog", isMeasured::get));

		assertThat(this.logs.text(Level.WARN)).doesNotContain("No subscription receives");
	}

	static class Answering {

		@PostriderListener(value = "answering", types = "question.*")
		String on(String question) {
			return question;
		}

	}

	@Import({ Clinic.class, Child.class, Factory.class })
	static class Shapes {

		@Bean
		@Lazy
		Sleeper sleeper() {
			return new Sleeper();
		}

		@Bean
		@Lazy
		LazyFactory lazyFactory() {
			return new LazyFactory();
		}

		@Bean
		Object proxied() {
			return new ProxyFactory(new Proxied()).getProxy();
		}

		@Bean
		Repository repository() {
			ProxyFactory proxy = new ProxyFactory(new Object());
			proxy.addInterface(Repository.class);
			proxy.addAdvice(new DefaultMethodInvokingMethodInterceptor());
			return (Repository) proxy.getProxy();
		}

		@Bean
		Client client() {
			return (Client) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { Client.class },
					(proxy, method, arguments) -> method.isDefault() ? InvocationHandler.invokeDefault(proxy, method)
							: method.invoke(this, arguments));
		}

		@Bean
		Work decorated() {
			return new Decorated();
		}

		@Bean
		static BeanPostProcessor decorator() {
			return new BeanPostProcessor() {
				@Override
				public Object postProcessAfterInitialization(Object bean, String name) {
					return (bean instanceof Decorated inner) ? (Work) inner::run : bean;
				}
			};
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@PostriderJob(value = "", maxAttempts = 1)
	@interface Once {

		@AliasFor(annotation = PostriderJob.class)
		String value();

	}

	interface Work {

		String run();

	}

	interface Contract {

		@PostriderJob("found.abstract")
		String declared();

		@PostriderJob("found.default")
		default String given() {
			return "default";
		}

	}

	interface Client {

		@PostriderJob("found.client")
		default String run() {
			return "client";
		}

	}

	interface Repository {

		@PostriderJob("found.repository")
		default String run() {
			return "repository";
		}

	}

	abstract static class Parent implements Contract {

		@PostriderJob("found.inherited")
		String inherited() {
			return "inherited";
		}

		@PostriderJob("found.private")
		private String own() {
			return "private";
		}

	}

	static class Child extends Parent {

		@Override
		public String declared() {
			return "abstract";
		}

		@Once("found.composed")
		String composed() {
			return "composed";
		}

	}

	static class Sleeper {

		@PostriderJob("found.lazy")
		String run() {
			return "lazy";
		}

	}

	static class Factory implements FactoryBean<Factory.Product> {

		@Override
		public Product getObject() {
			return new Product();
		}

		@Override
		public Class<?> getObjectType() {
			return Product.class;
		}

		@PostriderJob("found.factory")
		String run() {
			return "factory";
		}

		static class Product {

			@PostriderJob("found.product")
			String run() {
				return "product";
			}

		}

	}

	static class LazyFactory implements FactoryBean<LazyFactory.Product> {

		@Override
		public Product getObject() {
			return new Product();
		}

		@Override
		public Class<?> getObjectType() {
			return Product.class;
		}

		@PostriderJob("found.lazy.factory")
		String run() {
			return "lazy.factory";
		}

		static class Product {

			@PostriderJob("found.lazy.product")
			String run() {
				return "lazy.product";
			}

		}

	}

	static class Proxied implements Work {

		@Override
		@PostriderJob("found.proxied")
		public String run() {
			return "proxied";
		}

	}

	static class Decorated implements Work {

		@Override
		@PostriderJob("found.decorated")
		public String run() {
			return "decorated";
		}

	}

	static class Registered {

		@PostriderJob("found.registered")
		String run() {
			return "registered";
		}

	}

	@AutoConfigurationPackage(basePackageClasses = Forgotten.class)
	@Import({ Early.class, Forgotten.Used.class })
	static class Unusable {

		@Bean
		@Lazy
		Object hidden() {
			return new Forgotten.Hidden();
		}

		@Bean
		static BeanFactoryPostProcessor eager() {
			return (beans) -> beans.getBean(Early.class);
		}

	}

	static class Early {

		@PostriderJob("found.early")
		void run() {
		}

	}

	static class Unproxied {

		@PostriderJob("found.unproxied")
		@Transactional
		void run() {
		}

	}

	static class Scoped {

		@Bean
		@Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
		Registered scoped() {
			return new Registered();
		}

	}

	static class Listening {

		@PostriderListener("news")
		void on(Forgotten.Heard event) {
		}

	}

}
