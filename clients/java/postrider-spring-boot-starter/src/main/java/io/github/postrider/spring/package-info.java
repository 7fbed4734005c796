/**
 * Postrider for Spring Boot: recording in Spring's transactions, handlers as annotated
 * methods, and the configuration properties.
 * <p>
 * Record events with {@link io.github.postrider.spring.RecordedEvent}, and handle them
 * with {@link io.github.postrider.spring.PostriderListener}. Enqueue jobs with
 * {@link io.github.postrider.spring.PostriderTemplate}, and handle them with
 * {@link io.github.postrider.spring.PostriderJob}.
 *
 * <table class="striped" id="properties">
 * <caption>The properties under {@code postrider.}</caption>
 * <tr>
 * <th>Property</th>
 * <th>Default</th>
 * <th>Meaning</th>
 * </tr>
 * <tr>
 * <td>{@code enabled}</td>
 * <td>{@code true}</td>
 * <td>Whether to configure Postrider. If false, nothing is recorded or handled, and Kafka
 * listeners have no inbox.</td>
 * </tr>
 * <tr>
 * <td>{@code strict}</td>
 * <td>{@code false}</td>
 * <td>Whether to turn on the rules of {@link io.github.postrider.Postrider.Builder#strict
 * Postrider.Builder.strict} and {@link io.github.postrider.Worker.Builder#strict
 * Worker.Builder.strict}. Set it in every new application. It does not reach a
 * {@code Postrider} bean of your own.</td>
 * </tr>
 * <tr>
 * <td>{@code schema}</td>
 * <td>{@code postrider}</td>
 * <td>The database schema that has Postrider's tables. Applications that share it share
 * their events.</td>
 * </tr>
 * <tr>
 * <td>{@code migrations}</td>
 * <td>{@code auto}</td>
 * <td>What installs and upgrades the schema: {@code auto} for the program at startup,
 * {@code flyway} for a repeatable migration, or {@code none} for something else, such as
 * Liquibase.</td>
 * </tr>
 * <tr>
 * <td>{@code program}</td>
 * <td>See {@link io.github.postrider.Program#locate}</td>
 * <td>The path of the program {@code postrider}.</td>
 * </tr>
 * <tr>
 * <td>{@code url}</td>
 * <td>The data source's</td>
 * <td>The URL for the engine's connections. If you set it, the engine takes nothing from
 * the data source.</td>
 * </tr>
 * <tr>
 * <td>{@code username}</td>
 * <td>The data source's, unless {@code url} is set</td>
 * <td>The engine's user.</td>
 * </tr>
 * <tr>
 * <td>{@code password}</td>
 * <td>The data source's, unless {@code url} or {@code username} is set</td>
 * <td>The engine's password. For short-lived ones, define a
 * {@link io.github.postrider.PasswordCallback} bean.</td>
 * </tr>
 * <tr>
 * <td>{@code environment.NAME}</td>
 * <td>None</td>
 * <td>An environment variable for the engine, such as {@code POSTRIDER_POOL_SIZE}.</td>
 * </tr>
 * <tr>
 * <td>{@code event-packages}</td>
 * <td>None</td>
 * <td>Packages with {@link io.github.postrider.spring.RecordedEvent} classes, besides the
 * application's.</td>
 * </tr>
 * <tr>
 * <td>{@code job-log-level}</td>
 * <td>{@code off}</td>
 * <td>The lowest level of Logback's lines that also go to the log of the job whose
 * handler wrote them. The start fails if this is set and the application does not log
 * with Logback.</td>
 * </tr>
 * <tr>
 * <td>{@code forwards[NAME].types}</td>
 * <td>None</td>
 * <td>The event types or globs that the subscription NAME sends to a sink. The attributes
 * of {@link io.github.postrider.spring.PostriderForward} are properties beside it, such
 * as {@code settings.topic}.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.auto-startup}</td>
 * <td>{@code true}</td>
 * <td>Whether the worker starts with the context. Declarations are stored either
 * way.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.concurrency}</td>
 * <td>Half the connection pool, from 1 to 10</td>
 * <td>How many jobs of each queue run at once.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.queues.NAME}</td>
 * <td>{@code worker.concurrency}</td>
 * <td>How many jobs of the queue NAME run at once.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.only-queues}</td>
 * <td>All</td>
 * <td>The queues whose handlers run.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.grace}</td>
 * <td>{@code 20s}</td>
 * <td>How long handlers may continue at shutdown, up to a day.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.stuck-after}</td>
 * <td>{@code 10m}</td>
 * <td>How long an interrupted handler may continue before the worker fails.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.backlog-interval}</td>
 * <td>{@code 15s}</td>
 * <td>How often the backlog is measured for Micrometer, from a second to a day. Zero
 * turns off the gauges, and the warning of types that no subscription receives.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.continue-after-rollback}</td>
 * <td>{@code false}</td>
 * <td>Whether to go on with jobs that a higher workflow version has continued, once no
 * worker has that version. Otherwise they are held.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.name}</td>
 * <td>The host and process id</td>
 * <td>The worker's name in the panel.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.relay}</td>
 * <td>{@code true}</td>
 * <td>Whether to fan out events, enqueue periodic jobs and apply retention. Some process
 * must.</td>
 * </tr>
 * <tr>
 * <td>{@code worker.sinks}</td>
 * <td>{@code false}</td>
 * <td>Whether to also deliver to brokers and webhook endpoints.</td>
 * </tr>
 * </table>
 */
@NullMarked
package io.github.postrider.spring;

import org.jspecify.annotations.NullMarked;
