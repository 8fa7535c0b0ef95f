#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""usage: unity_groups.py BATCH_SIZE SOURCE...

Prints the number of each source's unity batch, as a CMake list. Sources that declare the same name in an unnamed
namespace never share a batch, so file-local names stay local and do not become overloads of each other.
"""
import re
import sys

UNNAMED_NAMESPACE = re.compile(r"^namespace \{\n(.*?)^\} // namespace$", re.DOTALL | re.MULTILINE)
# The sources are formatted, so a declaration at namespace scope starts in the first column.
DECLARATION = re.compile(r"^(?!template|using namespace|using [\w:]+;|static_assert|namespace)[A-Za-z_\[].*", re.M)
TYPE_NAME = re.compile(r"(?:struct|class|enum class|enum|using) (\w+)")
VALUE_NAME = re.compile(r"(?<![\w:])(\w+) ?[(={\[;]")
TEMPLATE_ARGUMENTS = re.compile(r"<[^<>]*>")


def local_names(text: str) -> set[str]:
    """The names that a source declares in its unnamed namespaces."""
    names = set()
    for block in UNNAMED_NAMESPACE.findall(text):
        for line in DECLARATION.findall(block):
            while TEMPLATE_ARGUMENTS.search(line):
                line = TEMPLATE_ARGUMENTS.sub("", line)
            if found := TYPE_NAME.match(line) or VALUE_NAME.search(line):
                names.add(found[1])
    return names


def assign_batches(sources: list[set[str]], batch_size: int) -> list[int]:
    """Puts each source, given by its local names, into the first batch that has space and none of those names."""
    batches: list[list[set[str]]] = []
    numbers = []
    for names in sources:
        fitting = (number for number, batch in enumerate(batches)
                   if len(batch) < batch_size and all(names.isdisjoint(other) for other in batch))
        number = next(fitting, len(batches))
        if number == len(batches):
            batches.append([])
        batches[number].append(names)
        numbers.append(number)
    return numbers


def main() -> None:
    sources = []
    for path in sys.argv[2:]:
        with open(path, encoding="utf-8") as file:
            sources.append(local_names(file.read()))
    print(";".join(map(str, assign_batches(sources, int(sys.argv[1])))), end="")


if __name__ == "__main__":
    main()
