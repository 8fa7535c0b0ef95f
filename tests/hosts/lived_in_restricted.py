# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds restricted sites, isolation and tasks to lived_in_cluster.py.

    vault    needs a password
    office   admits only the workstation's address, and is connected to vault
    guest    is public, and is not connected
"""
import subprocess

from lived_in_cluster import SERVER, Resident, project
from stock_host import GATEWAY, Host

PROJECTS = ("vault", "office", "guest")
RESTRICTIONS = {"vault": "password=ann:sesame", "office": f"allow-list={GATEWAY}/32"}
UNLISTED_ADDRESS = "10.0.0.201"  # a second address of the workstation
NEVER = "2099-01-01"
# /cgi-bin/fetch?SECONDS,ADDRESS shows what a pod reaches. Unlike `app exec`, it works while the agents restart.
FETCH = """#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
timeout ${QUERY_STRING%,*} wget -qO- http://${QUERY_STRING#*,}/ || echo unreachable
"""


class RestrictedResident(Resident):
    """pages() shows that the restrictions admit, and check_refusals() that they refuse."""
    IMAGE_FILES = {"/bin/nginx": SERVER, "/www/cgi-bin/fetch": FETCH}

    def deploy_sources(self, **settings: object) -> None:
        super().deploy_sources(**settings)
        for name in PROJECTS:
            self.run(f"cd {name} && qdctl compose up")

    def move_in(self) -> None:
        self.run(f"ip address add {UNLISTED_ADDRESS}/24 dev site")
        for name in PROJECTS:
            domains = {"x-quarterdeck-domains": [{"host": f"{name}.test", "port": 80}]}
            self._write(f"{name}/compose.yaml", project(name, **domains))
        super().move_in()

        self.run("qdctl app connect office vault")
        self._open_revisions = {name: max(row["revision"] for row in self.items(f"app history {name}"))
                                for name in RESTRICTIONS}
        for name, option in RESTRICTIONS.items():
            self.run(f"qdctl app domain add {name} {name}.test --option {option} && qdctl app env {name} KEY=set")
        self.run("qdctl app scale office 2")
        self.run(f"qdctl app schedule vault show {NEVER} -- cat /www/index.html")
        self.run(f"qdctl app autoupdate office --schedule {NEVER} --no-backup")

        self._vault = self.run("kubectl --namespace vault get service web-address --output jsonpath={.spec.clusterIP}")
        self.sites |= {"vault": ("https://ann:sesame@vault.test", "vault set"),
                       "office": ("https://office.test", "office set"),
                       "connection": (f"https://office.test/cgi-bin/fetch?20,{self._vault}", "vault set")}
        self._lists += [f"app {command} {name}" for command in ("history", "tasks") for name in RESTRICTIONS]

    def roll_back_before_restrictions(self) -> None:
        for name, revision in self._open_revisions.items():
            self.run(f"qdctl app rollback {name} {revision}")

    def _request(self, host: Host, url: str, source: str = GATEWAY) -> tuple[str, str]:
        """The status and the body."""
        result = subprocess.run(["curl", "-sS", "--max-time", "30", "--cacert", "ca.pem", "--interface", source,
                                 "--connect-to", f"::{host.address}:", "--write-out", "%{http_code}", url],
                                cwd=self.home, env=self.environment, capture_output=True, text=True)
        assert result.returncode == 0, f"{url} on {host.name}: {result.stderr}"
        return result.stdout[-3:], result.stdout[:-3].strip()

    def check_refusals(self, host: Host) -> None:
        response = self._request(host, "https://vault.test")
        assert response[0] == "401", f"vault without a password, on {host.name}: {response}"
        response = self._request(host, "https://office.test", UNLISTED_ADDRESS)
        assert response[0] == "403", f"office from an unlisted address, on {host.name}: {response}"
        response = self._request(host, f"https://guest.test/cgi-bin/fetch?2,{self._vault}")
        assert response == ("200", "unreachable"), f"vault from guest, on {host.name}: {response}"

    def check_confinement(self) -> None:
        self.run("kubectl --kubeconfig bob.yaml --namespace blog get secrets")
        refusal = self.run("kubectl --kubeconfig bob.yaml --namespace vault get secrets", status=1)
        assert "Forbidden" in refusal, refusal
