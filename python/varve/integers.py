"""A server quotes each integer beyond 2^53. Only openapi.json tells such a number from a text."""
import re
from typing import Any

from varve.reply import Json

QUOTED_NUMBER = re.compile(rb'"-?[0-9]{16,20}"')


class Types:
    def __init__(self, document: Json) -> None:
        self._document = document

    def unquote(self, route: str, answer: Json) -> bool:
        """Changes the answer. Returns False if the answer has a field that the document lacks."""
        response = self._document["paths"][f"/v1/{route}"]["post"]["responses"]["200"]
        reply = response["content"].get("application/json", {}).get("schema", {})
        knows_all = True
        # No recursion, because an answer can nest deeper than Python's stack.
        places: list[tuple[Any, Any, Json]] = [({"answer": answer}, "answer", reply)]
        while places:
            holder, key, of_holder = places.pop()
            is_list = isinstance(holder, list)
            schema = of_holder.get("items") if is_list else of_holder.get("properties", {}).get(key)
            if schema is None:
                knows_all = False
                continue
            schema, value = self._resolved(schema), holder[key]
            if isinstance(value, str) and "integer" in schema.get("type", ()):
                holder[key] = int(value)
            elif isinstance(value, dict | list) and schema:
                keys = value if isinstance(value, dict) else range(len(value))
                places += ((value, one, schema) for one in keys)
        return knows_all

    def _resolved(self, schema: Json) -> Json:
        if "anyOf" in schema:  # the second choice is null
            return self._resolved(schema["anyOf"][0])
        if "$ref" in schema:
            named: dict[str, Json] = self._document["components"]["schemas"]
            return named[schema["$ref"].rpartition("/")[2]]
        return schema
