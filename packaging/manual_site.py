#!/usr/bin/env python3
"""Builds docs/ into a searchable site with mdBook, and checks the site's links.

    manual_site.py [DIR]      mdBook replaces the contents of DIR/html (default: target/site)

The table of contents follows docs/README.md. Links that leave docs/ point below HEADWATER_SOURCE_URL, or become text without it.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parents[1]
DOCS = ROOT / "docs"
# The first two alternatives skip code.
LINK = re.compile(r"(?ms)^```.*?^```$|`[^`\n]*`|\[(?P<text>[^\[\]]*)\]\((?P<path>[^):#\s]+)(?P<anchor>#[^)\s]*)?\)")
CONFIGURATION = """
[book]
title = "Headwater"
[build]
create-missing = false
[output.html]
smart-punctuation = false
no-section-label = true
fold.enable = true
print.enable = false
playground.runnable = false
"""


def contents(index: Path, seen: set[Path], indent: str = "") -> Iterator[str]:
    """The lines of SUMMARY.md for the sections and links of an index page."""
    for section in index.read_text().split("\n## ")[0 if indent else 1:]:
        if not indent:
            yield f"\n# {section.splitlines()[0]}\n"
        for link in LINK.finditer(section):
            page = (index.parent / (link["path"] or "")).resolve()
            if page.suffix == ".md" and page.is_relative_to(index.parent) and page not in seen:
                seen.add(page)
                yield f"{indent}- [{page.read_text().splitlines()[0].removeprefix('# ')}]({page.relative_to(DOCS)})"
                if page.name == "README.md":
                    yield from contents(page, seen, indent + "  ")


def with_site_links(page: Path) -> str:
    def replace(link: re.Match[str]) -> str:
        if not link["path"]:
            return link[0]
        target = (page.parent / link["path"]).resolve()
        if target.is_relative_to(DOCS):
            # mdBook renames these pages, but not the links to them.
            return link[0].replace("README.md", "index.md")
        path = target.relative_to(ROOT)
        source = os.environ.get("HEADWATER_SOURCE_URL")
        return f"[{link['text']}]({source}/{path}{link['anchor'] or ''})" if source else f"{link['text']} (`{path}` in the source)"

    return LINK.sub(replace, page.read_text())


def broken_links(site: Path) -> Iterator[str]:
    pages = {page: page.read_text() for page in site.rglob("*.html")}
    for page, html in pages.items():
        for link in re.findall(r'<(?:a|img) [^>]*?(?:href|src)="([^":]+)"', html):
            url = urlsplit(unquote(link))
            target = (page.parent / url.path).resolve() if url.path else page
            if not target.exists() or url.fragment and f'id="{url.fragment}"' not in pages.get(target, ""):
                yield f"{page.relative_to(site)}: {link}"


def main(site: Path) -> None:
    if not shutil.which("mdbook"):
        sys.exit("mdbook is not installed: cargo install --locked mdbook")
    with tempfile.TemporaryDirectory(prefix="headwater-site.") as work:
        source = Path(shutil.copytree(DOCS, Path(work, "src")))
        for page in DOCS.rglob("*.md"):
            (source / page.relative_to(DOCS)).write_text(with_site_links(page))
        index = DOCS / "README.md"
        (source / "SUMMARY.md").write_text("\n".join(["[Overview](README.md)", *contents(index, {index}), ""]))
        Path(work, "book.toml").write_text(CONFIGURATION)
        subprocess.run(["mdbook", "build", "--dest-dir", site, work], check=True)
    if broken := list(broken_links(site)):
        sys.exit("\n".join(["broken links:", *broken]))
    print(site / "index.html")


if __name__ == "__main__":
    main(Path(sys.argv[1] if sys.argv[1:] else ROOT / "target/site").resolve() / "html")
