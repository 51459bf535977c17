"""A client for the HTTP interface of a Varve service. See docs/programming/python.md."""
from varve.client import Client
from varve.errors import Error, JournalChanged, Refused, Unavailable
from varve.reply import Json, Reply
from varve.tls import Tls

__all__ = ["Client", "Error", "JournalChanged", "Json", "Refused", "Reply", "Tls", "Unavailable"]
