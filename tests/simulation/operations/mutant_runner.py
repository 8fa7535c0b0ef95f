# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds test programs with edited copies of a few sources, and leaves the tree and its build alone.

The copies are compiled with their libraries' flags, and linked before those, so that the linker ignores the originals.
That needs a build without optimisation.
"""
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

SOURCE = Path(__file__).resolve().parents[3]
SECONDS_PER_TEST = 600
SHORTHANDS = {"true": "(MUTANT || (ORIGINAL))", "false": "(!MUTANT && (ORIGINAL))", "skip": "if (!MUTANT) ORIGINAL"}


class Edit(NamedTuple):
    name: str
    path: str
    old: str  # occurs once; white space may differ; with [[ and ]], only the part between them is replaced
    new: str  # MUTANT is true if this one is selected, and ORIGINAL is the replaced text; or one of SHORTHANDS
    tests: tuple[str, ...] = ()  # programs of the build, with their arguments
    caller: str = ""  # for a header: a source that uses the inline function

    def is_switchable(self) -> bool:
        return self.new in SHORTHANDS or "MUTANT" in self.new


def read_edits(path: Path) -> list[Edit]:
    """Reads the lines "file PATH [CALLER]", "test COMMAND[; COMMAND]" and "NAME: OLD => NEW"."""
    edits: list[Edit] = []
    files: list[str] = []
    tests: tuple[str, ...] = ()
    for number, line in enumerate(path.read_text().splitlines(), 1):
        if line.startswith("file "):
            files = line.split()[1:3]
        elif line.startswith("test "):
            tests = tuple(each.strip() for each in line[5:].split(";"))
        elif (match := re.fullmatch(r"([\w-]+): (.+) =>(.*)", line)) and files and tests:
            edits.append(Edit(match[1], files[0], match[2], match[3].strip(), tests, *files[1:]))
        elif line.strip() and not line.startswith("#"):
            sys.exit(f'{path}:{number}: expected "file", "test", and then lines "NAME: OLD => NEW"')
    return edits


def locate(edit: Edit, text: str) -> tuple[int, int]:
    marked = re.fullmatch(r"(.*?)\[\[(.*)\]\](.*)", edit.old, re.DOTALL)
    parts = marked.groups() if marked else ("", edit.old, "")
    before, part, after = (r"\s*".join(map(re.escape, re.findall(r"\w+|\S", each))) for each in parts)
    found = list(re.finditer(before + (r"\s*" if before else "") + f"({part})" + r"\s*" + after, text))
    if len(found) != 1:
        sys.exit(f"{edit.path} has {len(found)} places for the mutant {edit.name}")
    return found[0].span(1)


def mutate(edits: list[Edit]) -> dict[str, str]:
    """The new text of each file."""
    texts = {edit.path: (SOURCE / edit.path).read_text() for edit in edits}
    limits = {path: len(text) for path, text in texts.items()}
    for (start, end), edit in sorted(((locate(edit, texts[edit.path]), edit) for edit in edits), reverse=True):
        if end > limits[edit.path]:
            sys.exit(f"The mutant {edit.name} overlaps another; narrow it with [[ and ]]")
        text = texts[edit.path]
        new = SHORTHANDS.get(edit.new, edit.new).replace("MUTANT", f'(qgetenv("QD_MUTANT") == "{edit.name}")')
        texts[edit.path] = text[:start] + new.replace("ORIGINAL", text[start:end]) + text[end:]
        limits[edit.path] = start
    return texts


def batches(edits: list[Edit]) -> list[list[Edit]]:
    """The edits of each build. The switchable ones share one."""
    shared = [edit for edit in edits if edit.is_switchable()]
    return ([shared] if shared else []) + [[edit] for edit in edits if not edit.is_switchable()]


class Runner:
    def __init__(self, build: Path) -> None:
        self.build = build.resolve()
        self.work = self.build / "mutants"
        self.commands = json.loads((self.build / "compile_commands.json").read_text())
        self.passing: set[str] = set()

    def original(self, name: str) -> Path:
        for path in (self.build / "bin" / name, self.build / "tests" / name):
            if path.exists():
                return path
        sys.exit(f"{name} has not been built in {self.build}")

    def library_of(self, path: str) -> tuple[str, list[str]]:
        """The directory of the library that compiles this source, and its compiler command."""
        for each in self.commands:
            file = Path(each["file"])
            if file == SOURCE / path or (file.parent.name == "Unity" and f'"{SOURCE / path}"' in file.read_text()):
                words = shlex.split(each["command"])
                return words[words.index("-o") + 1].partition("/CMakeFiles/")[0], words
        sys.exit(f"The build does not compile {path}")

    def compile(self, path: str) -> str:
        _, words = self.library_of(path)
        source = self.work / path if (self.work / path).exists() else SOURCE / path
        output = str(self.work / (path.replace("/", "_") + ".o"))
        launcher = ["ccache"] if shutil.which("ccache") else []
        flags = [f"-I{self.work}", *words[1:words.index("-o")], "-w"]
        if subprocess.run([*launcher, words[0], *flags, "-o", output, "-c", str(source)], cwd=self.build).returncode:
            sys.exit(f"The mutated {path} does not compile")
        return output

    def link(self, name: str, objects: dict[str, str]) -> None:
        """`objects` are by source. The program gets those whose library it uses."""
        target = str(self.original(name).resolve().relative_to(self.build))
        program = self.work / Path(target).name  # it may hold several tests
        if not program.exists():
            line = subprocess.check_output(["ninja", "-t", "commands", "-s", target], cwd=self.build, text=True)
            words = next(shlex.split(each) for each in line.split("&&") if f" -o {target}" in each)
            words[words.index("-o") + 1] = str(program)
            used = [each for path, each in objects.items() if f"{self.library_of(path)[0]}/lib" in line]
            subprocess.run([words[0], "-Wl,--allow-multiple-definition", *used, *words[1:]], cwd=self.build, check=True)
        if program.name != name:
            (self.work / name).symlink_to(program)

    def prepare(self, edits: list[Edit]) -> None:
        shutil.rmtree(self.work, ignore_errors=True)
        for path, text in mutate(edits).items():
            (self.work / path).parent.mkdir(parents=True, exist_ok=True)
            (self.work / path).write_text(text)
        sources = {edit.caller or str(Path(edit.path).with_suffix(".cpp")) for edit in edits}
        objects = {path: self.compile(path) for path in sorted(sources)}
        for name in {test.split()[0] for edit in edits for test in edit.tests}:
            self.link(name, objects)

    @staticmethod
    def failure(program: Path, test: str, mutant: str) -> str:
        """The first complaint; empty if the test passes."""
        # A mutant may end at an assertion, and ASan's report of that would fail the calling test.
        asan = os.environ.get("ASAN_OPTIONS", "") + ":handle_abort=0"
        variables = {"QD_MUTANT": mutant, "QD_SOURCE_DIR": str(SOURCE), "ASAN_OPTIONS": asan,
                     "QTEST_DISABLE_STACK_DUMP": "1"}
        ran = subprocess.run([program, *test.split()[1:]], env=os.environ | variables, text=True, errors="replace",
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=SECONDS_PER_TEST)
        complaint = re.search(r"(FAIL|QFATAL|violated).*", ran.stdout)
        return "" if ran.returncode == 0 else complaint[0] if complaint else f"exit status {ran.returncode}"

    def is_noticed(self, edit: Edit) -> bool:
        """One of its tests fails with the edit, and passes without it."""
        for test in edit.tests:
            name = test.split()[0]
            if complaint := self.failure(self.work / name, test, edit.name):
                control = self.work / name if edit.is_switchable() else self.original(name)
                if test not in self.passing and (broken := self.failure(control, test, "")):
                    sys.exit(f"{test} also fails without a mutant: {broken}")
                self.passing.add(test)
                print(f"{edit.name}: noticed by {name}: {complaint[:160]}", flush=True)
                return True
        print(f"{edit.name}: NOT NOTICED", flush=True)
        return False

    def run(self, edits: list[Edit]) -> bool:
        noticed = 0
        for batch in batches(edits):
            self.prepare(batch)
            noticed += sum(self.is_noticed(edit) for edit in batch)
        print(f"{noticed} of {len(edits)} mutants noticed")
        return 0 < noticed == len(edits)
