# SPDX-License-Identifier: GPL-3.0-or-later
"""Every rule for the --drive files of earlier releases leads to a text that the console still has."""
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TABLE = ROOT / "console/ui/window/automation/former_labels.txt"
STRING = r'"((?:[^"\\\n]|\\.)*)"'
# Texts that the console puts together, and their parts.
COMPOSED = {
    "%1.service": [],
    "examples/%1.js": ["examples/"],
    "Go to Discovery": ["Go to %1", "Discovery"],
    "Go to Kubernetes": ["Go to %1", "Kubernetes"],
    "Kubernetes, problems: %1": ["%1, problems: %2", "Kubernetes"],
    "SIG%1: %2": ["SIG"],
    "Theme: Dark": ["Theme", "Dark"],
    "Theme: Light": ["Theme", "Light"],
    **{f"{state} · %1": [state, " · "] for state in ("Degraded", "Down", "Maintenance", "Running", "Unknown")},
}


def source_texts() -> set[str]:
    texts = set()
    for directory in ("qml", "console", "shared"):
        for path in (ROOT / directory).rglob("*"):
            if path.suffix in (".qml", ".cpp", ".h") and "automation" not in path.parts:
                joined = re.sub(r'(?<!\\)"\s*\n\s*(?:\+ )?"', "", path.read_text(encoding="utf-8"))
                texts.update(text.replace('\\"', '"') for text in re.findall(STRING, joined))
    return texts


def has_label(label: str, texts: set[str]) -> bool:
    """A label may also be several sentences that the console joins."""
    first, _, rest = label.partition(". ")
    return (label in texts or all(part in texts for part in COMPOSED.get(label, [label]))
            or (first + "." in texts and has_label(rest, texts)))


def has_control(name: str, texts: set[str]) -> bool:
    """An object name may follow that of its parent, or a prefix, after a dot."""
    return name in texts or any((name[:at] in texts or name[:at + 1] in texts) and has_control(name[at + 1:], texts)
                                for at, letter in enumerate(name) if letter == ".")


def has_target(act: str, texts: set[str]) -> bool:
    """An act names the start of a label, a choice by its value, or a control."""
    if control := re.match(r"click #(?!tab\.)([\w.]+)", act):
        return has_control(control[1], texts)
    name = re.sub(r"^(key|await|go|click (#tab\.|\w+)) ?", "", act).partition("%1")[0]
    return any(text.startswith(name) for text in texts)


def main() -> int:
    texts = source_texts()
    stale = []
    for rule in TABLE.read_text(encoding="utf-8").splitlines():
        current = rule.partition(" => ")[2]
        if rule.startswith("click "):
            holds = all(has_target(act, texts) for act in current.split("; "))
        else:
            holds = rule.startswith("#") or has_label(current, texts)
        if not holds or not (current or rule.startswith("#")):
            stale.append(f"{TABLE.name}: the console has no such text; update the right side of: {rule}")
    print("\n".join(stale))
    return 1 if stale else 0


if __name__ == "__main__":
    sys.exit(main())
