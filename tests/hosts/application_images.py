# SPDX-License-Identifier: GPL-3.0-or-later
"""Root file systems of real applications, from Debian's and npm's packages. They are built once, and cached."""
import shutil
import subprocess
from pathlib import Path

import debian_root

PACKAGES = {"mariadb": "mariadb-server",
            "wordpress": "apache2,libapache2-mod-php,wordpress,wordpress-theme-twentytwentyone",
            "rabbitmq": "rabbitmq-server",
            "node-red": "nodejs"}
NODE_RED = "node-red@4.0.9"  # runs on Debian 12's Node.js
UNUSED = ("usr/share/doc", "usr/share/man", "usr/share/locale", "var/cache/apt", "var/lib/mysql/*", "dev/*")


def root_archive(name: str) -> Path:
    """A tar file for `docker import`."""
    with debian_root.locked(f"image-{name}.tar") as path:
        if not path.exists():
            root = debian_root.bootstrap(f"image-{name}", debian_root.OWN_RELEASE, PACKAGES[name], UNUSED)
            if name == "node-red":
                assert shutil.which("npm"), "Install npm, which downloads Node-RED"
                subprocess.run(["npm", "install", "--ignore-scripts", "--omit=optional", "--no-audit", "--no-fund",
                                f"--prefix={root}/opt/node-red", NODE_RED], check=True)
            partial = path.with_suffix(".partial")
            subprocess.run(["tar", "--create", "--numeric-owner", f"--file={partial}", "-C", root, "."], check=True)
            partial.rename(path)
        return path
