# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of three voters and a worker, and a feed that packaging/feed.py writes to a server on loopback."""
import json
import time
from typing import Any

from feed_site import FeedSite
from local_cluster import get
from qdtest import main, proves, wait_for
from update_case import UpdateCase


class ReleaseFeed(UpdateCase):
    count = 3
    workers = 1
    base = "127.0.0.191"

    def setUp(self) -> None:
        super().setUp()
        self.site = FeedSite(self)
        self.addCleanup(self.cluster.ctl, "release", "feed", "--remove")

    def feed(self, *options: str) -> Any:
        run = self.cluster.ctl("release", "feed", "--json", *options, check=False)
        status = json.loads(run.stdout)
        self.assertEqual(run.returncode, int(status["state"] == "Unknown"), run.stderr)
        return status

    def name_feed(self, *options: str) -> Any:
        return self.feed("--url", self.site.url, "--key", str(self.site.key), *options)

    def await_health(self, **expected: str) -> None:
        """Waits until health has exactly these of the feed's rules, with these texts."""
        def matches() -> bool:
            report = json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)
            found = {each["rule"].removeprefix("feed."): each["summary"] + each["cause"]
                     for each in report["problems"] + report["advice"] if each["rule"].startswith("feed.")}
            return found.keys() == expected.keys() and all(expected[rule] in found[rule] for rule in found)
        wait_for(matches, 60, f"health with {expected}")

    def offered(self, channel: str) -> str:
        rows = json.loads(self.cluster.ctl("channel", "list", "--json").stdout)["items"]
        return str(next(row["version"] for row in rows if row["name"] == channel))

    def assert_unknown(self, reason: str, *options: str) -> None:
        status = self.feed("--check", *options)
        self.assertEqual((status["state"], status["releases"]), ("Unknown", []))
        self.assertIn(reason, status["reason"])

    @proves()
    def test_1_a_new_version_is_shown_once_a_feed_is_named(self) -> None:
        self.site.add("0.6.0")
        self.assertEqual(self.feed()["state"], "Off")
        self.assertIn("name its URL", self.cluster.ctl("release", "feed", "--check", check=False).stderr)
        self.assertEqual(self.site.requests, [])
        self.assert_unknown("has no key", "--url", self.site.url)
        self.assertEqual(self.name_feed()["state"], "UpToDate")
        self.assertEqual(self.site.requests, ["/feed.json", "/feed.json.sig"])

        self.site.add("0.6.1", "Fixes \x1b[2Jrunc\nUpdates  none")
        self.assertEqual(self.feed("--url", f"{self.site.base}/latest/feed.json")["state"], "Available")
        text = self.cluster.ctl("release", "feed").stdout
        self.assertIn("\n    Fixes \\x1b[2Jrunc\n    Updates  none\n", text)
        self.await_health(available="Quarterdeck 0.6.1 is available")
        self.assertEqual(json.loads(self.cluster.ctl("release", "list", "--json").stdout)["items"], [])
        self.assertEqual(self.feed("--remove")["state"], "Off")
        self.await_health()

    @proves()
    def test_2_a_forged_expired_or_older_feed_is_refused(self) -> None:
        self.site.add("0.6.1")
        older = self.site.read()
        self.site.script("feed.py", "--renew", self.site.files)
        good = self.site.read()
        self.assertEqual(self.name_feed()["state"], "Available")

        self.site.feed.write_text(self.site.feed.read_text().replace("0.6.1", "0.6.2"))
        self.assert_unknown("not signed with the trusted key", "--follow", "alpha")
        self.await_health(unknown="not signed with the trusted key")
        # A signed message is no signature of the file beside it.
        self.site.script("sign.sh", "--sign", "--output", f"{self.site.feed}.sig", self.site.key)
        self.assert_unknown("not signed with the trusted key")
        other = FeedSite(self)
        other.add("0.6.2")
        self.assert_unknown("not signed with the trusted key", "--url", other.url)
        self.site.sign(older)
        self.assert_unknown("is older than", "--url", self.site.url)
        self.site.sign({**good, "issued": int(time.time()) - 20, "expires": int(time.time()) - 10})
        self.assert_unknown("expired")
        self.site.feed.write_bytes(b" " * 200_000)
        self.assert_unknown("too large")
        self.assertEqual(self.offered("alpha"), "")

        self.site.sign(good)
        self.assertEqual(self.feed("--follow", "")["state"], "Available")
        self.site.feed.unlink()
        status = self.feed("--check")
        self.assertEqual(status["state"], "Available")
        self.assertIn("HTTP status 404", status["reason"])
        self.await_health(available="0.6.1")

    @proves()
    def test_3_a_channel_follows_up_to_a_step_and_never_repeats_a_version(self) -> None:
        self.site.add("0.6.1")
        self.name_feed("--follow", "beta")
        wait_for(lambda: self.offered("beta") == "0.6.1", 60, "the first version")
        self.cluster.ctl("release", "withdraw", "0.6.1")
        self.assertIn("published before", self.feed("--check")["holdReason"])
        self.cluster.ctl("release", "remove", "0.6.1")
        self.assertIn("published before", self.feed("--check")["holdReason"])
        self.assertEqual(self.offered("beta"), "")

        self.site.add("0.6.2")
        self.site.add("0.7.0", needs_admin=True)
        self.site.add("0.7.1")
        self.feed("--check")
        wait_for(lambda: self.offered("beta") == "0.6.2", 60, "the last version before the step")
        self.assertIn("0.7.0 needs an admin", self.feed()["holdReason"])

    @proves()
    def test_4_the_next_leader_refuses_an_older_feed_and_waits_for_the_lost_node(self) -> None:
        self.site.add("0.6.3")
        older = self.site.read()
        self.site.add("0.6.4")
        good = self.site.read()
        self.assertEqual(self.name_feed()["state"], "Available")
        lease = json.loads(get(self.cluster.endpoint(1), "/_coreos.com/fleet/lease/engine-leader"))
        leader, = (name for name, node in self.cluster.nodes().items() if node["id"] == lease["MachineID"])
        self.cluster.crash(int(leader.removeprefix("node-")))
        self.site.sign(older)
        wait_for(lambda: "is older than" in self.cluster.ctl("release", "feed", "--check", check=False).stdout, 90,
                 "the next leader's check")
        self.await_health(unknown="is older than")

        presence = f"/_coreos.com/fleet/machines/{lease['MachineID']}/object"
        wait_for(lambda: not get(self.cluster.endpoint(self.cluster.await_leader()), presence), 90,
                 "the end of the node's presence")
        self.site.sign(good)
        self.assertIn(f"version of {leader} is unknown", self.feed("--follow", "alpha")["holdReason"])
        self.cluster.start_node(int(leader.removeprefix("node-")))
        wait_for(lambda: self.offered("alpha") == "0.6.4", 90, "the version")


if __name__ == "__main__":
    main()
