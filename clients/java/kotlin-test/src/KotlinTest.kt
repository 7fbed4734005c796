import io.github.postrider.EventType
import io.github.postrider.JobKind
import io.github.postrider.Postrider
import io.github.postrider.Program
import io.github.postrider.Step
import io.github.postrider.Subscription
import io.github.postrider.TestDatabase
import io.github.postrider.Testing
import io.github.postrider.Transactions
import io.github.postrider.Wait
import java.time.Duration
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Test
import org.postgresql.ds.PGSimpleDataSource

data class Order(val amount: Int, val note: String? = null)

val placed = EventType.of("order.placed", Order::class.java)
val quote = JobKind.of("order.quote", Order::class.java)

class KotlinTest {
    @Test
    fun `a workflow takes data classes, lambdas and nullable results`() = TestDatabase.create().use { database ->
        val dataSource = PGSimpleDataSource().apply { setUrl(database.jdbcUrl()) }
        val postrider = Postrider.builder().program(Program.create().database(database.url())).build()
        val seen = mutableListOf<Any?>()

        val worker = postrider.worker()
            .transactions(Transactions.of(dataSource))
            .interceptor { _, next -> next.run() }
            .jobWithOutput(quote) { it.arguments().amount * 2 }
            .subscription(Subscription.of("fulfil", placed)) { delivery ->
                delivery.step("greet") { seen += "greeted" }
                delivery.stepInTransaction(Step.of("book").maxAttempts(2)) { seen += "booked" }
                val order: Order = delivery.step("note", Order::class.java) { delivery.data().copy(note = "gift") }

                val price: Int? = delivery.call("quote", quote.job(order), Int::class.java)
                val next = delivery.waitForEvent("next", Wait.of(placed, "order:2", Duration.ofDays(1)))
                delivery.completeInTransaction { seen.addAll(listOf(order, price, next?.data())) }
            }

        with(Testing(worker)) {
            reset()
            dataSource.connection.use { postrider.record(it, placed.event("order:1", Order(21))) }
            runDue()
            advance(Duration.ofDays(1))
            runDue()
        }
        assertEquals(listOf("greeted", "booked", Order(21, "gift"), 42, null), seen)
    }
}
