package io.github.postrider.spring;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;

import io.github.postrider.Attempt;
import io.github.postrider.Batch;
import io.github.postrider.Delivery;
import io.github.postrider.Event;
import io.github.postrider.Job;
import io.github.postrider.TypeRef;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Calls a method with {@link PostriderListener} or {@link PostriderJob} through its
 * bean's proxy.
 */
final class HandlerMethod {

	private static final Log logger = LogFactory.getLog(HandlerMethod.class);

	/**
	 * The methods of a message whose effect would outlast a rollback of the handler's
	 * writes.
	 */
	private static final Set<String> OUTSIDE_TRANSACTION = Set.of("step", "stepInTransaction", "sleep", "waitForEvent",
			"waitUntil", "call", "map", "complete", "completeInTransaction");

	private final Object bean;

	private final Method invocable;

	private final Parameter parameter;

	private final ResolvableType payload;

	private final @Nullable Completion completion;

	/** Is null unless the method uses a connection of Postrider's data source. */
	private final @Nullable PoolShare poolShare;

	HandlerMethod(BeanMethod source, Object bean, boolean isJob, SpringTransactions transactions) {
		this.bean = bean;
		this.invocable = source.invocableOn(bean);
		ReflectionUtils.makeAccessible(this.invocable);

		Type[] parameters = source.method().getGenericParameterTypes();
		ResolvableType type = ResolvableType.forType((parameters.length == 0) ? Object.class
				: GenericTypeResolver.resolveType(parameters[0], source.beanClass()));
		this.parameter = Parameter.of(source, type.toClass(), isJob);
		this.payload = (this.parameter == Parameter.PAYLOAD) ? type : type.getGeneric(0);

		this.completion = Completion.install(source, bean, transactions);
		boolean holdsConnection = isTransactional() || readsInTransaction(source, bean, transactions);
		this.poolShare = holdsConnection ? transactions.poolShare() : null;
	}

	private static boolean readsInTransaction(BeanMethod source, Object bean, SpringTransactions transactions) {
		TransactionAdvice advice = TransactionAdvice.find(source, bean);
		return advice != null && advice.beginsTransactionOn(transactions.dataSource());
	}

	ResolvableType payload() {
		return this.payload;
	}

	Class<?> payloadClass() {
		return this.payload.toClass();
	}

	TypeRef<Object> payloadType() {
		return TypeRef.ofType(this.payload.hasGenerics() ? this.payload.getType() : payloadClass());
	}

	boolean takesBatches() {
		return this.parameter == Parameter.BATCH || this.parameter == Parameter.PAYLOADS;
	}

	boolean isTransactional() {
		return this.completion != null;
	}

	/** Of the listeners, only a transactional one for single events stores its result. */
	void warnOfDroppedResult() {
		Class<?> result = this.invocable.getReturnType();
		boolean isStored = isTransactional() && !takesBatches();

		if (result != void.class && result != Void.class && !isStored) {
			logger.warn("What the listener " + ClassUtils.getQualifiedMethodName(this.invocable)
					+ " returns is dropped: it is neither stored nor published as an event. Make the method void.");
		}
	}

	@Nullable Object handle(Attempt attempt) throws Exception {
		Object[] arguments = arguments(attempt);
		Completion completion = this.completion;
		Callable<@Nullable Object> call = (completion != null)
				? () -> completion.during(attempt, () -> invoke(arguments)) : () -> invoke(arguments);
		return (this.poolShare != null) ? this.poolShare.during(call) : call.call();
	}

	private Object[] arguments(Attempt attempt) {
		return switch (this.parameter) {
			case NONE -> new Object[0];
			case MESSAGE, BATCH -> new Object[] { isTransactional() ? withoutSteps(attempt) : attempt };
			case PAYLOAD ->
				new Object[] { (attempt instanceof Job<?> job) ? job.arguments() : ((Delivery<?>) attempt).data() };
			case PAYLOADS -> new Object[] { ((Batch<?>) attempt).deliveries().stream().map(Delivery::data).toList() };
		};
	}

	private @Nullable Object invoke(Object[] arguments) throws Exception {
		try {
			return this.invocable.invoke(this.bean, arguments);
		}
		catch (InvocationTargetException ex) {
			ReflectionUtils.rethrowException(ex.getTargetException());
			throw ex;
		}
	}

	private static Object withoutSteps(Attempt attempt) {
		ProxyFactory proxy = new ProxyFactory(attempt);
		proxy.addAdvice((MethodInterceptor) (invocation) -> {
			String name = invocation.getMethod().getName();
			Assert.state(!name.equals("fail"), "A @Transactional handler would commit the writes of a failed delivery. "
					+ "Throw instead of calling fail(), and each delivery runs again alone.");
			Assert.state(!OUTSIDE_TRANSACTION.contains(name),
					() -> "A @Transactional handler commits as a whole, so it cannot use " + name
							+ "(). Remove the annotation, and write in stepInTransaction().");
			return invocation.proceed();
		});
		return proxy.getProxy(Attempt.class.getClassLoader());
	}

	private enum Parameter {

		NONE, PAYLOAD, PAYLOADS, MESSAGE, BATCH;

		static Parameter of(BeanMethod source, Class<?> type, boolean isJob) {
			int count = source.method().getParameterCount();
			Set<Class<?>> wrappers = isJob ? Set.of(Job.class) : Set.of(Delivery.class, Batch.class);
			boolean isLibraryType = Attempt.class.isAssignableFrom(type) || type == Event.class;

			if (count > 1 || (isLibraryType && !wrappers.contains(type))) {
				throw source.refusal("has parameters that Postrider cannot supply.",
						isJob ? "Take one: the arguments T, or a Job<T>."
								: "Take one: the payload T, a Delivery<T>, a List<T> or a Batch<T>.");
			}

			if (count == 0) {
				return NONE;
			}
			if (isLibraryType) {
				return (type == Batch.class) ? BATCH : MESSAGE;
			}
			return (type == List.class && !isJob) ? PAYLOADS : PAYLOAD;
		}

	}

}
