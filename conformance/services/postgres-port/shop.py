"""The rows that both servers have, and the comparison of what a client reads from them."""
import difflib
from collections.abc import Callable
from dataclasses import dataclass

from harness.results import must

SCHEMA = r"""
CREATE TABLE orders (id INT PRIMARY KEY, customer TEXT, total NUMERIC(12, 2), big BIGINT, ratio FLOAT8, small FLOAT4, paid BOOLEAN, day DATE,
                     clock TIME, local TIMESTAMP, at TIMESTAMPTZ, token UUID, extra JSONB, raw BYTEA, tags TEXT[], sizes INT[]);
INSERT INTO orders VALUES
  (1, 'ann', 12.50, 9223372036854775807, 0.1, 0.1, true, '2024-02-29', '23:59:59.123', '2024-01-31 10:00:00.123456', '2024-01-31 10:00:00+02',
   'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '{"b": [1, null], "aa": "x"}', '\x00ff', '{a,"b c","",NULL}', '{1,NULL,-3}'),
  (2, E'o''b"r\\i\te,n\nü', -0.05, -1, -1e300, 3.4e38, false, '1969-12-31', '00:00', '1969-12-31 23:59:59.5', '1999-12-31 23:59:59.999999Z',
   '00000000-0000-0000-0000-000000000000', '"text"', '', '{}', '{}'),
  (3, 'ann', 1000000000, 0, 0, 0, true, '2000-01-01', '12:00', '2000-01-01', '2000-01-01Z', NULL, 'null', NULL, '{"\"", "\\"}', '{0}'),
  (4, '', 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
"""
TOTALS = "SELECT customer, count(*) AS orders, max(at) AS latest, max(at) - min(at) AS span FROM orders GROUP BY customer"
QUERIES = [
    "SELECT * FROM orders ORDER BY id",
    "SELECT * FROM totals ORDER BY customer",
    'SELECT id AS "ID", "total" * 2 AS "Twice", 1 + 1, NULL AS nothing FROM public.orders WHERE id = 1',
    "SELECT customer, sum(total) AS total, array_agg(id ORDER BY id) AS ids FROM orders GROUP BY 1 ORDER BY 1",
    "SELECT id FROM orders WHERE id = 99",
]


@dataclass
class Servers:
    postgresql: str
    headwater: str

    def compare(self, read: Callable[..., object], *arguments: object) -> None:
        """`read` gets a URL, and must return the same for both."""
        expected, found = (str(read(url, *arguments)) for url in (self.postgresql, self.headwater))
        must(len(expected) > len("[]"), "the client has read nothing")
        first, second = (text.replace(", ", ",\n").splitlines() for text in (expected, found))
        must(found == expected, " ".join(difflib.unified_diff(first, second, "PostgreSQL", "Headwater", n=1)))
