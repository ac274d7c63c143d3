# Sourced by every script here: where things are, and the few functions they share.
conformance=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
repository=$(cd "$conformance/.." && pwd)
export HEADWATER_CACHE=${HEADWATER_CACHE:-$HOME/.cache/headwater}
kafka_version=4.3.1
kafka_libs=$HEADWATER_CACHE/kafka-$kafka_version/libs
venv=$HEADWATER_CACHE/venv-$(cat "$conformance/lib/requirements.txt" | sha256sum | cut -c1-12)
python=$venv/bin/python
export PYTHONPATH=$conformance/lib
# The Node clients; the checks find them through this variable.
export HEADWATER_NODE=$HEADWATER_CACHE/node-$(cat "$conformance/lib/node/package-lock.json" | sha256sum | cut -c1-12)
# What is compiled here goes by its sources' hash, so that two checkouts can share one cache.
source_hash() { cat "$@" | sha256sum | cut -c1-12; }
java_classes=$HEADWATER_CACHE/java-$(source_hash "$conformance"/{clients/java,clients/tools,oracles/command-line}/*.java)
# Kafka Streams and Kafka Connect, and what is compiled against them.
application_libs=$HEADWATER_CACHE/applications-$kafka_version
application_classes=$HEADWATER_CACHE/applications-$(source_hash "$conformance"/scenarios/streams/*.java)
go_checks=$HEADWATER_CACHE/go-$(source_hash "$conformance"/clients/*/*.go "$conformance"/clients/*/go.sum "$conformance"/lib/frame/*.go)
serializers=$HEADWATER_CACHE/serializers-$(source_hash "$conformance"/services/registry/requirements.txt)
monitoring=$HEADWATER_CACHE/monitoring-$(source_hash "$conformance"/scenarios/packages/monitoring/*)
actionlint_version=1.7.12
actionlint=$HEADWATER_CACHE/actionlint-$actionlint_version/actionlint
headwater_binary=${HEADWATER_BINARY:-${CARGO_TARGET_DIR:-$repository/target}/release/headwater}

say() { printf '%s\n' "$*" >&2; }
die() { say "$*"; exit 1; }
# `./test` reads these two lines. It repeats a ring only after the first, and reports a ring as skipped after the second.
setup_failed() { die "SETUP FAILED: $*"; }
skip() { say "SKIPPED: $*"; exit 77; }
# Reports checks that cannot run on this machine, and lets the script continue.
skip_part() { say "SKIPPED: $*"; }

# Prints an unused TCP port, which no other suite gets until this script exits.
free_port() { python3 -I "$conformance/lib/harness/ports.py" $$; }

# broker_start headwater|apache DIR [PORT] [key=value…]: starts a broker on DIR and waits until it answers.
# Sets BOOTSTRAP (exported) and broker_pid. Both launchers write DIR/pid and DIR/broker.log.
broker_start() {
  local kind=$1 dir=$2 port=${3:-}
  [ -n "$port" ] || port=$(free_port) || die "no free port"
  shift; shift; [ $# -gt 0 ] && shift
  case $kind in
    headwater) "$conformance/headwater/start" "$port" "$dir" "$@" || return 1 ;;
    apache) "$conformance/reference/start" "$port" "$dir" "$@" || return 1 ;;
    *) die "unknown broker $kind (headwater or apache)" ;;
  esac
  broker_pid=$(cat "$dir/pid")
  export BOOTSTRAP=127.0.0.1:$port
}

# Kafka's defaults where ours differ on a single broker, for the suites that expect Kafka's behaviour.
kafka_defaults=(offsets.retention.minutes=10080
  errors.deadletterqueue.auto.create.topics.enable=false headwater.share.auto.offset.reset=latest headwater.share.isolation.level=read_uncommitted)

# broker_stop DIR: SIGTERM, then SIGKILL after 30 s. Says when the second was needed.
broker_stop() {
  local pid
  pid=$(cat "$1/pid" 2>/dev/null) || return 0
  kill "$pid" 2>/dev/null || return 0
  for _ in $(seq 600); do kill -0 "$pid" 2>/dev/null || { rm -f "$1/pid"; return 0; }; sleep 0.05; done
  say "broker $pid did not stop within 30 s: SIGKILL"
  kill -KILL "$pid" 2>/dev/null
  rm -f "$1/pid"
  return 1
}
