"""The client's certificate, and the servers that the client trusts."""
import dataclasses
import os
import re
import ssl
from pathlib import Path

from cryptography import x509

REVOCATION_LIST = re.compile(rb"-----BEGIN X509 CRL-----.*?-----END X509 CRL-----", re.DOTALL)


@dataclasses.dataclass(frozen=True)
class Tls:
    """Three files in PEM, as in the section [tls] of a profile."""
    certificate: str | os.PathLike[str]
    key: str | os.PathLike[str]
    authorities: str | os.PathLike[str]


def absolute(files: Tls) -> Tls:
    return Tls(*(os.path.abspath(path) for path in dataclasses.astuple(files)))


def version_of(files: Tls) -> object:
    """Differs after each change of the files."""
    all_facts = map(os.stat, (files.certificate, files.key, files.authorities))
    return [(facts.st_ino, facts.st_size, facts.st_ctime_ns) for facts in all_facts]


class RevokingContext(ssl.SSLContext):
    """OpenSSL's own check of revocations would refuse each CA that has no list."""
    lists: list[x509.CertificateRevocationList]

    def check_revocations(self, stream: ssl.SSLSocket) -> None:
        for certificate in map(x509.load_der_x509_certificate, stream.get_verified_chain()):
            if any(one.get_revoked_certificate_by_serial_number(certificate.serial_number)
                   is not None for one in self.lists if one.issuer == certificate.issuer):
                raise ssl.SSLCertVerificationError(
                    0, f"the certificate of {certificate.subject.rfc4514_string()} is revoked")


def load(files: Tls) -> RevokingContext:
    """Raises ValueError, which names the file."""
    context = RevokingContext(ssl.PROTOCOL_TLS_CLIENT)
    try:
        context.lists = [x509.load_pem_x509_crl(text)
                         for text in REVOCATION_LIST.findall(Path(files.authorities).read_bytes())]
        context.load_verify_locations(files.authorities)
    except (OSError, ValueError) as error:
        raise ValueError(f"reading the authorities {files.authorities}: {error}") from None
    try:
        context.load_cert_chain(files.certificate, files.key, password="")  # never prompts
    except OSError as error:
        raise ValueError(f"reading {files.certificate} with its key {files.key}, which must not be "
                         f"encrypted: {error}") from None
    return context
