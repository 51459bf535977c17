"""Public clients and checkers use the scheduler's HTTP interface. public_tools starts this."""
import concurrent.futures
import json
import os
import subprocess
import sys
from pathlib import Path
from urllib.parse import urlencode
from xml.etree import ElementTree

import jsonschema
import openapi_spec_validator
import requests
from harness import PATIENCE_S, ClusterTest, main

VARVE, MANAGER = (Path(word).resolve() for word in sys.argv[1:3])


class PublicTools(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.prepare(VARVE, MANAGER, ["ann"], "--balancer", "localhost")  # each resolver knows it
        cls.begin()
        leader = cls.cluster.leader()
        standby = next(one for one in cls.cluster.servers if not one.startswith(leader))
        cls.url = f"https://localhost:{standby.split(':')[1]}"
        cls.authorities, cls.certificate, cls.key = (
            str(cls.home / "cluster/ann" / name)
            for name in ("authorities.pem", "client.pem", "client.key"))
        cls.document = cls.curl("openapi.json")
        (cls.home / "openapi.json").write_text(json.dumps(cls.document))

    @classmethod
    def curl(cls, route, *options):
        return json.loads(cls.cluster.run(
            "curl", "-sS", "--fail", "--cacert", cls.authorities, "--cert", cls.certificate,
            "--key", cls.key, *options, f"{cls.url}/v1/{route}"))

    def writes_reads_and_waits(self, post):
        """post(route, body, **parameters) returns the JSON of a response."""
        job = {"submit": {"user": "ann", "command": ["echo", "zoë"]}}
        number = int(post("submit", job)["data"])
        [read] = post("query", {"job": number})["answer"]["jobs"]
        self.assertEqual((read["command"], read["state"]), (["echo", "zoë"], "queued"))
        self.assertEqual(post("call", {})["code"], 1)
        question = {"job": number + 1}
        tag = post("query", question)["tag"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(post, "query", question, tag=tag, wait=PATIENCE_S)
            self.assertRaises(TimeoutError, waiting.result, 1)
            post("submit", job)
            self.assertEqual(waiting.result()["answer"]["jobs"][0]["id"], number + 1)

    def test_curl(self):
        self.writes_reads_and_waits(lambda route, body, **parameters: self.curl(
            f"{route}?{urlencode(parameters)}", "--data", json.dumps(body)))

    def test_requests(self):
        self.writes_reads_and_waits(lambda route, body, **parameters: requests.post(
            f"{self.url}/v1/{route}", json=body, params=parameters, verify=self.authorities,
            cert=(self.certificate, self.key)).json())

    def test_a_generated_client(self):
        subprocess.run(["openapi-python-client", "generate", "--path", "openapi.json", "--meta",
                        "none", "--output-path", "generated", "--fail-on-warning"],
                       cwd=self.home, check=True)
        sys.path.append(str(self.home))
        from generated import Client, models
        from generated.api.default import call, query, submit
        routes = {"submit": (submit, models.Operation), "query": (query, models.Question),
                  "call": (call, models.Heartbeat)}

        def post(route, body, **parameters):
            module, model = routes[route]
            with Client(self.url, verify_ssl=self.tls("ann")) as client:
                reply = module.sync(client=client, body=model.from_dict(body), **parameters)
            self.assertEqual(reply.additional_properties, {})
            return reply.to_dict()

        self.writes_reads_and_waits(post)
        first, repeat = (post("submit", {"submit": {"user": "ann"}}, varve_client="generated",
                              varve_number=1) for _ in range(2))
        self.assertEqual(first["txid"], repeat["txid"])
        self.assertEqual(post("submit", {"submit": {"user": "bob"}})["error"], "refused")

    def test_a_validator_accepts_the_document(self):
        validator = openapi_spec_validator.OpenAPIV31SpecValidator(self.document)
        self.assertEqual(list(validator.iter_errors()), [])

    def test_a_validator_accepts_answers_with_any_data(self):
        samples = self.home / "answers"
        subprocess.run([os.environ["ANY_DATA_TEST"], "--gtest_filter=AnyData.gives_one_state*"],
                       env={**os.environ, "VARVE_ANSWERS": str(samples)}, check=True)
        document, *answers = map(json.loads, samples.read_bytes().splitlines())
        openapi_spec_validator.validate(document)
        response = document["paths"]["/v1/query"]["post"]["responses"]["200"]
        validator = jsonschema.Draft202012Validator(
            response["content"]["application/json"]["schema"] | document)
        sys.setrecursionlimit(10_000)
        self.assertGreater(len(answers), 100)
        for answer in answers:
            validator.validate(answer)

    def test_schemathesis_finds_no_5xx_and_no_undocumented_response(self):
        subprocess.run(
            ["schemathesis", "run", "openapi.json", "--url", self.url, "--tls-verify",
             self.authorities, "--request-cert", self.certificate, "--request-cert-key", self.key,
             "--checks", "not_a_server_error,status_code_conformance,content_type_conformance,"
             "response_schema_conformance", "--phases", "coverage,fuzzing", "--max-examples", "100",
             "--request-timeout", str(PATIENCE_S), "--suppress-health-check", "too_slow",
             "--no-color", "--report-junit-path", "junit.xml"], cwd=self.home, check=True,
            env={**os.environ, "SCHEMATHESIS_HOOKS": "short_waits", "PYTHONDONTWRITEBYTECODE": "1",
                 "PYTHONPATH": str(Path(__file__).resolve().parent)})
        cases = ElementTree.parse(self.home / "junit.xml").iter("testcase")
        self.assertEqual({case.get("name") for case in cases if len(case) == 0},
                         {f"POST {path}" for path in self.document["paths"]})


if __name__ == "__main__":
    main(sys.argv[3:])
