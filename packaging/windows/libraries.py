# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the DLLs that the programs import. Wine has many that Windows lacks, so no test would miss one."""
import re
import shutil
import subprocess
import sys
from pathlib import Path

from dependencies import PREFIX
from roots import TARGET, root

# Each is in delvewheel's listing of System32 on a new Windows 10, or in Microsoft's "APIs present on all Windows 10
# devices".
SYSTEM = {f"{name}.dll" for name in """
    advapi32 authz bcrypt comdlg32 crypt32 d3d9 d3d11 d3d12 dnsapi dwmapi dwrite dxgi gdi32 imm32 iphlpapi kernel32 mpr
    msvcrt netapi32 ntdll ole32 oleaut32 psapi secur32 setupapi shcore shell32 shlwapi uiautomationcore user32 userenv
    uxtheme version winhttp winmm ws2_32 wtsapi32 api-ms-win-core-synch-l1-2-0 api-ms-win-core-winrt-l1-1-0
    api-ms-win-core-winrt-string-l1-1-0""".split()}


def directories() -> list[Path]:
    usr = root("mingw") / "usr"
    return [PREFIX / "bin", usr / TARGET / "lib", *usr.glob(f"lib/gcc/{TARGET}/*-posix")]


def imports(file: Path) -> set[str]:
    headers = subprocess.check_output(["objdump", "--private-headers", file], env={"LC_ALL": "C"})
    return {name.decode().lower() for name in re.findall(rb"\tDLL Name: (\S+)", headers)}


def add_imported(tree: Path) -> None:
    """Copies into `tree`/bin what its programs and plug-ins import, also indirectly."""
    available = {file.name.lower(): file for directory in directories() for file in directory.glob("*.dll")}
    present = set(SYSTEM)
    pending = [*tree.rglob("*.exe"), *tree.rglob("*.dll")]
    while pending:
        file = pending.pop()
        for name in imports(file) - present:
            if name not in available:
                sys.exit(f"{file.name} imports {name}, which is neither built here nor listed as part of Windows 10")
            present.add(name)
            pending.append(Path(shutil.copy(available[name], tree / "bin")))
