# SPDX-License-Identifier: GPL-3.0-or-later
"""Revoking a console ends what it has issued, and a restore from an earlier backup does not undo it."""
import json
import subprocess
from pathlib import Path
from typing import Any

from bare_agents import BareAgent
from qdtest import Case, main, program, proves, wait_for

Process = subprocess.CompletedProcess[str]


class Revocations(Case):
    def setUp(self) -> None:
        self.agent = self.new_agent("first").init().start().await_health()
        self.directory = Path(self.agent.dir)
        self.pair("ann", self.agent.must("token", *self.agent.places(), "--kind", "console", "--role", "admin"))
        self.pair("bob", self.invite("ann", "bob"))

    def new_agent(self, name: str) -> BareAgent:
        agent = BareAgent(name, "127.0.0.171")
        agent.environment = {"QD_CONTAINERS": "off"}
        self.addCleanup(agent.stop)
        return agent

    def attempt(self, user: str, *words: str) -> Process:
        return subprocess.run([program("qdctl"), "--config", str(self.directory / user), *words], capture_output=True,
                              text=True, timeout=120, check=False)

    def ctl(self, user: str, *words: str) -> str:
        done = self.attempt(user, *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.strip()

    def items(self, listing: str) -> list[dict[str, Any]]:
        return list(json.loads(self.ctl("ann", "access", listing, "--json"))["items"])

    def names(self, listing: str) -> list[str]:
        return sorted(each["name"] for each in self.items(listing))

    def invite(self, admin: str, name: str) -> str:
        return self.ctl(admin, "access", "invite", name, "--role", "admin")

    def pair(self, user: str, token: str) -> None:
        self.ctl(user, "pair", token.partition("@")[0], "--address", self.agent.address, "--user", user)

    def issue_grants(self, admin: str) -> None:
        self.ctl(admin, "cluster", "token", "--kind", "worker", "--label", f"workers-of-{admin}")
        kubeconfig = self.ctl(admin, "access", "invite", f"guest-of-{admin}", "--namespace", "shop")
        (self.directory / f"{admin}.kubeconfig").write_text(kubeconfig)

    def admits_guest_of(self, admin: str) -> bool:
        kubeconfig = str(self.directory / f"{admin}.kubeconfig")
        return self.attempt("guest", "app", "list", "-n", "shop", "--kubeconfig", kubeconfig).returncode == 0

    def revoke(self, name: str, *flags: str) -> str:
        entry = next(each for each in self.items("list") if each["name"] == name)
        return self.ctl("ann", "access", "revoke", entry["id"], *flags)

    @proves()
    def test_what_a_console_has_issued_ends_with_it(self) -> None:
        self.pair("cleo", self.invite("bob", "cleo"))
        kept, ended = self.invite("ann", "dana"), self.invite("bob", "eve")
        self.ctl("bob", "cluster", "token", "--kind", "node")
        for admin in ("ann", "bob"):
            self.issue_grants(admin)
        self.assertCountEqual(self.revoke("bob").splitlines()[1:], [
            "  and the invitation of eve", "  and a node token", "  and a worker token",
            "  and the namespace user guest-of-bob"])
        self.assertTrue(self.admits_guest_of("bob"))

        self.revoke("bob", "--yes")
        self.assertIn("Unknown token", self.attempt("eve", "pair", ended).stderr)
        wait_for(lambda: self.names("tokens") == ["dana", "workers-of-ann"], 20, "the tokens are deleted")
        wait_for(lambda: not self.admits_guest_of("bob"), 20, "the namespace user is refused")
        self.assertEqual(self.names("users"), ["guest-of-ann"])
        self.assertTrue(self.admits_guest_of("ann"))
        self.pair("dana", kept)
        self.ctl("cleo", "node", "list")

    @proves()
    def test_a_restore_revives_nobody(self) -> None:
        target, password = self.directory / "backups", self.directory / "password"
        target.mkdir()
        password.write_text("sesame")
        for admin in ("ann", "bob"):
            self.issue_grants(admin)
        invitation = self.invite("ann", "late")
        self.ctl("ann", "backup", "target", str(target), "--password-file", str(password))
        self.ctl("ann", "backup", "create")
        self.pair("late", invitation)
        for name in ("bob", "late"):
            self.revoke(name, "--yes")

        def copied() -> set[str]:
            listing = subprocess.run(["restic", "-r", f"{target}/cluster", "-p", password, "--no-cache", "--no-lock",
                                      "snapshots", "--json"], capture_output=True, check=True).stdout
            return {tag for each in json.loads(listing) for tag in each["tags"] if tag.startswith("revoked:")}
        wait_for(lambda: len(copied()) == 4, 60, "the target has two consoles, a token and a namespace user")
        self.agent.stop(keep=True)

        restored = self.new_agent("second")
        restored.must("restore", str(target), "--password-file", str(password), *restored.setup())
        restored.start().await_health()
        for name in ("bob", "late"):
            self.assertIn("was revoked", self.attempt(name, "node", "list").stderr)
        self.assertIn("Unknown token", self.attempt("again", "pair", invitation).stderr)
        self.assertEqual((self.names("tokens"), self.names("users")), (["workers-of-ann"], ["guest-of-ann"]))
        wait_for(lambda: self.admits_guest_of("ann"), 30, "the other namespace user is admitted")
        self.assertFalse(self.admits_guest_of("bob"))
        wait_for(lambda: "still has the CA's key" in self.attempt("ann", "cluster", "health").stdout, 30, "the warning")


if __name__ == "__main__":
    main()
