# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line and the accounts of lego 5, for HTTP challenges. Debian's lego 4 places the order."""
import argparse
import json
import os
import shutil
import sys
from pathlib import Path


def main() -> None:
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("--log.format", choices=["json"], required=True)
    commands = parser.add_subparsers(dest="verb")
    accounts = commands.add_parser("accounts").add_subparsers(dest="verb")
    for group, verb, values, switches in ((commands, "run", "cert.name domains http.webroot", "accept-tos http"),
                                          (accounts, "register", "", "accept-tos"),
                                          (accounts, "keyrollover", "private-key", "")):
        command = group.add_parser(verb)
        for name in f"path server email key-type {values}".split():
            command.add_argument(f"--{name}", required=True)
        for name in switches.split():
            command.add_argument(f"--{name}", action="store_true", required=True)
    options = parser.parse_args()
    account = Path(options.path, "accounts", options.server.split("/")[2].replace(":", "_"), options.email)
    key, record = account / f"{options.email}.key", account / "account.json"
    if not record.exists():  # a new account always gets a new key
        account.mkdir(parents=True, exist_ok=True)
        key.write_text("generated")
        record.write_text(json.dumps({"registration": {"status": "valid"}}))
    if "registration" not in json.loads(record.read_text()):
        print(json.dumps({"level": "ERROR", "msg": "Error", "error": "urn:ietf:params:acme:error:accountDoesNotExist"}))
        sys.exit(1)
    if options.verb == "keyrollover" and input() == "y":
        shutil.copy(options.private_key, key)
    if options.verb == "run":
        record.unlink()
        (account / "keys").symlink_to(".")
        os.execv("/usr/bin/lego", ["lego", *(word.replace("cert.name", "filename") for word in sys.argv[3:]), "run"])


if __name__ == "__main__":
    main()
