import os
import sys

from procrastinate import App, PsycopgConnector

app = App(connector=PsycopgConnector(conninfo=os.environ["DATABASE_URL"]))


@app.task(name="receipt")
def receipt(order_id):
    print(f"receipt for order {order_id}")


if sys.argv[1:] == ["work"]:
    app.run_worker()
elif __name__ == "__main__":
    with app.open():
        receipt.defer(order_id=1)
        receipt.configure(schedule_in={"days": 1}).defer(order_id=2)
