"""`python -m headwater` runs the binary."""

import os
import sys

from . import binary

os.execv(binary(), ["headwater", *sys.argv[1:]])
