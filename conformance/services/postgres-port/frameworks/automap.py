"""Prints the classes that SQLAlchemy's automap finds, and what queries of them return: automap.py URL"""
import sys

from sqlalchemy import MetaData, Text, cast, create_engine, func, select
from sqlalchemy.dialects.postgresql import JSONB, JSONPATH, array
from sqlalchemy.ext.automap import automap_base
from sqlalchemy.orm import Session

engine = create_engine(sys.argv[1].replace("postgresql:", "postgresql+psycopg:"))
public, sales = automap_base(), automap_base(metadata=MetaData(schema="sales"))
for base in (public, sales):
    base.prepare(autoload_with=engine)
    for name, table in sorted(base.metadata.tables.items()):
        print(name, [(it.name, repr(it.type), it.nullable, it.primary_key) for it in table.columns])

User, Order = public.classes.User, public.classes.orders
QUERIES = [
    select(sales.classes.orders.__table__).order_by("id"),
    select(Order.__table__).where(Order.state.in_(["paid", "new"])).order_by(Order.state.desc()),
    select(Order.id).where(Order.state == cast("paid", Order.state.type), Order.digest == b"\x00\xff"),
    select(User.email, func.sum(Order.total)).join(Order, Order.user_id == User.id).where(User.role == "ADMIN").group_by(User.email),
    select(User.prefs["ui"]["theme"], User.prefs[("tags", 0)].astext).where(User.prefs["n"].as_integer() > 9),
    select(User.id).where(User.prefs.path_exists(cast('$.tags[*] ? (@ == "b")', JSONPATH))),
    select(func.jsonb_set(User.prefs, array(["ui", "size"], type_=Text), cast(12, JSONB))).order_by(User.id),
    select(func.date_trunc("day", Order.placed_at)).order_by(Order.id),
]
with Session(engine) as session:
    print(session.get_one(User, 2).isBanned)
    for query in QUERIES:
        print(session.execute(query).all())
