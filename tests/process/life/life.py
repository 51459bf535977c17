#!/usr/bin/env -S python3 -B
"""Tells the life of a cluster with real processes, and checks every reader after each event."""
import argparse
import contextlib
import os
import re
import shutil
import sys
import tempfile
import time
from pathlib import Path

import story
from browser import Browser
from checks import Failures, Skip, expect_equal
from cluster import Cluster
from deployment import need_zk_back_end, start_zookeeper
from programs import CppBank, JavaBank, Processes, Varve, find_promtool, prepare_this_process
from record import Record
from survey import IN_THE_STORY, Survey

LIVES = ("short", "quorum", "pair", "zk", "java", "keys")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bin", type=Path, help="the directory of varve and journalnode")
    parser.add_argument("bank", help="the program of bank.cc; for java, the class path of Varve")
    parser.add_argument("life", choices=LIVES)
    parser.add_argument("--events", help=f"only these, such as {story.SHORT}. The readers run at "
                        f"each comma and at the end. All events: {', '.join(story.EVENTS)}")
    parser.add_argument("--record", action="store_true",
                        help="write what the programs print into released.txt")
    parser.add_argument("--founder", type=Path, metavar="BIN",
                        help="an older release, whose varve writes the cluster's folder")
    parser.add_argument("--keep", action="store_true", help="keep the files and the logs")
    arguments = parser.parse_args()
    usual = {"short": story.SHORT, "keys": story.KEYS}.get(arguments.life, story.WHOLE)
    arguments.events = arguments.events or usual
    events = re.split("[+,]", arguments.events)
    if events[0] != "start" or not set(events) <= story.EVENTS.keys():
        parser.error("--events takes the names of events, and the first one is start")
    arguments.has_all_events = events == re.split("[+,]", usual)
    if arguments.record and not arguments.has_all_events:
        parser.error("--record needs all events of the life")
    arguments.bin = arguments.bin.resolve()
    arguments.founder = arguments.founder and arguments.founder.resolve()
    arguments.bank = ":".join(map(os.path.abspath, arguments.bank.split(":")))
    return arguments


def live(arguments, failures, at_exit):
    life, record, processes = arguments.life, Record(), Processes()
    at_exit.callback(processes.close)
    browser = promtool = None
    if life not in ("short", "keys"):
        promtool, browser = find_promtool(), Browser(processes)
        at_exit.callback(browser.close)
    set_up = {"size": 3}
    if life in ("pair", "zk"):
        need_zk_back_end(arguments.bin)
        zookeeper = start_zookeeper(processes)
        set_up = {"size": 2} | ({"store": zookeeper} if life == "zk" else
                                {"arbiter": f"{zookeeper}/arbiter"})
    bank = JavaBank(arguments.bank) if life == "java" else CppBank(arguments.bank)
    cluster = Cluster(Varve(arguments.bin, record), bank, processes, failures, **set_up)
    if arguments.founder:
        cluster.founding_varve = Varve(arguments.founder, Record())
    survey = Survey(cluster, browser, promtool)

    began = time.monotonic()
    chapters = arguments.events.split(",")
    for number, chapter in enumerate(chapters, 1):
        for failures.event in chapter.split("+"):
            print(f"{time.monotonic() - began:4.0f} s  {failures.event}", flush=True)
            cluster.start_stopped_hosts()
            story.EVENTS[failures.event](cluster)
        moment = cluster.settle()
        print(f"{time.monotonic() - began:4.0f} s    the readers at txid {moment.txid}", flush=True)
        survey.run(moment, with_xml=life != "short" or number == len(chapters))

    failures.event = "the end"
    if not arguments.has_all_events:
        return
    cluster.stop_clients()
    for host in cluster.running():
        with failures.going_on("a host stops without an error"):
            host.stop()
    if life == "quorum":
        expect_equal(IN_THE_STORY - cluster.varve.used, set(), "commands that no event has run")
    if arguments.record:
        record.save(life)
    elif missing := record.missing(life):
        failures.add("the programs print all that the last release printed", f"missing:\n{missing}")


def main():
    arguments = parse_arguments()
    prepare_this_process()
    directory = Path(tempfile.mkdtemp(prefix="varve-life-"))
    os.chdir(directory)
    failures = Failures()
    try:
        with failures.going_on("the life goes on"), contextlib.ExitStack() as at_exit:
            live(arguments, failures, at_exit)
        if failures.found:
            for log in sorted(directory.glob("*.localhost.log")):
                print(f"== the end of {log.name}", *log.read_text().splitlines()[-8:], sep="\n")
    except Skip as skip:
        print(f"Skipped\n{skip}")
        return 77
    finally:
        failures.print()
        if arguments.keep:
            print(f"the files are in {directory}")
        else:
            shutil.rmtree(directory)
    print(f"{len(failures.found)} checks have failed")
    return 1 if failures.found else 0


if __name__ == "__main__":
    sys.exit(main())
