package io.github.postrider.spring;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.TopicPartition;

/**
 * Finds listeners that would take each other's records: those of different consumer
 * groups with one topic and one inbox. Other methods may well share a name, such as the
 * handlers of one class.
 */
final class InboxNames {

	private final UnaryOperator<String> resolver;

	private final StrictRules rules;

	private final List<Claim> claims = new ArrayList<>();

	InboxNames(Environment environment, StrictRules rules) {
		this.resolver = environment::resolvePlaceholders;
		this.rules = rules;
	}

	void claim(BeanMethod source, PostriderInbox inbox) {
		Set<KafkaListener> listeners = AnnotatedElementUtils.findMergedRepeatableAnnotations(source.method(),
				KafkaListener.class);
		if (listeners.isEmpty()) {
			listeners = AnnotatedElementUtils.findMergedRepeatableAnnotations(source.beanClass(), KafkaListener.class);
		}

		for (KafkaListener listener : listeners) {
			Claim claim = new Claim(source, this.resolver.apply(inbox.value()), group(listener), topics(listener),
					this.resolver.apply(listener.topicPattern()));
			this.claims.stream().filter(claim::collidesWith).forEach((other) -> refuse(claim, other));
			this.claims.add(claim);
		}
	}

	private void refuse(Claim claim, Claim other) {
		this.rules.refuse(claim.source()
			.refusal(
					"shares a topic and the inbox \"%s\" with %s() of the bean %s, so only one of them gets each record."
						.formatted(claim.inbox(), other.source().method().getName(), other.source().beanName()),
					"Give the listeners of each consumer group their own name in @PostriderInbox."));
	}

	/** Returns the group's id, or else what it would come from. */
	private String group(KafkaListener listener) {
		if (!listener.groupId().isEmpty()) {
			return this.resolver.apply(listener.groupId());
		}
		if (listener.idIsGroup() && !listener.id().isEmpty()) {
			return this.resolver.apply(listener.id());
		}
		return listener.containerFactory()
				+ Stream.of(listener.properties()).filter((each) -> each.startsWith("group.id")).toList();
	}

	private List<String> topics(KafkaListener listener) {
		Stream<String> assigned = Stream.of(listener.topicPartitions()).map(TopicPartition::topic);
		return Stream.concat(Stream.of(listener.topics()), assigned).map(this.resolver).toList();
	}

	private record Claim(BeanMethod source, String inbox, String group, List<String> topics, String pattern) {

		boolean collidesWith(Claim other) {
			boolean sharesTopic = !Collections.disjoint(this.topics, other.topics) || covers(other)
					|| other.covers(this);
			return sharesTopic && this.inbox.equals(other.inbox) && !this.group.equals(other.group)
					&& !this.source.equals(other.source);
		}

		private boolean covers(Claim other) {
			if (this.pattern.isEmpty() || this.pattern.equals(other.pattern)) {
				return !this.pattern.isEmpty();
			}

			// The value of an expression is not known here.
			return !this.pattern.contains("#{")
					&& other.topics.stream().anyMatch(Pattern.compile(this.pattern).asMatchPredicate());
		}

	}

}
