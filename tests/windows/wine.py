# SPDX-License-Identifier: GPL-3.0-or-later
"""usage: wine.py PROGRAM [ARGUMENT...]. Runs a program of the Windows build in a new Wine prefix.

Without arguments, it only downloads Wine, which a test cannot do in its network namespace.
"""
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "packaging/windows"))
import libraries  # noqa: E402
from roots import CACHE, debian_root, enter, root  # noqa: E402

# Wine would offer to download Mono and Gecko, add menu entries, and wait in a debugger after a crash.
OVERRIDES = "mscoree,mshtml,winemenubuilder.exe,winedbg.exe="


def windows_path(path: Path | str) -> str:
    return f"Z:{path}"


class Wine(contextlib.ExitStack):
    """A Windows computer on which nothing is installed."""

    def __init__(self, shared: Sequence[Path] = (), has_desktop: bool = False) -> None:
        super().__init__()
        self._shared = shared
        self.prefix = Path(self.enter_context(tempfile.TemporaryDirectory(dir=CACHE)))
        self.drive = self.prefix / "drive_c"
        self.home = self.drive / "users/ann"
        # Wine hides QT_NAME from its programs, and passes WINEQT_NAME under that name.
        self.environment = {"WINEPREFIX": str(self.prefix), "HOME": str(self.prefix), "USER": "ann", "DISPLAY": "",
                            "XDG_RUNTIME_DIR": str(self.prefix), "WINEQT_FORCE_STDERR_LOGGING": "1",
                            "WINEDLLOVERRIDES": OVERRIDES, "WINEDEBUG": os.environ.get("WINEDEBUG", "-all")}
        with debian_root.locked(f"{root('wine').name}-prefix") as template:
            if not template.exists():
                self._manage("wineboot --init && wineserver --wait")
                self.prefix.rename(template)
        subprocess.run(["cp", "--archive", "--link", "--no-target-directory", template, self.prefix], check=True)
        for registry in template.glob("*.reg"):  # Wine writes these in place
            (self.prefix / registry.name).unlink()
            shutil.copy(registry, self.prefix)
        if has_desktop:
            display = self.enter_context(subprocess.Popen(
                "Xvfb -displayfd 1 -nolisten unix -screen 0 1400x900x24".split(), stdout=subprocess.PIPE, text=True))
            self.callback(display.terminate)
            self.environment |= {"DISPLAY": ":" + display.stdout.readline().strip(), "QD_KEYCHAIN": ""}
        self.callback(self._manage, "wineserver --kill; wineserver --wait")

    def start(self) -> None:
        """Starts the services, which would otherwise keep the first program's output open."""
        self._manage("wineserver --persistent && wine cmd /c exit")

    def _inside(self, directory: Path) -> list[str]:
        shared = [root("mingw") / "usr", *self._shared]
        return [*enter("wine", directory, shared), *(f"{name}={value}" for name, value in self.environment.items())]

    def _manage(self, script: str) -> None:
        subprocess.run([*self._inside(CACHE), "sh", "-c", script], stdin=subprocess.DEVNULL,
                       stdout=subprocess.DEVNULL, check=True)

    def command(self, *words: str | Path, directory: Path | None = None) -> list[str]:
        return [*self._inside(directory or self.home), "wine", *map(str, words)]

    def use_build(self) -> None:
        """Lets programs that are not installed find their libraries."""
        self.environment["WINEPATH"] = ";".join(map(windows_path, libraries.directories()))


def main() -> int:
    root("wine")
    if not sys.argv[1:]:
        return 0
    with Wine([Path("/usr/share/fonts")]) as wine:
        wine.use_build()
        wine.environment |= {"WINEQT_QPA_PLATFORM": "offscreen",
                             "WINEQT_QPA_FONTDIR": windows_path("/usr/share/fonts/opentype/inter")}
        # Each case has its own QML engine. Qt 6.8 would reuse some types of the last one, to which casts then fail.
        wine.environment["QML_DISABLE_DISK_CACHE"] = "1"
        for name in {"QD_BUILD_DIR", "QD_SOURCE_DIR", "QD_PROOFS"} & set(os.environ):
            wine.environment[name] = windows_path(os.environ[name])
        return subprocess.call(wine.command(*sys.argv[1:], directory=Path.cwd()))


if __name__ == "__main__":
    sys.exit(main())
