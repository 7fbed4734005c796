"""Runs the jobs of the kind `mail.receipt`. See ../../docs/application/workers.md."""

from postrider_client import Discard, Job, Worker

worker = Worker()


@worker.job("mail.receipt", concurrency=4)
def send_receipt(job: Job) -> None:
    if "order_id" not in job.arguments:
        raise Discard("order_id is missing")
    print(f"sent the receipt for order {job.arguments['order_id']}", flush=True)


if __name__ == "__main__":
    worker.run()
