"""Keeps a copy of a result with psycopg: follow.py URL,… cursor|copy QUERY. See ../subscriptions.py."""
import itertools
import sys
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Any

import psycopg

urls, method, query = sys.argv[1:]


def rows_after(connection: psycopg.Connection[Any], position: Decimal | None) -> Iterator[Sequence[Any]]:
    statement = f"SUBSCRIBE ({query.replace('$1', '%s')}) WITH (PROGRESS, SNAPSHOT {position is None}) AS OF %s"
    parameters = ["ann", None if position is None else position - 1]
    if method == "cursor":
        connection.execute(f"DECLARE c CURSOR FOR {statement}", parameters)
        while True:
            yield from connection.execute("FETCH 7 c", binary=True)

    # The driver puts the parameters of COPY into its text.
    if position is None:
        statement, parameters = statement.removesuffix(" AS OF %s"), parameters[:1]
    with connection.cursor().copy(f"COPY ({statement}) TO STDOUT", parameters) as copy:
        for row in copy.rows():
            yield Decimal(row[0]), row[1] == "t", int(row[2] or 0), *row[3:]


def main() -> None:
    result, position = Counter[str](), None
    for url in itertools.cycle(urls.split(",")):
        try:
            with psycopg.connect(url) as connection:
                rows, pending, marks = rows_after(connection, position), Counter[str](), 0
                while marks < 3:
                    timestamp, is_mark, diff, *row = next(rows)
                    if is_mark:
                        result.update(pending)
                        position, pending, marks = timestamp, Counter(), marks + 1
                        print("|".join(line if count == 1 else f"{line} x{count}" for line, count in result.items() if count), flush=True)
                    else:
                        pending[" ".join(map(str, row))] += diff
                # This cancels a COPY.
                del rows
        except psycopg.OperationalError as error:
            if error.sqlstate == "72000":
                raise
            time.sleep(0.2)


main()
