"""Applies an application's migrations one at a time: `migrate.py APPLICATION PORT`, with the application's Python.

Each line of the standard input applies the next migration, and is answered with its name. The output ends after the last one.
If a migration refuses a table's rows, the answer is `refused TABLE NAME`, and the next line repeats the migration.
The applications are imported by name, because they are not installed where this file's types are checked.
"""
import os
import re
import sys
from collections.abc import Callable, Generator, Iterator
from importlib import import_module
from typing import TypeVar

T = TypeVar("T")

REFUSED = "refused "
DJANGO = [f"django.contrib.{name}" for name in ("admin", "auth", "contenttypes", "sessions", "messages", "staticfiles")]
WAGTAIL = ["wagtail", "taggit", *(f"wagtail.{name}" for name in ("admin", "documents", "embeds", "images", "search", "snippets", "users")),
           *(f"wagtail.contrib.{name}" for name in ("forms", "redirects", "search_promotions", "simple_translation"))]


def apply(name: str, migration: Callable[[], T]) -> Generator[str, None, T]:
    """Runs a migration, and yields the answers. It is repeated if it assumes an empty table, or a rule that generated rows do not follow."""
    refused = set()
    while True:
        try:
            result = migration()
            break
        except Exception as error:  # each framework has its own IntegrityError
            table = re.search(r'(?:relation|on table) "(\w+)"', str(error))
            if type(error).__name__ != "IntegrityError" or not table or table[1] in refused:
                raise
            print(error)

        refused.add(table[1])
        yield f"{REFUSED}{table[1]} {name}"

    yield name
    return result


def django(port: str, settings: dict[str, object]) -> Iterator[str]:
    database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "postgres", "HOST": "127.0.0.1", "PORT": port}
    import_module("django.conf").settings.configure(DATABASES={"default": database}, SECRET_KEY="replay", STATIC_URL="/static/", **settings)
    import_module("django").setup()

    db = import_module("django.db")
    executor = import_module("django.db.migrations.executor").MigrationExecutor(db.connection)
    executor.recorder.ensure_schema()
    state = import_module("django.db.migrations.state").ProjectState(real_apps=executor.loader.unmigrated_apps)
    for migration, _ in executor.migration_plan(executor.loader.graph.leaf_nodes()):
        state = yield from apply(str(migration), lambda: executor.apply_migration(state.clone(), migration))


def oscar(port: str) -> Iterator[str]:
    defaults = {name: value for name, value in vars(import_module("oscar.defaults")).items() if name.isupper()}
    search = {"default": {"ENGINE": "haystack.backends.simple_backend.SimpleEngine"}}
    return django(port, {**defaults, "INSTALLED_APPS": import_module("oscar").INSTALLED_APPS, "SITE_ID": 1, "HAYSTACK_CONNECTIONS": search})


def prefect(port: str) -> Iterator[str]:
    os.environ["PREFECT_API_DATABASE_CONNECTION_URL"] = f"postgresql+asyncpg://postgres@127.0.0.1:{port}/postgres"
    os.environ["PREFECT_API_DATABASE_TIMEOUT"] = "120"
    commands = import_module("prefect.server.database.alembic_commands")
    directory = os.path.join(os.path.dirname(str(commands.__file__)), "_migrations")
    scripts = import_module("alembic.script").ScriptDirectory(directory, version_locations=[f"{directory}/versions/postgresql"])

    # Prefect's Alembic environment must run in a worker thread of an event loop.
    with import_module("anyio.from_thread").start_blocking_portal() as portal:
        for script in reversed(list(scripts.walk_revisions())):
            name = os.path.basename(script.path).removesuffix(".py")
            yield from apply(name, lambda: portal.call(import_module("anyio.to_thread").run_sync, commands.alembic_upgrade, script.revision))


def main() -> None:
    application, port = sys.argv[1:]
    # Migrations print their own messages.
    answers, sys.stdout = sys.stdout, sys.stderr
    migrations = {"wagtail": lambda: django(port, {"INSTALLED_APPS": [*DJANGO, *WAGTAIL]}), "django-oscar": lambda: oscar(port),
                  "prefect": lambda: prefect(port)}[application]()
    for _, answer in zip(sys.stdin, migrations):
        print(answer, file=answers, flush=True)


if __name__ == "__main__":
    main()
