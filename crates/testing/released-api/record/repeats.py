"""Reduces the fixture of a release to the checks that no earlier fixture has."""

import re
from pathlib import Path


def lines_of(file: Path) -> list[str]:
    return file.read_text(encoding="utf-8").splitlines()


def items_of(file: Path) -> list[list[str]]:
    """The items of a crate's file. Each has a comment with its path, and then a line for each check."""
    return [block.splitlines() for block in file.read_text(encoding="utf-8").split("\n\n") if block.startswith("// ")]


def remove_repeats(directory: Path) -> None:
    earlier = [file for file in directory.parent.glob("v*/*.rs") if file.parent != directory]
    known = {(path, check) for file in earlier for path, *checks in items_of(file) for check in checks}

    root = directory / "mod.rs"
    used_names: set[str] = set()
    for file in sorted(set(directory.glob("*.rs")) - {root}):
        kept: list[str] = []
        for path, *checks in items_of(file):
            if new := [check for check in checks if (path, check) not in known]:
                kept += ["", path, *new]

        used_names.update(re.findall(r"\w+", " ".join(kept)))
        if kept:
            file.write_text("\n".join([*lines_of(file)[:3], *kept, ""]), encoding="utf-8")
        else:
            file.unlink()

    # An import is a check too: it shows that the path exists.
    known_imports = {line for file in earlier for line in lines_of(file) if line.startswith("use ")}

    def is_needed(line: str) -> bool:
        if module := re.fullmatch(r"mod (\w+);", line):
            return (directory / f"{module[1]}.rs").exists()
        return line not in known_imports or re.findall(r"\w+", line)[-1] in used_names - {"_"}

    root.write_text("".join(line + "\n" for line in lines_of(root) if is_needed(line)), encoding="utf-8")
