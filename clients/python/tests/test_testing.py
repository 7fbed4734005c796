"""The pytest plugin, in a project of its own. The Django shop covers it with pytest-django."""

from conftest import Project

SHOP = """
    import os
    from dataclasses import dataclass
    import psycopg
    from postrider_client import App, Job

    URL = os.environ["DATABASE_URL"]
    app = App()

    @dataclass
    class Order:
        id: int

    placed = app.event("order.placed", Order)

    @app.job("remind", backoff=[3600])
    async def remind(job: Job[Order]):
        job.log("trying")
        if job.attempt == 1:
            raise KeyError("email")
        return job.arguments.id

    @app.subscription("mail", placed)
    def mail(delivery):
        with psycopg.connect(URL) as db:
            remind.enqueue(db, delivery.event.data, delay=60)
"""
TESTS = """
    import asyncio
    import asyncpg, psycopg, pytest
    from shop import URL, Order, placed, remind

    def test_handlers_run_and_time_passes(postrider):
        print("database:", URL.split("/")[-1].split("?")[0])
        with psycopg.connect(URL, autocommit=True) as db:
            placed.record(db, "order:7", Order(7))
            assert [run.name for run in postrider.run_due()] == ["mail"]
            postrider.advance(60)
            with pytest.raises(KeyError, match="email"):
                postrider.run_due()
            assert postrider.run_due() == []
            postrider.advance(4000)
            assert [run.output for run in asyncio.run(postrider.run_due_async())] == [7]
            [job] = postrider.enqueued(db, remind)
            assert (job.arguments, job.state, job.output) == (Order(7), "completed", 7)
            assert [entry.attempt for entry in postrider.logged(db, job.id)] == [1, 2]
            assert remind.result(job.id) == 7

    def test_only_this_transaction_is_seen(postrider):
        async def look():
            db = await asyncpg.connect(URL)
            await db.execute("begin")
            await placed.record_async(db, "order:8", Order(8))
            assert [e.data for e in await postrider.recorded_async(db, placed)] == [Order(8)]
            assert await postrider.recorded_async(db, "other") == []
            assert await postrider.enqueued_async(db) == []
            await db.close()
        asyncio.run(look())
"""
PYTEST = ("-m", "pytest", "--disable-plugin-autoload", "-p", "postrider_client._pytest", "-s")


def test_the_plugin_lends_a_database_and_resets_it_for_each_test(new_project: Project) -> None:
    new_project.write("shop.py", SHOP)
    new_project.write("conftest.py", "import shop")
    new_project.write("test_shop.py", TESTS)
    new_project.write("pytest.ini", "[pytest]\npostrider_app = shop:app")
    output = new_project.run(*PYTEST)
    name = output.split("database: ")[1].split()[0]
    assert "2 passed" in output and name.startswith("postrider_test_")
    assert new_project.rows(f"select from pg_database where datname = '{name}'") == []
