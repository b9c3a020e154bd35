"""Certificates of a test's own CAs."""


class Issuer:
    """For a Cluster. NAME has NAME.crt and NAME.key."""

    def issue(self, name, hosts="IP:127.0.0.1", issuer="ca", subject=None, usage="serverAuth,clientAuth"):
        extensions = f"subjectAltName={hosts}\nextendedKeyUsage={usage}" if issuer else "basicConstraints=CA:true"
        signer = f"-CA {issuer}.crt -CAkey {issuer}.key" if issuer else f"-key {name}.key"
        self.sh(f"openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={subject or name} -keyout {name}.key -out csr;"
                f"openssl x509 -req -in csr {signer} -days 2 -extfile <(echo '{extensions}') -out {name}.crt")

    def revoke(self, *names):
        (self.dir / "ca.cnf").write_text("[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=2\n")
        authority = "openssl ca -config ca.cnf -cert ca.crt -keyfile ca.key"
        self.sh("touch index;" + "".join(f"{authority} -revoke {name}.crt;" for name in names) + f"{authority} -gencrl -out crl.pem")
