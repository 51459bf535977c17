"""A hook for Schemathesis. It reuses real tags, so a correct server would wait up to 300 s."""
import schemathesis

LONG_WAITS = {str(seconds) for seconds in range(2, 301)}


@schemathesis.hook
def before_call(_context, case, _options):
    query = case.query
    if isinstance(query, dict) and "tag" in query and str(query.get("wait")) in LONG_WAITS:
        query["wait"] = 1
