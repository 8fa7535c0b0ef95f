# SPDX-License-Identifier: GPL-3.0-or-later
"""Fails if a page links to a missing file or heading, the source names a missing page, or an index omits one."""
import functools
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INDEXES = [ROOT / "docs/guide/README.md", ROOT / "docs/reference/README.md"]


def prose(page: Path) -> str:
    """The page without its fenced code blocks."""
    return re.sub(r"(?ms)^```.*?^```", "", page.read_text(encoding="utf-8"))


@functools.cache
def anchors(page: Path) -> set[str]:
    headings = re.findall(r"(?m)^#+ (.*)", prose(page))
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def broken_links(page: Path) -> Iterator[str]:
    for link in re.findall(r"\]\(([^):\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page))):
        name, _, anchor = link.partition("#")
        target = (page.parent / name).resolve() if name else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield link


def missing_pages() -> Iterator[str]:
    """The tests of the release check invent their pages."""
    command = ["git", "grep", "--untracked", "-InoE", r"\bdocs/[A-Za-z0-9/_-]+\.md", "--", ":!tests/tools"]
    for mention in subprocess.check_output(command, cwd=ROOT, text=True).splitlines():
        if not (ROOT / mention.rpartition(":")[2]).exists():
            yield f"{mention} does not exist"


def main() -> int:
    names = subprocess.check_output(["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.md"],
                                    cwd=ROOT, text=True).splitlines()
    problems = [f"{name}: broken link to {link}"
                for name in names if (ROOT / name).exists() for link in broken_links(ROOT / name)]
    problems += [f"{index.relative_to(ROOT)}: no link to {page.name}" for index in INDEXES
                 for page in index.parent.glob("*.md") if page != index and f"]({page.name})" not in prose(index)]
    problems += missing_pages()
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
