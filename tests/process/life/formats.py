"""Strict parsers. Each one returns a list of entries, or raises Failure."""
import json
import re
from xml.etree import ElementTree

from checks import Failure, brief


def json_value(text):
    def unique(pairs):
        if len(dict(pairs)) != len(pairs):
            raise ValueError("an object has a key twice")
        return dict(pairs)

    def refuse(constant):
        raise ValueError(f"{constant} is no number")

    try:
        return json.loads(text, object_pairs_hook=unique, parse_constant=refuse)
    except ValueError as error:
        raise Failure(f"malformed JSON ({error}): {brief(text)}") from None


def lines_of(text):
    if text and not text.endswith("\n"):
        raise Failure(f"the last line has no end: {brief(text)}")
    return text.split("\n")[:-1]


def json_lines(text):
    return [json_value(line) for line in lines_of(text)]


def xml_entries(text):
    """The same values as in JSON, except that an empty list or object is an empty text."""
    def value(element):
        if len(element) and element[0].tag == "item":
            return [value(item) for item in element]
        if len(element):
            return {child.tag: value(child) for child in element}
        text = element.text or ""
        return json.loads(text) if re.fullmatch(r"true|false|0|-?[1-9]\d*", text) else text

    try:
        return [value(entry) for entry in ElementTree.fromstring(text)]
    except ElementTree.ParseError as error:
        raise Failure(f"malformed XML ({error}): {brief(text)}") from None


def matches(pattern):
    """A parser of text for people. Each line that matches gives an entry with the named groups."""
    def parse(text):
        return [{key: int(word) if word.isdigit() else word
                 for key, word in found.groupdict().items()}
                for found in re.finditer(pattern, text, re.MULTILINE)]
    return parse


def transaction_table(text):
    rows = [line.split(maxsplit=4) for line in lines_of(text)[1:]]
    return [{"txid": int(txid), "kind": kind, "transaction": json_value(transaction)}
            for txid, _epoch, _time, kind, transaction in rows]


def record_table(text):
    entries = []
    for line in lines_of(text):
        if not line.startswith(" "):
            section = line.split(":")[0]
        else:
            entries.append({"section": section, "record": json_value(line)})
    return entries


NAME = r"[a-zA-Z_][a-zA-Z0-9_]*"
LABEL = rf'({NAME})="((?:[^"\\\n]|\\["\\n])*)"'
SAMPLE = rf"(?P<name>{NAME})(?:{{(?P<labels>{LABEL}(?:,{LABEL})*)}})? (?P<value>\S+)"


def metrics(text):
    """The text format of Prometheus. A family has one help text, one type, and unique samples."""
    helps, types, samples = {}, {}, {}
    family = None
    for line in lines_of(text):
        if head := re.fullmatch(rf"# (HELP|TYPE) ({NAME}) (.+)", line):
            family = head[2]
            known = helps if head[1] == "HELP" else types
            if family in known:
                raise Failure(f"a metric is declared twice: {line}")
            known[family] = head[3]
            continue
        sample = re.fullmatch(SAMPLE, line)
        if not sample or family not in helps or family not in types:
            raise Failure(f"malformed metrics: {line}")
        endings = ("_bucket", "_sum", "_count") if types[family] == "histogram" else ("",)
        labels = dict(re.findall(LABEL, sample["labels"] or ""))
        identity = (sample["name"], frozenset(labels.items()))
        if sample["name"] not in [family + ending for ending in endings] or identity in samples:
            raise Failure(f"a sample is repeated, or stands outside of its family: {line}")
        samples[identity] = {"name": sample["name"], "type": types[family], "labels": labels,
                             "value": float(sample["value"])}
    return list(samples.values())
