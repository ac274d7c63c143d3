"""What the modules `s3` and `lambda` share."""
import hashlib
from pathlib import Path

from harness.minio import KEY_ID, SECRET
from harness.paths import CACHE

# `lib/install aws_python` creates this environment, with pyarrow, fastavro and Lambda's runtime client.
REQUIREMENTS = Path(__file__).parent.parent / "aws-requirements.txt"
PYTHON = str(CACHE / f"aws-python-{hashlib.sha256(REQUIREMENTS.read_bytes()).hexdigest()[:12]}" / "bin/python")
CREDENTIALS = {"aws.access.key.id": KEY_ID, "aws.secret.access.key": SECRET}
