"""The stories of `bench/run --only churn`. Each yields rounds, and a round is a list of steps."""
from collections.abc import Callable, Iterator
from typing import NamedTuple

STATE_BYTES = 32 << 20  # about, at the size 1


class Step(NamedTuple):
    """See bench/churn/churn.capnp."""
    kind: str
    first: int
    jobs: int
    size: int = 0
    doublings: int = 0
    chosen: int = 1000
    salt: int = 0


Rounds = Iterator[list[Step]]
Story = Callable[[float, int], Rounds]  # takes factors for the size and for the rounds


def growing(size: float, rounds: int) -> Rounds:
    jobs = int(20_000 * size)
    yield [Step("put", 0, jobs, 48)]
    for turn in range(40 * rounds):
        yield [Step("grow", 0, jobs, max(48 // rounds, 8), chosen=20 // rounds, salt=turn)]


def shrinking(size: float, rounds: int) -> Rounds:
    jobs = int(15_000 * size)
    yield [Step("put", 0, jobs, 2000)]
    for turn in range(40 * rounds):
        yield [Step("grow", 0, jobs, -48 // rounds, chosen=20 // rounds, salt=turn)]


def rewritten(kind: str, record_bytes: int, doublings: int = 0, overhead: int = 80) -> Story:
    """Each round writes a random half of the records again, and erases a random tenth."""
    mean = record_bytes * ((2 << doublings) - 1) // (doublings + 1)

    def story(size: float, rounds: int) -> Rounds:
        jobs = max(int(STATE_BYTES * size / (mean + overhead)), 1)
        yield [Step(kind, 0, jobs, record_bytes, doublings)]
        for turn in range(1, 6 * rounds):
            yield [Step(kind, 0, jobs, record_bytes, doublings, 500, 2 * turn),
                   Step("erase", 0, jobs, chosen=100, salt=2 * turn + 1)]
    return story


def survivors(kept: int, growth: float) -> Story:
    """Each round makes records of a new size, and erases all but `kept` in 1,000 of them.

    The survivors of eight rounds stay.
    """
    def story(size: float, rounds: int) -> Rounds:
        made: list[Step] = []
        first = 0
        for turn in range(8 * rounds):
            record_bytes = int(600 * growth ** (turn % 8))
            jobs = max(int(STATE_BYTES * size * 0.7 / (record_bytes + 80)), 1)
            made.append(Step("put", first, jobs, record_bytes))
            yield [made[-1]]
            steps = [Step("erase", first, jobs, chosen=1000 - kept, salt=turn)]
            if len(made) == 8:
                oldest = made.pop(0)
                steps.append(Step("erase", oldest.first, oldest.jobs))
            yield steps
            first += jobs
    return story


def touched(size: float, rounds: int) -> Rounds:
    yield [Step("put", 0, 1, int(80_000 * size))]
    for _ in range(2 * rounds):
        yield [Step("touch", 0, 10_000)]


STORIES: dict[str, Story] = {
    "jobs grow, and a few finish in each round": growing,
    "jobs shrink in the same way": shrinking,
    "records of 30 bytes": rewritten("put", 8),
    "records of 20 kB": rewritten("put", 20_000),
    "records of 1 MB": rewritten("put", 1_000_000),
    "records of 30 bytes to 1 MB": rewritten("put", 30, doublings=15),
    "smaller sizes in turn, 1 % survive": survivors(10, 0.9),
    "larger sizes in turn, 10 % survive": survivors(100, 2),
    "two indexes and a lease for each record": rewritten("lease", 100, overhead=500),
    "one transaction changes a record 10,000 times": touched,
}
