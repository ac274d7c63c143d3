"""Starts and stops what `conformance/` and `bench/` test against.

| Module | Starts |
| --- | --- |
| `broker` | one broker with default settings, through the launchers `headwater/start` and `reference/start` |
| `server` | one node of either kind from a properties file |
| `cluster` | several such nodes, on the loopback interface or in network namespaces (`network`) |
| `services` | `headwater services` in front of any cluster |
| `databases` | PostgreSQL, MariaDB, Redis and MongoDB |
| `minio` | an S3 server; `tiered` has the settings of brokers that use it |

`ports` reserves ports, and `propagation` waits until a change has reached every broker.

`lib/env.sh` puts this package on `PYTHONPATH`.
"""
