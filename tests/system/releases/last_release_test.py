"""The rolling upgrade of rolling_test.py, for kvbus-etcd of release 0.28.5."""
from conditions.forms import KvbusEtcdForm
from releases.rolling_test import Rolling


class KvbusEtcd(Rolling, KvbusEtcdForm):
    release = "first_witness"
