"""The commands and routes whose input is the cluster's topics, groups and schemas."""
from inputs import FIELDS, REPEATS, avro_schema
from measuring import Row, Shell, Site
from record_rows import KCAT
from service_rows import CURL

TOPIC = r"\btopic\d+\b"
GROUP = r"\bof-topic\d+\b"
LIST_COLUMNS = f"-At -c \"SELECT table_name FROM information_schema.columns WHERE table_name LIKE 'topic%' AND column_name IN {tuple(FIELDS)}\""

KCAT_LISTS = ("`kcat -L`", Shell(f"{KCAT} -L", TOPIC, "$TOPICS"))
CONSOLE_GROUPS = Shell(f"{CURL} $URL/api/groups", GROUP, "$TOPICS")
SUBJECTS = Shell(f"{CURL} $URL/registry/subjects", r"subject\d+", "$SCHEMAS")
# Unlike `apply`, it reads no settings.
READ_CLUSTER = f"{KCAT} -L; {CURL} $URL/registry/schemas?latestOnly=true"
READS_GROUPS = ("`kcat -L` and the console's groups", Shell(f"{KCAT} -L; {CURL} $URL/api/groups", GROUP, "$TOPICS"))


def register(site: Site) -> None:
    subject = site.expand("/registry/subjects/$NEW")
    with site.timed():
        for number in range(REPEATS):
            site.node.request("POST", f"{subject}-{number}/versions", {"schema": avro_schema(FIELDS | {site.expand(f"${{NEW}}_{number}"): "long"})})
    for number in range(REPEATS):
        site.node.request("DELETE", f"{subject}-{number}")


ROWS = [
    Row("`topics`", Shell("headwater topics", TOPIC, "$TOPICS"), KCAT_LISTS),
    Row("`topics create`", Shell("headwater topics create $NEW:1", "Created"), None, True),
    Row("`topics describe`", Shell("headwater topics describe topic0", "LEADER"), ("`kcat -L -t`", Shell(f"{KCAT} -L -t topic0", TOPIC)), True),
    Row("`kafka-topics --describe`", Shell("headwater kafka-topics --bootstrap-server $BOOTSTRAP_SERVERS --describe", rf"^Topic: {TOPIC}", "$TOPICS"), KCAT_LISTS),
    Row("`status`", Shell("headwater status", "healthy"), READS_GROUPS),
    # Its exit code is 1 if it has advice for a single node.
    Row("`doctor`", Shell("headwater doctor --interval-s 0 --format json || [ $? = 1 ]", "findings"), READS_GROUPS),
    Row("`groups`", Shell("headwater groups", GROUP, "$TOPICS"), ("the console", CONSOLE_GROUPS)),
    Row("`groups describe`", Shell("headwater groups describe of-topic0", TOPIC, "1"), None, True),
    Row("`groups reset`", Shell("headwater groups reset of-topic0 --to earliest --execute", TOPIC), None, True),
    Row("`kafka-consumer-groups --describe`", Shell("headwater kafka-consumer-groups --bootstrap-server $BOOTSTRAP_SERVERS --describe --all-groups",
                                                    f"^{GROUP}", "$TOPICS"), ("the console", CONSOLE_GROUPS)),
    Row("`apply --check`", Shell("headwater apply definition --check", "matches"),
        ("`kcat -L`, curl and cat", Shell(f"{READ_CLUSTER}; find definition -type f -exec cat {{}} +", "field0", "2"))),
    Row("`apply --export`", Shell("headwater apply --export $NEW; cat $NEW/topics.yaml", rf"^  name: \"?{TOPIC}", "$TOPICS"),
        ("`kcat -L`, curl and cp", Shell(f"{READ_CLUSTER}; cp -r definition $NEW", "field0", "1"))),
    Row("`schemas`", Shell("headwater schemas", r"subject\d+", "$SCHEMAS"), ("the subjects' names", SUBJECTS)),
    Row(f"Registry: {REPEATS} registrations", register, None, True),
    Row(f"Registry: {REPEATS} lookups", Shell(f'{CURL} "$URL/registry/subjects/subject0/versions/latest#[1-$REPEATS]"', "field0", "$REPEATS"), None, True),
    Row("SQL: `information_schema.columns`", Shell(f"psql $SQL {LIST_COLUMNS}", TOPIC, "$COLUMNS"),
        ("PostgreSQL", Shell(f"psql $DATABASE {LIST_COLUMNS}", TOPIC, "$COLUMNS"))),
    Row("REST: list of topics", Shell(f"{CURL} $URL/rest/topics", TOPIC, "$TOPICS"), KCAT_LISTS),
    Row("Console: list of topics", Shell(f"{CURL} $URL/api/topics", TOPIC), KCAT_LISTS),
    Row("Console: list of groups", CONSOLE_GROUPS, KCAT_LISTS),
    Row("Console: overview", Shell(f"{CURL} $URL/api/overview", "topics"), KCAT_LISTS),
]
