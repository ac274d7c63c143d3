"""Random statements, each in Headwater's dialect and in DuckDB's. The documented differences are applied here."""
from dataclasses import dataclass
from random import Random

AGGREGATES = ["COUNT(*)", "COUNT(n)", "SUM(n)", "MIN(n)", "MAX(page)", "COUNT(DISTINCT n)", "SUM(price)"]
HOUR_MS = 3_600_000


def condition(chance: Random, depth: int = 2) -> str:
    """A condition for both engines."""
    if depth == 0 or chance.random() < 0.4:
        number = chance.randrange(20)
        return chance.choice([f"n < {number}", f"n <> {number}", f"n BETWEEN {number} AND 25", f"n % 3 = {number % 3}", "n IS NULL",
                              f"page IN ('p{number % 5}', 'p1')", f"price > {number}"])
    form = chance.choice(["({} AND {})", "({} OR {})", "(NOT ({}) OR {})"])
    return form.format(condition(chance, depth - 1), condition(chance, depth - 1))


@dataclass(frozen=True)
class Aggregation:
    """Its columns are the key `k`, the start of the window `w`, and the aggregates."""
    key: str
    aggregates: list[str]
    join: str
    window_hours: int
    where: str

    @staticmethod
    def random(chance: Random, number: int) -> "Aggregation":
        """Any four consecutive numbers have all combinations of a join and a window."""
        join = chance.choice(["JOIN", "LEFT JOIN"]) + " users ON " + chance.choice(["uid", "friend"]) + " = id" if number % 2 else ""
        key = chance.choice(["page", "city" if join else "uid"])
        hours = chance.choice([1, 5]) if number % 4 >= 2 else 0
        return Aggregation(key, chance.sample(AGGREGATES, 2), join, hours, condition(chance))

    def ours(self) -> str:
        window = f"WINDOW TUMBLING (SIZE {self.window_hours} HOURS, GRACE PERIOD 10 MINUTES)" if self.window_hours else ""
        columns = f"{self.key} AS k, {'WINDOWSTART' if window else 0} AS w, {self.aggregates[0]} AS a, {self.aggregates[1]} AS b"
        return f"SELECT {columns} FROM events {self.join} {window} WHERE {self.where} GROUP BY {self.key}"

    def theirs(self, is_continuous: bool, keeps_null_group: bool = False) -> str:
        """A continuous query skips a record that is late in its partition. Only a push query has a group for a single NULL."""
        size = self.window_hours * HOUR_MS
        where = [self.where]
        if is_continuous:
            where += ["TRUE" if keeps_null_group else f"{self.key} IS NOT NULL", f"t - t % {size} + {size} + 600000 > partition_time" if size else "TRUE"]
        start = f"t - t % {size}" if size else "0"
        return f"SELECT {self.key}, {start}, {', '.join(self.aggregates)} FROM events {self.join} WHERE {' AND '.join(where)} GROUP BY 1, 2"


# `{raw}` is the topic without a declaration, in which only the older records have fractions, `sparse` and `retired`.
QUESTIONS = [
    "SELECT COUNT(*), SUM(price), MAX(sparse) FROM {raw} WHERE {where}",
    "SELECT page, SUM(retired) FROM {raw} WHERE {where} GROUP BY page",
    "SELECT UPPER(page) AS p, COUNT(*) FILTER (WHERE {where}) AS c FROM events GROUP BY 1 HAVING c > {number}",
    "WITH c AS (SELECT uid, COUNT(*) AS x FROM events WHERE {where} GROUP BY uid) SELECT city, MEDIAN(x) FROM c JOIN users ON uid = id GROUP BY city",
    "SELECT n FROM events WHERE {where} UNION SELECT {number} UNION ALL SELECT price FROM {raw} WHERE n = {number}",
    "SELECT t, n::VARCHAR FROM events WHERE {where} AND page ILIKE 'P_' ORDER BY t DESC LIMIT 7 OFFSET {number}",
    ("SELECT uid, x, city FROM (SELECT uid, MAX(n) AS x FROM events WHERE {where} GROUP BY uid) e "
    "FULL JOIN (SELECT id AS uid, city FROM users) u USING (uid)"),
    "SELECT id, COUNT(n) FROM users LEFT JOIN events ON id = friend WHERE city <> 'c1' AND {where} GROUP BY id",
    ("SELECT EXTRACT({unit} FROM seen::TIMESTAMP - INTERVAL '{number} months'), EXTRACT(EPOCH FROM DATE_TRUNC('{unit}', seen::TIMESTAMP)) "
    "FROM {raw} WHERE seen::TIMESTAMP >= DATE '2024-02-01' AND {where}"),
    "SELECT PERCENTILE_CONT(0.25) WITHIN GROUP (ORDER BY n), PERCENTILE_DISC(0.75) WITHIN GROUP (ORDER BY n) FROM events WHERE {where}",
]


def question(chance: Random, number: int, topic: str) -> tuple[str, str]:
    """A history query."""
    template = QUESTIONS[number % len(QUESTIONS)]
    where = condition(chance)
    values = {"number": chance.randrange(20), "unit": chance.choice(["year", "quarter", "month", "week", "day", "hour"])}
    return template.format(raw=topic, where=where, **values), template.format(raw="events", where=where, **values)
