"""Certificates of a test's own CAs. NAME has NAME.crt and NAME.key in the cluster's directory."""
import time

from harness.conditions import CONDITION

AUTHORITY = "basicConstraints=CA:true"
OWN_ADDRESSES = ",".join(f"IP:{address}" for address in CONDITION.addresses)


def issue(cluster, name, subject=None, issuer="ca", extensions="", days=2):
    signer = f"-CA {issuer}.crt -CAkey {issuer}.key" if issuer else f"-key {name}.key"
    cluster.sh(f"openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj '{subject or '/CN=' + name}' -keyout {name}.key -out csr;"
               f"openssl x509 -req -in csr {signer} -days {days} -extfile <(echo '{extensions}') -out {name}.crt")


def issue_authority(cluster, name, common_name=None):
    issue(cluster, name, f"/CN={common_name or name}", None, AUTHORITY)


def issue_host(cluster, name, hosts=OWN_ADDRESSES, issuer="ca", common_name=None, usage="serverAuth,clientAuth"):
    issue(cluster, name, f"/CN={common_name or name}", issuer, f"subjectAltName={hosts}\nextendedKeyUsage={usage}")


def make_nearly_expired(cluster, name):
    """Issues the certificate again, with one of its ten days left."""
    begin, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + days * 86400)) for days in (-9, 1))
    (cluster.dir / "ca.cnf").write_text("[ca]\ndefault_ca=own\n[own]\ndatabase=index\nserial=serial\nnew_certs_dir=.\ndefault_md=sha256\n"
                                        "policy=any\ncopy_extensions=copy\nunique_subject=no\n[any]\ncommonName=supplied\n")
    cluster.sh(f"touch index; openssl x509 -x509toreq -copy_extensions copy -in {name}.crt -key {name}.key -out csr;"
               f"openssl ca -batch -notext -rand_serial -config ca.cnf -cert ca.crt -keyfile ca.key -startdate {begin} -enddate {end} -in csr -out {name}.crt")


def revoke(cluster, *names):
    (cluster.dir / "ca.cnf").write_text("[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=2\n")
    authority = "openssl ca -config ca.cnf -cert ca.crt -keyfile ca.key"
    cluster.sh("touch index;" + "".join(f"{authority} -revoke {name}.crt;" for name in names) + f"{authority} -gencrl -out crl.pem")
