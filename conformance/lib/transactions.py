"""What transactions have to do, whatever the client in Python: the client's checks.py brings an adapter.

The adapter is a class `writer(id, timeout_ms)`, which is initialized when it is made, with

    begin()   commit()   abort()   close()
    send(topic, partition, key, values)     waits until all are written
    add_offset(member, topic, offset)       of partition 0, for the group of a member (see groups.py)
    is_fenced(error)                        whether the error says that this producer's time is over

and a function `read(topic, partitions, count, isolation)`: (partition, offset, key, value) of each record, and there is no further one.
"""
import groups
from checks import check, equal, fresh, true

TIMEOUT_MS = 60_000
# What each writer of conformance/clients/transactions does: so many transactions of so many records; every second one aborts.
TRANSACTIONS, RECORDS, PARTITIONS = 10, 10, 3


def numbers(start, end):
    return [b"%d" % i for i in range(start, end)]


def values(found):
    return [value for _, _, _, value in found]


def is_over(writer, *actions):
    """One of the actions has to fail, because a newer producer or the coordinator has ended this one's transaction. Closes the writer."""
    def why(action):
        try:
            action()
        except Exception as error:                             # each client has its own
            true(writer.is_fenced(error), f"another error: {type(error).__name__} {error}")
            return error
    true(any(why(action) for action in actions), "no error")
    why(writer.close)                                          # some say it once more


def register(writer, member, read, create, send):
    """Registers the checks; `create` and `send` are the client's own, `member` is its adapter for groups.py."""
    @check
    def transaction_commits_and_aborts():
        topic = create("ends")
        one = writer(topic, TIMEOUT_MS)
        for i in range(6):
            one.begin()
            one.send(topic, 0, b"k", numbers(i * 10, i * 10 + 10))
            one.abort() if i % 2 else one.commit()
        one.close()
        committed = [value for i in (0, 2, 4) for value in numbers(i * 10, i * 10 + 10)]
        equal(values(read(topic, 1, 30, "read_committed")), committed, "committed")
        equal(values(read(topic, 1, 60, "read_uncommitted")), numbers(0, 60), "all")

    @check
    def transaction_holds_readers_back():
        topic = create("holds")
        one = writer(topic, TIMEOUT_MS)
        one.begin()
        one.send(topic, 0, b"k", numbers(0, 3))
        send(topic, [(b"k", b"behind it")])
        equal(read(topic, 1, 0, "read_committed"), [], "committed")
        equal(len(read(topic, 1, 4, "read_uncommitted")), 4, "all")
        one.commit()
        one.close()
        equal(values(read(topic, 1, 4, "read_committed")), numbers(0, 3) + [b"behind it"], "committed")

    @check
    def transaction_of_an_older_producer():
        topic = create("older")
        older = writer(topic, TIMEOUT_MS)
        older.begin()
        older.send(topic, 0, b"k", numbers(0, 5))
        newer = writer(topic, TIMEOUT_MS)
        newer.begin()
        newer.send(topic, 0, b"k", numbers(5, 8))
        newer.commit()
        newer.close()
        # At the end, because kafka-python takes the id back when its record is refused; see its FINDINGS.md.
        is_over(older, lambda: older.send(topic, 0, b"k", [b"late"]), older.commit)
        equal(values(read(topic, 1, 3, "read_committed")), numbers(5, 8), "committed")

    @check
    def transaction_times_out():
        topic = create("late")
        one = writer(topic, 1000)
        one.begin()
        one.send(topic, 0, b"k", numbers(0, 5))
        send(topic, [(b"k", b"behind it")])
        equal(values(read(topic, 1, 1, "read_committed")), [b"behind it"], "committed")
        is_over(one, one.commit)

    @check
    def transaction_with_offsets():
        """Consume, transform, produce: what an aborted transaction has taken is taken again by the next member."""
        source, target, group = create("source"), create("target"), fresh("transform")
        send(source, groups.numbers(60, 1))
        one, begun = writer(group, TIMEOUT_MS), 0
        for end, commits in ((20, True), (40, False), (60, True)):
            reader = member(group, source)
            found = groups.read(60 - begun, reader)
            equal([offset for _, offset, _ in found], list(range(begun, 60)), "offsets")
            one.begin()
            one.send(target, 0, b"k", [b"%d" % (2 * int(value)) for _, _, value in found[:end - begun]])
            one.add_offset(reader, source, end)
            if commits:
                one.commit()
                begun = end
            else:
                one.abort()
            reader.close()
        one.close()
        equal(values(read(target, 1, 60, "read_committed")), [b"%d" % (2 * i) for i in range(60)], "transformed")
        equal(len(read(target, 1, 80, "read_uncommitted")), 80, "all")


def write_series(writer, topic, name):
    """The part of one client in what conformance/clients/transactions/run reads."""
    one = writer(f"{topic}-{name}", TIMEOUT_MS)
    for i in range(TRANSACTIONS):
        one.begin()
        for partition in range(PARTITIONS):
            one.send(topic, partition, name.encode(), [b"%d %d" % (i, j) for j in range(partition, RECORDS, PARTITIONS)])
        one.abort() if i % 2 else one.commit()
    one.close()


def print_all(read, topic, count, isolation):
    """Every record, a line each, for conformance/clients/transactions/run."""
    for partition, offset, key, value in read(topic, PARTITIONS, count, isolation):
        print(partition, offset, key.decode(), value.decode())
