#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""usage: unity_groups.py BATCH_SIZE SOURCE...

Prints the number of each source's unity batch, as a CMake list. A source that declares a name in an unnamed namespace
never shares a batch with one that would see that name and declares or calls it too, so file-local names do not clash,
hide or overload.
"""
import os
import re
import sys
from typing import NamedTuple

UNNAMED_NAMESPACE = re.compile(r"^namespace \{\n(.*?)^\} // namespace$", re.DOTALL | re.MULTILINE)
RAW_STRING = re.compile(r'R"(\w*)\(\n.*?\)\1"', re.DOTALL)
# The sources are formatted, so a declaration at namespace scope starts in the first column.
DECLARATION = re.compile(r"^(?!template|using namespace|using [\w:]+;|static_assert|namespace)[A-Za-z_\[].*", re.M)
TYPE_NAME = re.compile(r"(?:struct|class|enum class|enum|using) (\w+)")
VALUE_NAME = re.compile(r"(?<![\w:])(\w+) ?[(={\[;]")
TEMPLATE_ARGUMENTS = re.compile(r"<[^<>]*>")
# An unqualified call, or a constant.
REFERENCE = re.compile(r"(?<![\w.>:])(\w+(?=\()|k[A-Z]\w*)")
NAMESPACE = re.compile(r"\nnamespace ([\w:]*) ?\{")
USED_NAMESPACE = re.compile(r"using namespace ([\w:]+);")


class Source(NamedTuple):
    declared: set[str]
    referenced: set[str]
    # The innermost namespace that contains all of its code, such as "qd::kube::".
    namespace: str
    used_namespaces: tuple[str, ...]

    def sees(self, other: "Source") -> bool:
        return self.namespace.startswith(other.namespace) or other.namespace.endswith(self.used_namespaces)

    def conflicts_with(self, other: "Source") -> bool:
        return (self.sees(other) or other.sees(self)) and bool(
            self.declared & other.declared or self.declared & other.referenced or other.declared & self.referenced)


def local_names(text: str) -> set[str]:
    """The names that a source declares in its unnamed namespaces."""
    names = set()
    for block in UNNAMED_NAMESPACE.findall(text):
        for line in DECLARATION.findall(RAW_STRING.sub("", block)):
            while TEMPLATE_ARGUMENTS.search(line):
                line = TEMPLATE_ARGUMENTS.sub("", line)
            if found := TYPE_NAME.match(line) or VALUE_NAME.search(line):
                names.add(found[1])
    return names


def parse(text: str) -> Source:
    first, *later = NAMESPACE.findall(text) or [""]
    outer = [first, *(name for name in later if name.startswith("qd"))]
    namespace = "".join(f"{part}::" for part in os.path.commonprefix([name.split("::") for name in outer]) if part)
    used = tuple(f"{name}::" for name in USED_NAMESPACE.findall(text))
    return Source(local_names(text), set(REFERENCE.findall(text)), namespace, used)


def assign_batches(sources: list[Source], batch_size: int) -> list[int]:
    """Puts each source into the first batch that has space and no conflict with it."""
    batches: list[list[Source]] = []
    numbers = []
    for source in sources:
        fitting = (number for number, batch in enumerate(batches)
                   if len(batch) < batch_size and not any(map(source.conflicts_with, batch)))
        number = next(fitting, len(batches))
        if number == len(batches):
            batches.append([])
        batches[number].append(source)
        numbers.append(number)
    return numbers


def main() -> None:
    sources = []
    for path in sys.argv[2:]:
        with open(path, encoding="utf-8") as file:
            sources.append(parse(file.read()))
    print(";".join(map(str, assign_batches(sources, int(sys.argv[1])))), end="")


if __name__ == "__main__":
    main()
