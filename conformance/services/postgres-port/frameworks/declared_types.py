"""Drivers that look up the type of a result's column, as they do for an enum, and read its binary format."""
import asyncio
import sys

import asyncpg
import psycopg
from adbc_driver_postgresql import dbapi as adbc

URL = sys.argv[1]
QUERY = 'SELECT * FROM (SELECT email, role, email::varchar(3) AS short, lower(email) FROM "User") u ORDER BY 1'


async def with_asyncpg() -> None:
    connection = await asyncpg.connect(URL)
    statement = await connection.prepare(QUERY)
    print([column.type.name for column in statement.get_attributes()], await statement.fetch())
    print(await connection.fetch('SELECT role FROM "User" WHERE role = $1', "ADMIN"))
    await connection.close()


with psycopg.connect(URL) as connection:
    for binary in (False, True):
        cursor = connection.cursor(binary=binary).execute(QUERY)
        print([(column.display_size, column.internal_size) for column in cursor.description or []], cursor.fetchall())

asyncio.run(with_asyncpg())

with adbc.connect(URL) as arrow, arrow.cursor() as reader:
    reader.execute(QUERY)
    print(reader.fetch_arrow_table().to_pylist())
