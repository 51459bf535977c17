"""What the last release prints in each life: JSON keys and their types, metrics, exit statuses.

A fact is a source and a word, such as ("ha status --json .replicas[]", "name:text").
"""
import collections
import re
import textwrap
from pathlib import Path

FILE = Path(__file__).with_name("released.txt")
HEAD = """\
# What the last release prints in the lives that each section names. Every later build must
# print all of it. `life.py --record` writes this file; README.md says how to read it.
"""
TYPES = {bool: "bool", int: "number", float: "number", str: "text", list: "list", dict: "object",
         type(None): "null"}
# A life on a quiet machine may lack these. They match "SOURCE WORD".
DEPENDS_ON_TIMING = re.compile(r"""
    table=pauses                          # only long pauses are listed
  | ^doctor\ ends                         # the doctor also judges the speed of the disk
  | ^/status\ .others                     # a node asks the others only now and then
  | (follow\ --json|serve\ /log)\ .transaction   # only the newest transactions are asked for
  | (disk|writer|ballot|only)(Low|High):number   # a random number is seldom below 2^53
""", re.VERBOSE)


class Record:
    """The facts of this run. Any thread may add some."""

    def __init__(self):
        self.facts = set()

    def exit_status(self, command, condition, status):
        self.facts.add((f"{command} ends", f"{condition}:{status}"))

    def json(self, source, entries):
        for entry in entries:
            table = entry.get("table") if isinstance(entry, dict) else None
            self._walk(f"{source} table={table} " if table else f"{source} ", entry)

    def _walk(self, path, value):
        if isinstance(value, dict):
            for key, member in value.items():
                self.facts.add((path.strip(), f"{key}:{TYPES[type(member)]}"))
                self._walk(f"{path}.{key}", member)
        if isinstance(value, list):
            for item in value:
                if not isinstance(item, dict):
                    self.facts.add((path.strip(), f"[]:{TYPES[type(item)]}"))
                self._walk(f"{path}[]", item)

    def metrics(self, source, samples):
        for sample in samples:
            labels = "{" + ",".join(sorted(sample["labels"])) + "}" if sample["labels"] else ""
            self.facts.add((source, f"{sample['name']}{labels}:{sample['type']}"))

    def missing(self, life):
        """The recorded facts of that life which this run has not seen, as text."""
        return as_text(fact for fact, lives in read().items()
                       if life in lives and fact not in self.facts)

    def save(self, life):
        """A second run of a life keeps only the facts that both runs have seen."""
        recorded = read()
        if any(life in lives for lives in recorded.values()):
            for fact in recorded.keys() - self.facts:
                recorded[fact].discard(life)
        else:
            for fact in self.facts:
                recorded[fact].add(life)
        sections = collections.defaultdict(list)
        for fact, lives in recorded.items():
            if lives and not DEPENDS_ON_TIMING.search(" ".join(fact)):
                sections[tuple(sorted(lives))].append(fact)
        order = sorted(sections, key=lambda lives: (-len(lives), lives))
        FILE.write_text(HEAD + "".join(f"\n[{' '.join(lives)}]\n{as_text(sections[lives])}"
                                       for lives in order))


def as_text(facts):
    words = collections.defaultdict(list)
    for source, word in sorted(facts):
        words[source].append(word)
    return "".join(textwrap.fill(f"{source} = {' '.join(words[source])}", 100,
                                 subsequent_indent="    ", break_long_words=False,
                                 break_on_hyphens=False) + "\n" for source in words)


def read():
    """For each fact, the lives that have it."""
    recorded = collections.defaultdict(set)
    for line in FILE.read_text().replace("\n    ", " ").splitlines():
        if line.startswith("["):
            lives = line.strip("[]").split()
        elif line and not line.startswith("#"):
            source, words = line.split(" = ")
            for word in words.split():
                recorded[source, word].update(lives)
    return recorded
