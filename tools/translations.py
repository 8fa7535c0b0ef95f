#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates the catalogues in resources/translations from the console's sources. With --check, changes nothing.

Exits with status 1 if a message has no translation, or if a translation has other placeholders than its message.
"""
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parent.parent
ENTRY = re.compile(r'^msgid((?:\s*".*")+)\nmsgstr((?:\s*".*")+)', re.MULTILINE)


def source_messages() -> list[str]:
    with tempfile.TemporaryDirectory() as directory:
        output = Path(directory, "messages.ts")
        subprocess.run(
            ["/usr/lib/qt6/bin/lupdate", "-silent", "-I", ROOT, "-extensions", "cpp,h,qml", ROOT / "qml",
             ROOT / "console", ROOT / "shared/protocol/health", ROOT / "agent/node/health",
             ROOT / "shared/protocol/application", ROOT / "shared/protocol/planning",
             "-ts", output],
            check=True, capture_output=True)
        return sorted({source.text for source in ElementTree.parse(output).iter("source") if source.text})


def unquote(lines: str) -> str:
    return "".join(json.loads(line) for line in lines.strip().split("\n"))


def read_catalogue(path: Path) -> tuple[str, dict[str, str]]:
    """Returns the header and the translations."""
    header, _, body = path.read_text(encoding="utf-8-sig").partition("\n\n")
    return header, {unquote(message): unquote(text) for message, text in ENTRY.findall(body)}


def write_catalogue(path: Path, header: str, translations: dict[str, str]) -> None:
    entries = [f"msgid {json.dumps(message, ensure_ascii=False)}\nmsgstr {json.dumps(text, ensure_ascii=False)}"
               for message, text in translations.items()]
    path.write_text("\n\n".join([header, *entries]) + "\n", encoding="utf-8")


def placeholders(text: str) -> set[str]:
    return set(re.findall(r"%L?[\dn]", text))


def main() -> int:
    if sys.argv[1:] not in ([], ["--check"]):
        print(__doc__, file=sys.stderr)
        return 2
    messages = source_messages()
    status = 0
    for path in sorted(ROOT.glob("resources/translations/*.po")):
        header, known = read_catalogue(path)
        translations = {message: known.get(message, "") for message in messages}
        if not sys.argv[1:]:
            write_catalogue(path, header, translations)
        for message, text in translations.items():
            if not text or placeholders(text) != placeholders(message):
                print(f"{path.name}: {'wrong placeholders' if text else 'untranslated'}: {message!r}")
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
