"""The connectors' settings. They are read from the guides, so that the replay tests what users are told."""
from harness.connect import JSON_CONVERTER
from harness.guides import example, properties


def source_settings(port: int) -> dict[str, str]:
    settings = example("postgresql.md", "io.debezium.connector.postgresql.PostgresConnector")
    # The application's tables do not exist yet, so their schema is listed.
    del settings["table.include.list"]
    return settings | {
        "schema.include.list": "public",
        "database.hostname": "127.0.0.1", "database.port": str(port), "database.dbname": "postgres", "database.user": "postgres",
        "database.sslmode": "disable",
        "value.converter": JSON_CONVERTER,
        # This only shortens the wait for the next check of the catalog.
        "status.update.interval.ms": "500"}


def sink_settings(port: int) -> dict[str, str]:
    return example("jdbc-sink.md", "io.debezium.connector.jdbc.JdbcSinkConnector") | {
        "connection.url": f"jdbc:postgresql://127.0.0.1:{port}/postgres", "connection.username": "postgres",
        # This only shortens the wait for new topics.
        "consumer.override.metadata.max.age.ms": "500"}


def avro_settings() -> dict[str, str]:
    """What both the source and the sink get in place of JSON."""
    return properties("converters.md", "allow.incompatible.schemas")
