# SPDX-License-Identifier: GPL-2.0
"""A plugin of pytest for the tests of python3-etcd3, which are older than Debian's Hypothesis."""
from hypothesis import HealthCheck, settings

# Each example starts etcdctl.
settings.register_profile('etcd3', max_examples=10, suppress_health_check=list(HealthCheck))
settings.load_profile('etcd3')
