"""One table of certificates and names, and the places in which a program judges them."""
import re
import socket
import ssl
import subprocess
import time
import unittest
from contextlib import suppress
from typing import NamedTuple

from etcd_member.fixture import READY, MemberCase
from harness.cluster import PATIENCE
from harness.ports import reserve_ports
from security.namespaces import can_make_namespaces

NAME, ADDRESS = "m0.etcd", "127.0.0.1"
LONG_NAME = "pod.peers.svc.test"
HOSTS_FILE = f"{ADDRESS} localhost {NAME} {LONG_NAME}\n"
NAMES = f"subjectAltName=DNS:{NAME},IP:{ADDRESS}"
CA = "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign"
P256 = "ec -pkeyopt ec_paramgen_curve:P-256"
CLIENT, PEER, SERVER = "client", "peer", "server"
EVERYWHERE, NOWHERE = frozenset({CLIENT, PEER, SERVER}), frozenset()


class Certificate(NamedTuple):
    extensions: str = CA
    key: str = P256
    options: str = "-days 2"  # of `openssl x509`
    subject: str = ""
    is_trusted: bool = False
    issuer: int = -1  # Counts back in the chain. 0: self-signed
    has_previous_key: bool = False


def leaf(extensions=NAMES, **options):
    return Certificate(extensions, **options)


ROOT = Certificate(is_trusted=True)
ISSUED_AGAIN = {"is_trusted": True, "issuer": 0, "has_previous_key": True}


class Case(NamedTuple):
    """`accepted` has the roles in which the last certificate of the chain is accepted. A server is dialed as `host`."""
    accepted: frozenset
    chain: tuple
    host: str = NAME


def named(names, accepted, host=NAME, **options):
    return Case(frozenset(accepted), (ROOT, leaf(f"subjectAltName={names}", **options)), host)


def chain(accepted, *certificates):
    return Case(frozenset(accepted), certificates)


TABLE = {
    "plain": chain(EVERYWHERE, ROOT, leaf()),
    "by address": named(f"IP:{ADDRESS}", EVERYWHERE, ADDRESS),
    "mapped address": named(f"IP:::ffff:{ADDRESS}", EVERYWHERE, ADDRESS),
    "another address": named("IP:192.0.2.1", {CLIENT}, ADDRESS),
    "address as a DNS name": named(f"DNS:{ADDRESS}", {CLIENT, PEER}, ADDRESS),
    "upper case": named("DNS:M0.ETCD", EVERYWHERE),
    "wildcard above one label": named("DNS:*.etcd", EVERYWHERE),
    "wildcard above one label of many": named("DNS:*.peers.svc.test", EVERYWHERE, LONG_NAME),
    "wildcard above two labels": named("DNS:*.svc.test", {CLIENT, PEER}, LONG_NAME),
    "wildcard far above the reverse name": named("DNS:*.svc.test", {CLIENT, PEER}),
    "wildcard of another domain": named("DNS:*.other", {CLIENT}),
    "partial wildcard": named("DNS:m*.etcd", {CLIENT}),
    "wildcard at the end": named("DNS:m0.*", {CLIENT}),
    "bare wildcard": named("DNS:*", {CLIENT}),
    "wildcard below the name": named(f"DNS:*.{NAME}", {CLIENT}),
    "common name beside an address": named(f"IP:{ADDRESS}", {CLIENT, PEER}, subject=f"/CN={NAME}"),
    "common name alone": chain({CLIENT, PEER}, ROOT, leaf("keyUsage=digitalSignature", subject=f"/CN={NAME}")),
    "for clients": chain({CLIENT, PEER}, ROOT, leaf(f"{NAMES}\nextendedKeyUsage=clientAuth")),
    "for servers": chain({SERVER}, ROOT, leaf(f"{NAMES}\nextendedKeyUsage=serverAuth")),
    "for any purpose": chain(EVERYWHERE, ROOT, leaf(f"{NAMES}\nextendedKeyUsage=anyExtendedKeyUsage")),
    "for gated cryptography": chain(NOWHERE, ROOT, leaf(f"{NAMES}\nextendedKeyUsage=msSGC")),
    "unfit key usage": chain(EVERYWHERE, ROOT, leaf(f"{NAMES}\nkeyUsage=nonRepudiation,digitalSignature\nnsCertType=email")),
    "CA for servers": chain({SERVER}, ROOT, Certificate(f"{CA}\nextendedKeyUsage=serverAuth"), leaf()),
    "expired": chain(NOWHERE, ROOT, leaf(options="-days 0")),
    "expired CA": chain(NOWHERE, Certificate(options="-days 0", is_trusted=True), leaf()),
    "unknown CA": chain(NOWHERE, Certificate(), leaf()),
    "intermediate CA": chain(EVERYWHERE, ROOT, Certificate(), leaf()),
    "trusted intermediate CA": chain(EVERYWHERE, Certificate(), ROOT, leaf()),
    "trusted itself": chain(EVERYWHERE, leaf(is_trusted=True)),
    "path too long": chain(NOWHERE, Certificate("basicConstraints=CA:TRUE,pathlen:0", is_trusted=True), Certificate(), leaf()),
    "issued by a leaf": chain(NOWHERE, ROOT, Certificate("basicConstraints=CA:FALSE"), leaf()),
    "root without constraints": chain(NOWHERE, Certificate("keyUsage=keyCertSign", is_trusted=True), leaf()),
    "root that may not sign": chain(NOWHERE, Certificate("basicConstraints=CA:TRUE\nkeyUsage=cRLSign", is_trusted=True), leaf()),
    "subject of its CA": chain(EVERYWHERE, Certificate(subject="/CN=same", is_trusted=True), leaf(f"{NAMES}\nauthorityKeyIdentifier=none", subject="/CN=same")),
    "subject of its expired CA": chain(NOWHERE, Certificate(subject="/CN=past", options="-days 0", is_trusted=True),
                                       leaf(f"{NAMES}\nauthorityKeyIdentifier=none", subject="/CN=past")),
    "subject of its CA that may not sign": chain(NOWHERE, Certificate("basicConstraints=CA:TRUE\nkeyUsage=cRLSign", subject="/CN=unfit", is_trusted=True),
                                                 leaf(f"{NAMES}\nauthorityKeyIdentifier=none", subject="/CN=unfit")),
    "subject of a CA that has not signed it": chain(NOWHERE, Certificate(subject="/CN=forged", is_trusted=True),
                                                    leaf(f"{NAMES}\nauthorityKeyIdentifier=none", subject="/CN=forged", issuer=0)),
    "subject of its CA for servers": chain({SERVER}, Certificate(f"{CA}\nextendedKeyUsage=serverAuth", subject="/CN=servers", is_trusted=True),
                                           leaf(f"{NAMES}\nauthorityKeyIdentifier=none", subject="/CN=servers")),
    "subject of its CA, with SHA-1": chain(NOWHERE, Certificate(subject="/CN=weak", is_trusted=True),
                                           leaf(f"{NAMES}\nauthorityKeyIdentifier=none", subject="/CN=weak", options="-days 2 -sha1")),
    "subject of its CA, outside constraints": chain(
        NOWHERE, Certificate(f"{CA}\nnameConstraints=critical,permitted;DNS:other", subject="/CN=bound", is_trusted=True),
        leaf(f"{NAMES}\nauthorityKeyIdentifier=none", subject="/CN=bound")),
    "rotated CA": chain(EVERYWHERE, *[Certificate(subject="/CN=rotated", is_trusted=True, issuer=0)] * 3,
                        leaf(f"{NAMES}\nauthorityKeyIdentifier=none", issuer=-2)),
    "cross-signed CA": chain(EVERYWHERE, ROOT, Certificate(issuer=0), Certificate(subject="/CN=cross", issuer=-2),
                             Certificate(subject="/CN=cross", issuer=-2, has_previous_key=True), leaf()),
    "CA issued again": chain(EVERYWHERE, Certificate(subject="/CN=again"), Certificate(subject="/CN=again", **ISSUED_AGAIN),
                             leaf(f"{NAMES}\nauthorityKeyIdentifier=keyid,issuer:always", issuer=-2)),
    "CA with a new key identifier": chain(EVERYWHERE, Certificate(subject="/CN=id"),
                                          Certificate(f"{CA}\nsubjectKeyIdentifier=01:02", subject="/CN=id", **ISSUED_AGAIN), leaf(issuer=-2)),
    "CA issued again with another key": chain(NOWHERE, Certificate(subject="/CN=other"), Certificate(subject="/CN=other", is_trusted=True, issuer=0),
                                              leaf(f"{NAMES}\nauthorityKeyIdentifier=keyid,issuer:always", issuer=-2)),
    "rotated CA, expired": chain(NOWHERE, Certificate(subject="/CN=old", is_trusted=True),
                                 Certificate(subject="/CN=old", options="-days 0", is_trusted=True, issuer=0),
                                 leaf(f"{NAMES}\nauthorityKeyIdentifier=none")),
    "malformed name under constraints": chain(NOWHERE, ROOT, Certificate(f"{CA}\nnameConstraints=critical,permitted;DNS:etcd"),
                                              leaf(f"{NAMES},DNS:.etcd")),
    "empty label under constraints": chain(NOWHERE, ROOT, Certificate(f"{CA}\nnameConstraints=critical,permitted;DNS:etcd"),
                                           leaf(f"{NAMES},DNS:a..etcd")),
    "empty label without constraints": named(f"DNS:{NAME},IP:{ADDRESS},DNS:a..etcd", EVERYWHERE),
    "name within constraints": chain(EVERYWHERE, ROOT, Certificate(f"{CA}\nnameConstraints=critical,permitted;DNS:etcd"), leaf()),
    "name outside constraints": chain(NOWHERE, ROOT, Certificate(f"{CA}\nnameConstraints=critical,permitted;DNS:other"), leaf()),
    "common name outside constraints": chain({CLIENT, PEER}, ROOT, Certificate(f"{CA}\nnameConstraints=critical,permitted;DNS:other"),
                                             leaf(f"subjectAltName=IP:{ADDRESS}", subject="/CN=app.example")),
    "unknown critical extension": chain(NOWHERE, ROOT, leaf(f"{NAMES}\n1.2.3.4=critical,ASN1:NULL")),
    "critical Netscape type": chain(NOWHERE, ROOT, leaf(f"{NAMES}\nnsCertType=critical,client,server")),
    "known critical extensions": chain(EVERYWHERE, ROOT, leaf(f"subjectAltName=critical,DNS:{NAME},IP:{ADDRESS}\nkeyUsage=critical,digitalSignature\n"
                                                              "extendedKeyUsage=critical,serverAuth,clientAuth")),
    "larger curves and digests": chain(EVERYWHERE, Certificate(key=P256.replace("256", "521"), is_trusted=True),
                                       Certificate(key=P256.replace("256", "384"), options="-days 2 -sha512"), leaf(options="-days 2 -sha384")),
    "CA signed with SHA-1": chain(NOWHERE, ROOT, Certificate(options="-days 2 -sha1"), leaf()),
    "SHA-1": chain(NOWHERE, ROOT, leaf(options="-days 2 -sha1")),
    "SHA-224": chain(NOWHERE, ROOT, leaf(options="-days 2 -sha224")),
    "negative serial number": chain(EVERYWHERE, ROOT, leaf(options="-days 2 -set_serial -5")),
    "Ed25519": chain(EVERYWHERE, Certificate(key="ed25519", is_trusted=True), leaf(key="ed25519")),
    "RSA with PSS": chain(EVERYWHERE, Certificate(key="rsa:2048", is_trusted=True),
                          leaf(options="-days 2 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest")),
    "CA on another curve": chain(NOWHERE, ROOT, Certificate(key="ec -pkeyopt ec_paramgen_curve:brainpoolP256r1"), leaf()),
    "RSA of 1,024 bits": chain(NOWHERE, ROOT, Certificate(key="rsa:1024"), leaf()),
}


def lenient_context(protocol, name):
    context = ssl.SSLContext(protocol)
    context.set_ciphers("ALL:@SECLEVEL=0")
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(f"{name}.crt", f"{name}.key")
    context.set_alpn_protocols(["h2", "http/1.1"] if protocol == ssl.PROTOCOL_TLS_SERVER else ["http/1.1"])
    return context


@unittest.skipUnless(can_make_namespaces(), "a hosts file of its own needs root")
class TableCase(MemberCase):
    """Each method returns the names of the cases that a program accepts."""
    peer_scheme = "https"
    own_hosts = ("unshare", "--mount", "sh", "-c", 'mount --bind hosts /etc/hosts && exec "$@"', "sh")

    def setUp(self):
        super().setUp()
        (self.dir / "hosts").write_text(HOSTS_FILE)
        self.files = {name: self.dir / f"case{number}" for number, name in enumerate(TABLE)}
        self.sh("\n".join(line for name, case in TABLE.items() for line in self.commands_to_issue(self.files[name].name, case.chain)))
        time.sleep(1)  # A certificate of zero days is valid for the second of its issue. OpenSSL 3.5 refuses fewer days.
        self.own = self.files["plain"]

    @staticmethod
    def commands_to_issue(name, certificates):
        for depth, each in enumerate(certificates):
            own, issuer = f"{name}-{depth}", f"{name}-{depth + each.issuer}"
            signer = f"-CA {issuer}.crt -CAkey {issuer}.key" if depth and each.issuer else f"-key {own}.key"
            key = f"-new -key {name}-{depth - 1}.key" if each.has_previous_key else f"-newkey {each.key}"
            yield f"openssl req {key} -nodes -subj {each.subject or '/O=' + own} -keyout {own}.key -out csr"
            yield f"openssl x509 -req -in csr {signer} {each.options} -extfile <(echo '{each.extensions}') -out {own}.crt"
            if each.is_trusted:
                yield f"cat {own}.crt >> ca.crt"
        last = len(certificates) - 1
        yield f"cp {name}-{last}.key {name}.key; cat {' '.join(f'{name}-{depth}.crt' for depth in range(last, 0, -1) or [0])} > {name}.crt"

    def expected(self, role):
        return {name for name, case in TABLE.items() if role in case.accepted}

    def start_server(self, program, *flags, ready=READY):
        port = self.port_of("m1")
        tls = [f"--{side}{flag}" for side in ("", "peer-")
               for flag in (f"cert-file={self.own}.crt", f"key-file={self.own}.key", "trusted-ca-file=ca.crt", "client-cert-auth")]
        urls = [f"--{flag}-client-urls=https://{ADDRESS}:{port}" for flag in ("listen", "advertise")]
        self.spawn("m1", [*self.own_hosts, program, "--name=m1", *urls, f"--listen-peer-urls=https://{ADDRESS}:{port + 1}",
                          f"--initial-advertise-peer-urls=https://{ADDRESS}:{port + 1}", *tls, *flags], ready)

    def accepted_at(self, port, request):
        def is_answered(name):
            context = lenient_context(ssl.PROTOCOL_TLS_CLIENT, self.files[name])
            with suppress(ssl.SSLError, ConnectionError), context.wrap_socket(socket.create_connection((ADDRESS, port), PATIENCE)) as connection:
                connection.sendall(request)
                return connection.recv(100) != b""
        return set(filter(is_answered, TABLE))

    def listen(self):
        return self.enterContext(socket.create_server((ADDRESS, reserve_ports(1))))

    def is_trusted_by_next_caller(self, listener, name):
        context = lenient_context(ssl.PROTOCOL_TLS_SERVER, self.files[name])
        listener.settimeout(PATIENCE)
        while True:
            with listener.accept()[0] as plain, suppress(ConnectionError, ssl.SSLEOFError, TimeoutError):
                plain.settimeout(2)
                if plain.recv(1, socket.MSG_PEEK) != b"\x16":  # Members also probe ports without a handshake.
                    continue
                try:
                    with context.wrap_socket(plain, server_side=True):
                        return True
                except ssl.SSLError as error:
                    if re.search("ALERT|SIGNATURE_ALGORITHM", str(error.reason)):  # Go's hello already rules out some signatures.
                        return False

    def accepted_by_member(self, program):
        listeners = {host: self.listen() for host in (NAME, LONG_NAME, ADDRESS)}
        others = ",".join(f"other{number}=https://{host}:{each.getsockname()[1]}" for number, (host, each) in enumerate(listeners.items()))
        self.start_server(program, f"--initial-cluster=m1=https://{ADDRESS}:{self.port_of('m1') + 1},{others}", ready="")
        return {name for name, case in TABLE.items() if self.is_trusted_by_next_caller(listeners[case.host], name)}

    def accepted_by_command(self, command):
        """URL in the command is replaced."""
        accepted = set()
        for name, case in TABLE.items():
            with socket.create_server((ADDRESS, 0)) as listener:
                words = command.replace("URL", f"https://{case.host}:{listener.getsockname()[1]}").split()
                with subprocess.Popen([*self.own_hosts, *words], cwd=self.dir, env=self.env, stderr=subprocess.DEVNULL) as process:
                    try:
                        accepted |= {name} if self.is_trusted_by_next_caller(listener, name) else set()
                    finally:
                        process.kill()
        return accepted
