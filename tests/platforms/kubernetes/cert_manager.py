"""Plays cert-manager: turns each Certificate of the manifest into a Secret."""
import base64
from pathlib import Path

from checks import eventually
from control_plane import core
from programs import run

GROUP = "/apis/cert-manager.io/v1"
EXTENDED = {"server auth": "serverAuth", "client auth": "clientAuth"}


def define_kinds(api):
    for kind in "Issuer", "Certificate":
        plural = f"{kind.lower()}s"
        schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        api.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "metadata": {"name": f"{plural}.cert-manager.io"},
            "spec": {"group": "cert-manager.io", "scope": "Namespaced",
                     "names": {"kind": kind, "plural": plural},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": schema}}]}})
        eventually(api.get, f"{GROUP}/{plural}")


def issue(api, namespace, spec):
    """The files SECRET.crt and SECRET.key stay in the working directory."""
    name = spec["secretName"]
    issuer = api.get(f"{GROUP}/namespaces/{namespace}/issuers/{spec['issuerRef']['name']}")["spec"]
    ca = name if "selfSigned" in issuer else issuer["ca"]["secretName"]
    if spec.get("isCA"):
        extensions = ["basicConstraints=critical,CA:TRUE",
                      "keyUsage=critical,digitalSignature,keyCertSign"]
    else:
        usages = [EXTENDED[one] for one in spec["usages"] if one != "digital signature"]
        extensions = ["basicConstraints=critical,CA:FALSE", "keyUsage=critical,digitalSignature",
                      f"extendedKeyUsage={','.join(usages)}",
                      f"subjectAltName=DNS:{',DNS:'.join(spec['dnsNames'])}"]
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
        "-nodes", "-days", int(spec["duration"].removesuffix("h")) // 24,
        "-subj", f"/CN={spec['commonName']}", "-keyout", f"{name}.key", "-out", f"{name}.crt",
        *(word for one in extensions for word in ("-addext", one)),
        *([] if ca == name else ["-CA", f"{ca}.crt", "-CAkey", f"{ca}.key"]))
    files = {"tls.crt": f"{name}.crt", "tls.key": f"{name}.key", "ca.crt": f"{ca}.crt"}
    secret = {"metadata": {"name": name}, "type": "kubernetes.io/tls",
              "data": {key: base64.b64encode(Path(file).read_bytes()).decode()
                       for key, file in files.items()}}
    if api.ask("POST", f"{core(namespace)}/secrets", secret)[0] == 409:
        api.must("PUT", f"{core(namespace)}/secrets/{name}", secret)


def issue_all(api, namespace, with_authorities):
    certificates = api.get(f"{GROUP}/namespaces/{namespace}/certificates")["items"]
    specs = [one["spec"] for one in certificates]
    for spec in sorted(specs, key=lambda spec: not spec.get("isCA")):
        if with_authorities or not spec.get("isCA"):
            issue(api, namespace, spec)
