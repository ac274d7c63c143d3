"""The pages of the manual, from the checkout or from the commit of a release."""

import subprocess
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path

# The pages that view_examples.py runs. The first has the sample data of all.
VIEW_PAGES = [f"docs/reference/sql/view-{name}.md" for name in ("queries", "aggregates", "functions")]


@dataclass(frozen=True)
class Difference:
    """An entry of differences.toml."""

    page: str
    shown: str
    printed: str
    reason: str


class Manual:
    """The manual at the commit `release`, or that of the checkout if `release` is empty."""

    def __init__(self, root: Path, release: str) -> None:
        self.root = root
        self.commit = self.git("rev-parse", "--verify", f"{release}^{{commit}}").strip() if release else ""

        listed = tomllib.loads(Path(__file__).with_name("differences.toml").read_text())
        self.differences = [Difference(**entry) for commit, entries in listed.items() if self.commit.startswith(commit) for entry in entries]
        self.used: set[Difference] = set()

        if unknown := {difference.page for difference in self.differences} - set(self.pages()):
            sys.exit(f"differences.toml names pages that {release} does not have: {', '.join(sorted(unknown))}")

    def git(self, *arguments: str) -> str:
        result = subprocess.run(["git", *arguments], cwd=self.root, capture_output=True, text=True)
        if result.returncode:
            sys.exit(f"SETUP FAILED: git {' '.join(arguments)}: {result.stderr.strip()}. A shallow clone needs `git fetch --unshallow`.")
        return result.stdout

    def pages(self) -> list[str]:
        if self.commit:
            files = self.git("ls-tree", "-r", "--name-only", self.commit, "docs").splitlines()
        else:
            files = [str(path.relative_to(self.root)) for path in (self.root / "docs").rglob("*")]
        return ["README.md", *sorted(file for file in files if file.endswith(".md"))]

    def read(self, page: str) -> str:
        return self.git("show", f"{self.commit}:{page}") if self.commit else (self.root / page).read_text()

    def expected_output(self, page: str, output: str | None) -> str | None:
        """Applies the allowed differences to the output that a page shows for a command."""
        for difference in self.differences:
            if output is not None and difference.page == page and difference.shown in f"{output}\n":
                output = f"{output}\n".replace(difference.shown, difference.printed).removesuffix("\n")
                self.used.add(difference)
        return output

    def unused_differences(self, page: str) -> list[Difference]:
        return [difference for difference in self.differences if difference.page == page and difference not in self.used]
