# Sourced after lib/env.sh: installs DuckDB and adds it to PYTHONPATH.
requirements=$conformance/services/sql/requirements.txt
packages=$HEADWATER_CACHE/duckdb-$(source_hash "$requirements")
if [ ! -e "$packages/.complete" ]; then
  "$python" -m pip install --quiet --upgrade --target "$packages" -r "$requirements" >&2 && touch "$packages/.complete" ||
    setup_failed "cannot install duckdb"
fi
export PYTHONPATH=$packages${PYTHONPATH:+:$PYTHONPATH}
