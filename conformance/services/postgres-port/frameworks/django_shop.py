"""Prints the models that Django's inspectdb writes, and what queries of them return: django_shop.py URL"""
import datetime
import io
import sys
from typing import Any
from urllib.parse import urlsplit

import django
from django.conf import settings
from django.core.management import call_command
from django.db import transaction
from django.db.models import Count, Exists, F, OuterRef, Q, Sum, Window
from django.db.models.functions import Rank, TruncDate, TruncMonth

address = urlsplit(sys.argv[1])
database = {"ENGINE": "django.db.backends.postgresql", "HOST": address.hostname, "PORT": address.port, "USER": "postgres", "NAME": "postgres"}
settings.configure(DATABASES={"default": database}, USE_TZ=True, TIME_ZONE="America/Los_Angeles", INSTALLED_APPS=["django.contrib.postgres"])
django.setup()

source = io.StringIO()
call_command("inspectdb", stdout=source)
print(source.getvalue())
models: dict[str, Any] = {"__name__": "shop"}
exec(source.getvalue().replace("class Meta:", "class Meta:\n        app_label = 'shop'"), models)  # noqa: S102
users, orders = (models[name].objects.order_by("id") for name in ("User", "Orders"))

QUERIES = [
    users.values(),
    users.filter(prefs__n__gt=9).values("id"),
    users.filter(prefs__n__in=[9, 11]).values("id"),
    users.filter(prefs__ui__theme="dark", prefs__has_key="tags", prefs__contains={"n": 10}).values("prefs__tags__0"),
    users.filter(prefs__ui__theme__istartswith="DA").values("id"),
    users.order_by("-prefs__n").values_list("id", "prefs__n"),
    users.filter(Q(email__icontains="_1") | Q(email__iexact="bob@EXAMPLE.com") | Q(email__regex="^z")).values("id"),
    users.filter(createdat__date=datetime.date(2024, 6, 30), createdat__hour=19).values("id"),
    users.filter(Exists(orders.filter(user_id=OuterRef("id"), state="paid"))).values("role"),
    orders.filter(digest=b"\x00\xff").values("id"),
    orders.filter(state__gt="new").order_by("-state").values_list("state", "total"),
    orders.annotate(day=TruncDate("placed_at")).values("day").annotate(Sum("total"), paid=Count("id", filter=Q(state="paid"))).order_by("day"),
    orders.annotate(month=TruncMonth("placed_at"), rank=Window(Rank(), order_by=F("total").desc())).values("month", "rank"),
]
with transaction.atomic():
    for query in QUERIES:
        print(list(query))
    print([order.id for order in orders.iterator(chunk_size=2)], orders.count(), orders.filter(note__contains="%").exists())
