"""Two replicas of the example scheduler, and a client that submits jobs to whichever takes them."""
import itertools
import queue
import subprocess
import threading
import time

from ensemble import Ensemble, Failure, dies_with_the_test


class Replica:
    def __init__(self, scheduler: str, journal: str, name: str, ensemble: Ensemble):
        self.name = name
        self.log = ensemble.directory / f"{name}.log"
        self.acknowledged: dict[str, int] = {}  # the txid of each job
        self.commit_times: list[float] = []
        self._answers: queue.Queue[str] = queue.Queue()
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                dies_with_the_test([scheduler, journal, name]), env=ensemble.environment,
                cwd=ensemble.directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                bufsize=0)
        threading.Thread(target=self._listen, daemon=True).start()

    def _listen(self) -> None:
        assert self.process.stdout is not None
        for line in self.process.stdout:
            job, _, answer = line.decode().strip().removeprefix("submit ").partition(" -> ")
            if answer.isdigit():
                self.acknowledged[job] = int(answer)
                self.commit_times.append(time.monotonic())
            self._answers.put(job)

    def commits(self, job: str) -> bool:
        """Waits a short time only, because the other replica may lead by now."""
        assert self.process.stdin is not None
        try:
            self.process.stdin.write(f"submit {job}\n".encode())
            while self._answers.get(timeout=0.25) != job:
                pass
        except (queue.Empty, BrokenPipeError):
            pass
        return job in self.acknowledged

    def terms(self) -> int:
        return self.log.read_text().splitlines().count("active")


class Load:
    def __init__(self, replicas: list[Replica], pause_s: float):
        self.replicas, self.pause_s = replicas, pause_s
        self._ending = threading.Event()
        self._thread = threading.Thread(target=self._submit, daemon=True)
        self._thread.start()

    def _submit(self) -> None:
        jobs = (f"job-{number}" for number in itertools.count())
        for replica in itertools.cycle(self.replicas):
            while not self._ending.wait(self.pause_s) and replica.commits(next(jobs)):
                pass
            if self._ending.is_set():
                return

    def stop(self) -> None:
        self._ending.set()
        self._thread.join()

    def _times_since(self, moment: float) -> list[float]:
        return sorted(at for replica in self.replicas for at in replica.commit_times if at > moment)

    def commits_since(self, moment: float) -> int:
        for replica in self.replicas:
            if replica.process.poll() is not None:
                raise Failure(f"{replica.name} has ended with status {replica.process.returncode}")
        return len(self._times_since(moment))

    def longest_pause_since(self, moment: float) -> float:
        times = [moment, *self._times_since(moment), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def terms(self) -> int:
        return sum(replica.terms() for replica in self.replicas)
