"""The table of `bench/run --only stores`. bench/README.md explains its rows."""
from typing import Any

MIB = 1 << 20
STORES = {"zk": "ZooKeeper", "s3": "MinIO", "hdfs": "HDFS"}


def ms(microseconds: float) -> str:
    return f"{microseconds / 1000:.2f} ms"


def add_commits(bench: Any, scheme: str, figures: dict[str, float]) -> None:
    name = STORES[scheme]
    on_zk = scheme == "zk"

    def time_row(what: str, ours: str, bare: str, most: float | None) -> None:
        bench.row(f"{name}: {what}", ms(figures[ours]), f"W = {ms(figures[bare])}",
                  figures[ours] / figures[bare],
                  None if most is None else lambda ratio: ratio <= most)

    time_row("1 in flight, median", "commit_us", "w_us", 1.5 if on_zk else 1.2)
    time_row("1 in flight, mean", "commit_mean_us", "w_mean_us", None)
    rate = figures["ops_per_s"]
    bench.row(f"{name}: 1,000 in flight, transactions for each W", f"{rate:,.0f}/s",
              f"W = {ms(figures['batch_w_us'])}", rate * figures["batch_w_us"] / 1e6,
              lambda ratio: ratio >= 400)
    singly = 1e6 / figures["w_us"]
    bench.row(f"{name}: the same, beside one object for each transaction", f"{rate:,.0f}/s",
              f"{singly:,.0f}/s", rate / singly, lambda ratio: ratio >= 10)
    time_row("a standby has a commit", "standby_us", "standby_w_us", 2 if on_zk else None)
    time_row("transfer_to() returns", "transfer_us", "standby_w_us", None)


def add_images(bench: Any, name: str, figures: dict[str, float]) -> None:
    size = figures["image_bytes"]
    up, down = figures["bare_up_us"], figures["bare_down_us"]
    for what, ours, bare in (
        ("sent and read back, beside bare writes", figures["image_up_us"], up),
        ("sent and read back, beside bare writes and reads", figures["image_up_us"], up + down),
        ("fetched", figures["image_down_us"], down),
    ):
        bench.row(f"{name}: image of {size / MIB:.0f} MiB {what}", f"{size / ours:.0f} MB/s",
                  f"{size / bare:.0f} MB/s", bare / ours, lambda ratio: ratio >= 0.7)
    memory = figures["memory_bytes"] / MIB
    bench.row(f"{name}: memory, with an image of {figures['memory_image_bytes'] / MIB:.0f} MiB",
              f"{memory:.0f} MiB", "64 MiB", memory / 64, lambda ratio: ratio <= 1)


def stores(bench: Any) -> None:
    for scheme, name in STORES.items():
        figures = bench.varve("store", "--dir", bench.fresh("store"), "--server", scheme,
                              "--seconds", 3 * bench.seconds)
        add_commits(bench, scheme, figures)
        add_images(bench, name, figures)
    bench.drop("store")
