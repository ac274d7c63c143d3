"""Prints the cases of x509-limbo's limbo.json as lines that Verdicts.java and the Rust test can read without a JSON parser.

The tab-separated columns are the id, the expected result, the peer's role, the validation time in Unix seconds, the server's name, the trusted
certificates and the peer's chain. Certificates are in Base64 and separated by spaces.
"""

import json
import re
import sys
import time
from datetime import datetime
from pathlib import Path


def column_of(certificates: list[str]) -> str:
    return " ".join(re.sub(r"-----[A-Z ]+-----|\s", "", pem) for pem in certificates)


def main() -> None:
    published = json.loads(Path(sys.argv[1]).read_bytes())["testcases"]
    cases = [case for case in published if not case["id"].startswith("bettertls::")]
    print(f"{len(cases)} cases; {len(published) - len(cases)} cases of BetterTLS are omitted", file=sys.stderr)

    for case in cases:
        seconds = datetime.fromisoformat(case["validation_time"]).timestamp() if case["validation_time"] else time.time()
        # Only a server's name is verified. A client's name becomes its principal.
        name = case["expected_peer_name"]["value"] if case["validation_kind"] == "SERVER" and case["expected_peer_name"] else ""
        chain = [case["peer_certificate"], *case["untrusted_intermediates"]]
        print(case["id"], case["expected_result"], case["validation_kind"], int(seconds), name, column_of(case["trusted_certs"]), column_of(chain), sep="\t")


if __name__ == "__main__":
    main()
