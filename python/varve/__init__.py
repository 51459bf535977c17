"""A client for the HTTP interface of a Varve service. See docs/programming/python.md."""
from varve.async_client import AsyncClient
from varve.changes import Batch, Change, Transaction
from varve.client import Client
from varve.errors import Closed, Error, JournalChanged, Refused, Unavailable
from varve.operations import Message
from varve.reply import Json, Reply
from varve.tls import Tls

__all__ = ["AsyncClient", "Batch", "Change", "Client", "Closed", "Error", "JournalChanged", "Json",
           "Message", "Refused", "Reply", "Tls", "Transaction", "Unavailable"]
