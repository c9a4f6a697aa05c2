"""A Celery worker with late acknowledgements and default timeouts. A thread of it adds the tasks."""
import os
import threading
import time
from pathlib import Path

from celery import Celery, signals

app = Celery("tasks", broker=os.environ["REDIS_URL"])
app.conf.task_acks_late = True


def note(event: str, detail: str) -> None:
    with open("events.log", "a") as log:
        log.write(f"{round(time.time() * 1000)} {os.environ['PORT']} {event} {detail}\n")


@app.task(bind=True)
def mail(task) -> None:
    note("task", task.request.id)
    time.sleep(3)


def add_tasks() -> None:
    while True:
        mail.delay()
        time.sleep(1)


@signals.worker_ready.connect
def begin(**_) -> None:
    threading.Thread(target=add_tasks, daemon=True).start()
    Path(f"celery-{os.getppid()}.ready").touch()
