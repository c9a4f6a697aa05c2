"""Reports each signal, and outlives it. It ends with the status in the file NAME.finish.

A helper also ends once it has been asked to stop and the service has ended.
"""
import os
import signal
import sys
import time
from pathlib import Path

name = sys.argv[1]
got: set[str] = set()


def say(text: str) -> None:
    os.write(1, f"{name} {text}\n".encode())


def report(number: int, _: object) -> None:
    got.add(signal.Signals(number).name)
    say(f"got {signal.Signals(number).name}")


for one in os.environ["SIGNALS"].split():
    signal.signal(signal.Signals[one], report)
say(f"runs as {os.getpid()}")
finish = Path(f"{name}.finish")
while not (finish.exists() and finish.read_text()):
    if got & {"SIGTERM", "SIGINT", "SIGQUIT", "SIGWINCH"} and Path("service.done").exists():
        sys.exit(0)
    time.sleep(0.02)
say("has finished")
Path(f"{name}.done").touch()
sys.exit(int(finish.read_text()))
