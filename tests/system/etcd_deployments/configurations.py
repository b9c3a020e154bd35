"""The settings that public deployments give to etcd. Names, paths and addresses are those of the fixture."""
from dataclasses import dataclass

from etcd_deployments.fixture import CLIENT_TLS, CURL, PEER_FILES, THREE, TLS


@dataclass(frozen=True)
class Configuration:
    form: str  # flags (--name=value), words (--name value), variables or file
    client_url: str  # {client} in the settings and the check
    peer_url: str  # {peer}; {cluster} has it for all hosts
    settings: str
    check: str = "{etcdctl} endpoint health"  # runs on each host
    hosts: tuple[int, ...] = THREE
    preparation: str = ""

    def filled(self, cluster):
        """The settings without placeholders. Of two with the same name, the later one stays."""
        words = self.settings.format(client=self.client_url, peer=self.peer_url, cluster=cluster).split()
        return " ".join({word.partition("=")[0]: word for word in words}.values())


def urls(scheme, host):
    return f"{scheme}://{host}:2379", f"{scheme}://{host}:2380"


def listening(scheme, host):
    return "listen-client-urls={} listen-peer-urls={}".format(*urls(scheme, host))


IP, NAME, ANY, LOCAL, ONE = "10.0.0.#", "m#.test", "0.0.0.0", "127.0.0.1", (1,)
ADVERTISED = "advertise-client-urls={client} initial-advertise-peer-urls={peer} initial-cluster={cluster}"
MEMBER = f"name=m# data-dir=data# {ADVERTISED}"
NEW = "initial-cluster-state=new initial-cluster-token=first"
ALSO_LOCAL = f"listen-client-urls=https://{IP}:2379,https://{LOCAL}:2379 listen-peer-urls=https://{IP}:2380"
HEALTH_PAGE = CURL + """ {client}/health | jq -e '.health == "true"'"""
JWT_KEYS = "openssl genrsa -out jwt.key 2048; openssl rsa -in jwt.key -pubout -out jwt.pub"

GCM, CBC = ("AES_128_GCM_SHA256", "AES_256_GCM_SHA384"), ("AES_128_CBC_SHA", "AES_256_CBC_SHA")
CHACHA, OLD_CHACHA = "CHACHA20_POLY1305_SHA256", "CHACHA20_POLY1305"


def suites(*ciphers, prefixes=("TLS_ECDHE_ECDSA_WITH", "TLS_ECDHE_RSA_WITH")):
    return ",".join(f"{prefix}_{cipher}" for prefix in prefixes for cipher in ciphers)


ALL_SUITES = ",".join([suites(*CBC, *GCM, prefixes=["TLS_RSA_WITH"]), suites(*GCM, CHACHA, prefixes=["TLS"]), suites(*CBC, *GCM, CHACHA, OLD_CHACHA)])
DEFAULTS = "heartbeat-interval=100 election-timeout=1000 quota-backend-bytes=0 max-snapshots=5 max-wals=5 discovery-srv="
# Files that descend from etcd's sample spell these out.
SAMPLE = f"""{DEFAULTS} snapshot-count=10000 cors= discovery= discovery-proxy= discovery-fallback='proxy' proxy='off' proxy-failure-wait=5000
    proxy-refresh-interval=30000 proxy-dial-timeout=1000 proxy-write-timeout=5000 proxy-read-timeout=0"""
# The scripts of Bitnami's image have variables of their own that start with ETCD_.
BITNAMI_IMAGE = f"""base-dir=opt volume-dir=opt conf-file=absent.yaml snapshot-history-limit=1 daemon-user=etcd start-from-snapshot=no
    disaster-recovery=no log-level=info auto-tls=false peer-auto-tls=false client-cert-auth=false listen-client-urls=http://{ANY}:2379"""
KUBESPRAY = f"{MEMBER} {NEW} {ALSO_LOCAL} {TLS} metrics=basic proxy=off heartbeat-interval=250 election-timeout=5000 auto-compaction-retention=8"

CONFIGURATIONS = {
    "apisix": Configuration("variables", *urls("http", NAME), f"""
        {BITNAMI_IMAGE} data-dir=data# advertise-client-urls={{client}} enable-v2=true""",
        CURL + " {client}/version | jq -e .etcdcluster", ONE),
    "bitnami_chart": Configuration("variables", *urls("http", NAME), f"""
        {BITNAMI_IMAGE} {MEMBER} {NEW} listen-peer-urls=http://{ANY}:2380 advertise-client-urls={{client}},http://service.test:2379
        on-k8s=yes cluster-domain=test auth-token=jwt,priv-key=jwt.key,sign-method=RS256,ttl=10m""", preparation=JWT_KEYS),
    "charmed_kubernetes": Configuration("file", *urls("https", IP), f"""
        {MEMBER} {NEW} {SAMPLE} {listening("https", ANY)} {TLS} auto-tls=false peer-auto-tls=false enable-v2=true
        strict-reconfig-check=true debug=false force-new-cluster=false cipher-suites=[{suites(*GCM, OLD_CHACHA)}]"""),
    "curve": Configuration("file", *urls("http", IP), f"""
        {MEMBER} {NEW} {SAMPLE} {listening("http", IP)} wal-dir=data#/wal strict-reconfig-check=False enable-v2=False enable-pprof=True
        debug=False force-new-cluster=False logger=zap log-outputs=[stderr] auto-compaction-mode=periodic auto-compaction-retention="1"
        metrics=extensive pre-vote=True enable-grpc-gateway=True"""),
    "envtest": Configuration("flags", f"http://{LOCAL}:20001", f"http://{LOCAL}:20002", """
        data-dir=data# listen-client-urls={client} advertise-client-urls={client} listen-peer-urls={peer} unsafe-no-fsync=true""",
        HEALTH_PAGE, ONE, "mkdir data1"),
    "etcd_statefulset": Configuration("flags", *urls("http", NAME), f"""
        {MEMBER} {NEW} {listening("http", ANY)} wal-dir=data#/wal listen-metrics-urls=http://{ANY}:8080""",
        f"{CURL} {IP}:8080/livez; {CURL} {IP}:8080/readyz"),
    "githubixx_ansible_role": Configuration("flags", *urls("https", IP), f"""
        {MEMBER} {NEW} {DEFAULTS} {ALSO_LOCAL} {TLS} wal-dir= auto-compaction-retention=0 snapshot-count=100000 logger=zap
        log-outputs=systemd/journal enable-v2=true"""),
    "hypershift": Configuration("variables", *urls("https", NAME), f"""
        {MEMBER} {TLS} initial-cluster-state=new listen-client-urls=https://{IP}:2379,https://localhost:2379 listen-peer-urls=https://{IP}:2380
        listen-metrics-urls=https://{ANY}:2382 quota-backend-bytes={8 << 30} snapshot-count=10000 enable-pprof=true""",
        f"{CURL} https://localhost:2382/metrics >/dev/null; test -f data#/member/snap/db"),
    "jepsen": Configuration("words", *urls("http", IP), f"""
        enable-v2 name=m# {ADVERTISED} {listening("http", IP)} initial-cluster-state=new log-outputs=stderr logger=zap snapshot-count=100"""),
    "k0s": Configuration("flags", f"https://{LOCAL}:2379", f"https://{IP}:2380", f"""
        name=m# data-dir=data# listen-client-urls={{client}} advertise-client-urls={{client}} listen-peer-urls={{peer}}
        initial-advertise-peer-urls={{peer}} {TLS} tls-min-version=TLS1.2 log-level=info enable-pprof=false cipher-suites={suites(*GCM, CHACHA)}
        auth-token=jwt,pub-key=jwt.pub,priv-key=jwt.key,sign-method=RS512,ttl=10m""",
        "{etcdctl} get health; test -f data#/member/snap/db", ONE, JWT_KEYS),
    # No peer URL is advertised, so etcd takes the address of the default route.
    "karmada": Configuration("flags", f"https://{NAME}:2379", f"http://{NAME}:2380", f"""
        name=m# data-dir=data# listen-client-urls=https://{ANY}:2379 listen-peer-urls=http://{ANY}:2380 advertise-client-urls={{client}}
        initial-cluster={{cluster}} initial-cluster-state=new {CLIENT_TLS} snapshot-count=10000 cipher-suites={ALL_SUITES}""",
        "{etcdctl} get /registry --prefix --keys-only", ONE, "ip route add default via 10.0.0.254"),
    "kolla": Configuration("variables", *urls("http", IP), f"""
        {MEMBER} {NEW} {listening("http", IP)} logger=zap log-outputs=stderr,file#.log cert-file= key-file= peer-cert-file= peer-key-file=""",
        f"{HEALTH_PAGE}; test -s file#.log; test -s m#.log"),
    "kube_up": Configuration("flags", f"https://{LOCAL}:2379", f"https://{NAME}:2380", f"""
        {MEMBER} {TLS} initial-cluster-state=new listen-client-urls={{client}} listen-peer-urls=https://{IP}:2380
        quota-backend-bytes={4 << 30} snapshot-count=10000 log-outputs=file#.log""",
        "{etcdctl} endpoint health; test -s file#.log", preparation="touch file{1,2,3}.log"),
    "kubekey": Configuration("variables", *urls("https", IP), f"{KUBESPRAY} enable-v2=true snapshot-count=10000"),
    "kubermatic": Configuration("flags", f"https://{NAME}:2379", f"http://{NAME}:2380,https://{NAME}:2381", f"""
        {MEMBER} {NEW} {CLIENT_TLS} {PEER_FILES} advertise-client-urls={{client}},https://{IP}:2379
        listen-client-urls=https://{IP}:2379,https://{LOCAL}:2379 listen-peer-urls=http://{IP}:2380,https://{IP}:2381
        listen-metrics-urls=http://{IP}:2378,http://{LOCAL}:2378 auto-compaction-retention=8
        experimental-initial-corrupt-check=true experimental-corrupt-check-time=240m""", f"{CURL} {IP}:2378/health"),
    "kubernetes_tests": Configuration("words", "unix:///run/data/etcd.sock", f"http://{LOCAL}:0", f"""
        data-dir=/run/data listen-client-urls={{client}} advertise-client-urls=http://127.0.0.111:0 listen-peer-urls={{peer}} log-level=warn
        quota-backend-bytes={8 << 30}""", hosts=ONE, preparation="mkdir /run/data"),
    "kubespray": Configuration("variables", *urls("https", IP), KUBESPRAY, HEALTH_PAGE),
    "pachyderm": Configuration("flags", *urls("http", NAME), f"""
        {MEMBER} {listening("http", ANY)} advertise-client-urls=http://{ANY}:2379 initial-cluster-token=first auto-compaction-retention=1
        max-txn-ops=10000 max-request-bytes={50 << 20} quota-backend-bytes={8 << 30}""", hosts=ONE),
    "rke2": Configuration("file", *urls("https", IP), f"""
        {MEMBER} {ALSO_LOCAL} {TLS} initial-cluster-state=new listen-peer-urls=https://{LOCAL}:2380,{{peer}}
        listen-metrics-urls=http://{LOCAL}:2381 listen-client-http-urls=https://{LOCAL}:2382 heartbeat-interval=500 election-timeout=5000
        snapshot-count=10000 logger=zap log-outputs=[stderr] experimental-initial-corrupt-check=true
        experimental-watch-progress-notify-interval=5000000000""", f"{CURL} '{LOCAL}:2381/health?serializable=true'", ONE),
    "talos": Configuration("flags", *urls("https", IP), f"""
        {MEMBER} {listening("https", ANY)} {TLS} initial-cluster-state=new auto-tls=false peer-auto-tls=false
        experimental-initial-corrupt-check=true experimental-compact-hash-check-enabled=true
        experimental-watch-progress-notify-interval=5s""", hosts=ONE),
}
