# SPDX-License-Identifier: GPL-3.0-or-later
"""The update server on four agents without slots, with a Python client that acts as Flatcar's update_engine."""
import base64
import hashlib
import http.client
import os
import tempfile
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlsplit
from xml.etree import ElementTree

import crau
from bare_agents import await_votes
from control_client import ControlClient, decode
from image_nodes import ImageNode, Refused
from qdtest import FULL, Case, main, proves, wait_for
from update_case import UpdateCase, update_tool

APP_ID = "{e96281a6-d1af-4bde-9a0a-97b76e56dc57}"
PAYLOAD = crau.payload(os.urandom(9_000_000))  # more than the server buffers for one client


def fetch(url, method="GET", body=None, **headers):
    """The response, with its body in `data`."""
    parts = urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc, timeout=120)
    try:
        connection.request(method, parts.path, body, {name.replace("_", "-"): text for name, text in headers.items()})
        response = connection.getresponse()
        response.data = response.read()
        return response
    finally:
        connection.close()


class Flatcar:
    def __init__(self, url, track, version="607.0.0", machine=None, alias=""):
        self.url, self.track, self.version, self.alias = url, track, version, alias
        self.machine, self.boot = machine or uuid.uuid4().hex, uuid.uuid4()

    def xml(self, children, app=APP_ID):
        return f"""<?xml version="1.0" encoding="UTF-8"?>
<request protocol="3.0" version="update_engine-0.4.10" updaterversion="update_engine-0.4.10" installsource="scheduler"
 ismachine="1"><os version="Chateau" platform="CoreOS" sp="{self.version}_x86_64"></os>
<app appid="{app}" version="{self.version}" track="{self.track}" bootid="{{{self.boot}}}" oem="" oemversion=""
 alephversion="607.0.0" machineid="{self.machine}" machinealias="{self.alias}"
 lang="en-US" board="amd64-usr" hardware_class="" delta_okay="false">
{children}</app></request>""".encode()

    def post(self, children, app=APP_ID):
        def answered():
            response = fetch(self.url, "POST", self.xml(children, app), Content_Type="text/xml")
            return response if response.status != 503 else None
        return ElementTree.fromstring(wait_for(answered, 30, "a response").data).find("app")

    def check(self):
        return self.post('<ping active="1"></ping><updatecheck></updatecheck>'
                         '<event eventtype="3" eventresult="2" previousversion=""></event>').find("updatecheck")

    def answer(self):
        """The offered version, or else the reason."""
        check = self.check()
        return check.find("manifest").get("version") if check.get("status") == "ok" else check.get("_reason", "")

    def report(self, kind, result, more=""):
        self.post(f'<event eventtype="{kind}" eventresult="{result}" {more}></event>')

    def reboot(self, version):
        self.version, self.boot = version, uuid.uuid4()
        return self.answer()


class ServerNode(ImageNode):
    def __init__(self, number, keys):
        super().__init__(f"node-{number}", f"127.0.0.{40 + number}")
        self.url = f"http://{self.address}:8000/v1/update/"
        self.files = Path(self.dir, "state/releases")
        self.environment["QD_UPDATE_LISTEN"] = f"{self.address}:8000"
        Path(self.dir, "run").mkdir()
        Path(self.dir, "run/boot.env").write_text(f"KEYS={keys}\nETC={self.dir}/etc\nSHARE={self.dir}/share\n")

    def publish(self, data, size=None, **params):
        with self.stream("release.publish", sizeBytes=size or len(data), **params) as stream:
            stream.write(data)
            return stream.finish()[-1]["release"]

    def row(self, method, **fields):
        return next((row for row in self.call(method)["items"] if fields.items() <= row.items()), None)

    def events(self):
        with ControlClient(self.address, self.credentials) as client:
            client.call("subscribe", {"collection": "events"})
            client.input.read(4)
            return {(row["kind"], row["subject"]) for row in decode(client.input.read)["page"]}

    def stored(self, below=""):
        """The indexes of the server's keys."""
        try:
            listing = self.call("store.get", key="/_qd/update/server" + below, recursive=True, quorum=True)
            return {entry["key"]: entry["modifiedIndex"] for entry in listing["children"]}
        except Refused as error:
            if error.code != "etcd.100":
                raise
            return None


class UpdateServer(Case):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.work / "keys").mkdir()
        update_tool("release", "keygen", f"{cls.work}/trusted.key", f"{cls.work}/keys/trusted.pem")
        update_tool("release", "keygen", f"{cls.work}/other.key", f"{cls.work}/other.pem")
        cls.nodes = [ServerNode(number, cls.work / "keys") for number in (1, 2, 3, 4)]
        for node in cls.nodes:
            cls.addClassCleanup(node.stop)
        cls.first = cls.nodes[0].found()
        for node in cls.nodes[1:]:
            node.join(cls.first).start().await_health()
            node.credentials = cls.first.credentials
            await_votes([node])

    def pack(self, version, key="trusted", image=b"image"):
        (self.work / "image").write_bytes(image)
        update_tool("release", "pack", "--version", version, "--board", "quarterdeck-local", "--key",
                    f"{self.work}/{key}.key", "--component", "runc 1.1", f"{self.work}/image", f"{self.work}/out")
        return (self.work / "out").read_bytes()

    def group(self, **policy):
        """A new group with a GUID as its name, on the channel alpha."""
        return self.first.call("group.set", name=str(uuid.uuid4()), channel="alpha", **policy)["name"]

    def holders(self, node, version):
        """The nodes that are listed as holders and have the file."""
        row = node.row("release.list", version=version)
        return [each for each in self.nodes if each.name in row["copies"] and (each.files / row["sha256"]).exists()]

    @proves("U84", "A12")
    def test_01_the_built_in_channels_need_no_write(self):
        self.assertEqual({row["name"]: row["next"] for row in self.first.call("channel.list")["items"]},
                         {"alpha": "beta", "beta": "stable", "stable": ""})
        for track in ("alpha", "beta", "stable"):
            self.assertEqual(self.first.row("group.list", name=track)["state"], "Idle")
            self.assertEqual(Flatcar(self.first.url, track).answer(), "No release has been published")
        self.assertIsNone(self.first.stored())

    @proves("U87")
    def test_02_a_release_must_verify(self):
        good, small = self.pack("1.0.0"), crau.payload(b"system")
        for data, params, message in (
                (self.pack("1.0.0", key="other"), {}, "sign"),
                (good[:-1] + b"X", {}, "does not match the hash"),
                (good[:-1], {}, "its manifest declares"),
                (b"text", {}, "neither"),
                (good, {"size": 10}, "more data than it announced"),
                (good, {"version": "2.0.0"}, "the file is version 1.0.0"),
                (good, {"channel": "stabel"}, "Available: alpha, beta, stable"),
                (b"CrAU", {}, "needs a version"),
                (small, {"version": "1.0.0", "board": "../x"}, "Invalid board"),
                (small, {"version": "1.0.0", "board": "+oem.raw"}, "must end in .gz"),
                (b"CrAU", {"version": "1.0.0"}, "header is incomplete"),
                (small[:-1], {"version": "1.0.0"}, "its manifest declares"),
                (small.replace(b"system", b"damage"), {"version": "1.0.0"}, "does not match the hash"),
                (b"CrAU", {"version": "1.0.0", "board": "quarterdeck-local"}, "Quarterdeck board")):
            with self.assertRaisesRegex(Refused, message):
                self.first.publish(data, **params)
        self.assertIsNone(self.first.stored())
        release = self.first.publish(good)
        self.assertGreaterEqual(len(release["copies"]), 2)
        self.first.publish(good, channel="stable")
        self.assertEqual(self.nodes[3].row("release.list", version="1.0.0", channels=["stable"])["components"],
                         ["runc 1.1"])
        with self.assertRaisesRegex(Refused, "Another file"):
            self.first.publish(self.pack("1.0.0", image=b"other"))
        with self.assertRaisesRegex(Refused, "the channel stable offers it"):
            self.first.call("release.remove", version="1.0.0")
        self.first.call("channel.set", name="stable", version="")
        wait_for(lambda: len(self.holders(self.first, "1.0.0")) == 3, 60, "the third copy")
        self.first.call("release.remove", version="1.0.0")
        wait_for(lambda: not any(list(node.files.glob("*")) for node in self.nodes), 30, "the deletion of all files")

    @proves("U89", "U109", "U110", "U111", "U112")
    def test_03_a_flatcar_machine_updates(self):
        self.first.publish(PAYLOAD, version="1000.0.0", channel="alpha")
        group = self.group()
        machine = Flatcar(self.nodes[1].endpoint() + "/v1/update", group, machine=self.first.machine())
        waiting = Flatcar(self.nodes[2].url, group)
        check = machine.check()
        package, action = check.find("manifest/packages/package"), check.find("manifest/actions/action")
        url = check.find("urls/url").get("codebase") + package.get("name")
        self.assertEqual(url, self.nodes[1].endpoint() + "/v1/update/amd64-usr/1000.0.0/update.gz")
        self.assertEqual((check.get("status"), int(package.get("size"))), ("ok", len(PAYLOAD)))
        self.assertEqual(action.get("event"), "postinstall")
        self.assertEqual(base64.b64decode(action.get("sha256")), hashlib.sha256(PAYLOAD).digest())
        self.assertEqual(base64.b64decode(package.get("hash")), hashlib.sha1(PAYLOAD).digest())
        self.assertTrue(fetch(url).data == PAYLOAD)
        self.assertEqual(waiting.check().get("status"), "noupdate")
        self.assertRegex(waiting.answer(), "Waiting for the canary .* to finish")

        def await_status(status):
            wait_for(lambda: self.first.row("update.instances", group=group, machineId=machine.machine, member=False,
                                            status=status), 20, status)
        for kind, status in ((13, "downloading"), (14, "downloading"), (3, "installed")):
            machine.report(kind, 1)
            await_status(status)
        self.assertEqual(machine.reboot("1000.0.0"), "")
        await_status("complete")
        self.assertEqual(waiting.answer(), "1000.0.0")
        waiting.reboot("1000.0.0")
        wait_for(lambda: self.first.row("group.list", name=group, state="Complete", updated=2), 20, "the completion")
        expected = {("release.published", "1000.0.0"), ("rollout.started", group), ("rollout.complete", group)}
        wait_for(lambda: expected <= self.first.events(), 20, "the events")
        wait_for(lambda: self.first.call("update.history")["items"], 20, "a sample")
        before = self.first.stored("/external")
        self.assertEqual((machine.answer(), waiting.answer()), ("", ""))
        self.assertEqual(self.first.stored("/external"), before)

    @proves()
    def test_04_ranges_and_bad_requests(self):
        url, size = self.first.url + "amd64-usr/1000.0.0/update.gz", len(PAYLOAD)
        for field, begin, end in (("5-9", 5, 10), (f"{size - 3}-", size - 3, size), ("-4", size - 4, size),
                                  (f"{size - 300_000}-{size + 5}", size - 300_000, size)):
            response = fetch(url, Range=f"bytes={field}")
            self.assertEqual((response.status, response.headers["Content-Range"], response.data),
                             (206, f"bytes {begin}-{end - 1}/{size}", PAYLOAD[begin:end]))
        head = fetch(url, "HEAD", Range="bytes=0-1", If_Range='"another file"')
        self.assertEqual((head.status, head.headers["Content-Length"]), (200, str(size)))
        machine = Flatcar(self.first.url, "alpha", machine="x" * 65)
        for status, response in ((416, fetch(url, Range=f"bytes={size}-")), (405, fetch(url, "DELETE")),
                                 (404, fetch(url.replace("1000", "1001"))), (400, fetch(self.first.url)),
                                 (404, fetch(f"http://{self.first.address}:8000/v2/keys/")),
                                 (400, fetch(self.first.url, "POST", b"<request>")),
                                 (400, fetch(self.first.url, "POST", machine.xml("")))):
            self.assertEqual(response.status, status, response.data)
        self.assertEqual(machine.post("", app=uuid.uuid4()).get("status"), "error-unknownApplication")
        self.assertEqual(Flatcar(self.first.url, "lab").answer(), 'Unknown update group "lab"')

    @proves("U85", "U88")
    def test_05_promote_pause_halt_and_pin(self):
        self.first.publish(crau.payload(b"old"), version="900.0.0", channel="stable")
        machine, other = (Flatcar(node.url, "stable") for node in self.nodes[1:3])
        self.assertEqual(machine.answer(), "900.0.0")
        self.first.call("group.pause", name="stable")
        self.assertEqual(self.first.call("channel.promote", name="alpha")["name"], "beta")
        self.assertEqual(self.nodes[3].call("channel.promote", name="beta")["previousVersion"], "900.0.0")
        self.assertEqual(machine.answer(), "The rollout is paused")
        self.first.call("group.resume", name="stable")
        self.assertEqual(machine.answer(), "1000.0.0")
        machine.report(3, 0, 'errorcode="268435466"')
        self.assertRegex(other.answer(), "halted: the canary .* the payload has the wrong hash .error code 10.$")
        wait_for(lambda: ("rollout.halted", "stable") in self.first.events(), 20, "the event")
        self.assertEqual(self.first.call("group.resume", name="stable")["state"], "Rolling")
        self.assertEqual(other.answer(), "1000.0.0")
        other.reboot("1000.0.0")
        self.first.call("group.pin", name="stable", version="900.0.0")
        self.assertIn("not newer", other.answer())
        self.first.call("group.pin", name="stable", version="900.0.0", allowDowngrade=True)
        self.assertEqual(other.answer(), "900.0.0")
        other.track = "beta"
        self.assertEqual(other.answer(), "")
        self.assertEqual(machine.answer(), "900.0.0", "a machine that changes its group frees its grant")

    @proves()
    def test_05b_a_release_that_rolled_back_is_cancelled_and_withdrawn(self):
        self.first.call("channel.set", name="later")
        self.first.call("channel.set", name="early", version="900.0.0", next="later")
        self.first.publish(crau.payload(b"bad"), version="1100.0.0", channel="early")
        canary, other = Flatcar(self.nodes[1].url, "early", alias="web-1"), Flatcar(self.nodes[2].url, "early")
        self.assertEqual(canary.answer(), "1100.0.0")
        canary.report(3, 1)
        canary.post('<updatecheck></updatecheck><event eventtype="3" eventresult="0" errorcode="44"></event>')
        with self.assertRaisesRegex(Refused, r"promote 1100.0.0: web-1 \(127.*\) in the group early rolled back"):
            self.first.call("channel.promote", name="early")
        with self.assertRaisesRegex(Refused, "now offers 1100.0.0"):
            self.first.call("channel.promote", name="early", version="900.0.0", force=True)
        self.assertEqual(self.first.row("channel.list", name="later")["version"], "")
        cancelled = self.first.call("group.cancel", name="early")
        self.assertEqual((cancelled["state"], cancelled["cancelled"]), ("Idle", True))
        self.assertEqual(other.answer(), "The rollout was cancelled")
        for name, message in (("later", "no rollout to cancel"), ("none", "Unknown update group")):
            with self.assertRaisesRegex(Refused, message):
                self.first.call("group.cancel", name=name)
        self.assertEqual(self.first.call("channel.promote", name="early", force=True)["version"], "1100.0.0")
        channels = self.nodes[3].call("release.withdraw", version="1100.0.0")["items"]
        self.assertEqual({row["name"]: row["version"] for row in channels}, {"early": "900.0.0", "later": ""})
        self.assertEqual(other.answer(), "900.0.0")
        expected = {("rollout.cancelled", "early"), ("release.withdrawn", "1100.0.0")}
        wait_for(lambda: expected <= self.first.events(), 20, "the events")

    @proves()
    def test_05c_extra_files_are_offered(self):
        oem = crau.payload(b"oem")
        self.first.publish(oem, version="1200.0.0", board="+oem-qemu.gz")
        self.first.publish(oem, version="1200.0.0", board="arm64-usr+oem-azure.gz")
        self.first.publish(crau.payload(b"new"), version="1200.0.0", channel="later")
        check = Flatcar(self.nodes[3].url, "later").check()
        main_package, extra = check.findall("manifest/packages/package")
        self.assertRegex(main_package.get("hash_sha256"), "^[0-9a-f]{64}$")
        self.assertEqual(extra.attrib, {
            "name": "oem-qemu.gz", "size": str(len(oem)), "required": "false",
            "hash": base64.b64encode(hashlib.sha1(oem).digest()).decode(),
            "hash_sha256": hashlib.sha256(oem).hexdigest()})
        codebase = check.find("urls/url").get("codebase")
        self.assertEqual(fetch(codebase + "oem-qemu.gz").data, oem)
        self.assertEqual(fetch(codebase + "oem-azure.gz").status, 404)
        self.first.call("release.withdraw", version="1200.0.0")
        self.first.call("release.remove", version="1200.0.0", board="amd64-usr")
        self.assertEqual([row["board"] for row in self.first.call("release.list")["items"]
                          if row["version"] == "1200.0.0"], ["arm64-usr+oem-azure.gz"])

    @proves()
    def test_05d_a_package_version_is_a_release_that_only_package_nodes_install(self):
        version = "1300.0.0+git1"
        for bad in ("", "1.0", "1.0.0 vim", "1.0.0-", "1.0.0+" + "a" * 64):
            with self.assertRaisesRegex(Refused, "Invalid package version"):
                self.first.call("release.publishPackage", version=bad)
        with self.assertRaisesRegex(Refused, "Unknown channel"):
            self.first.call("release.publishPackage", version=version, channel="none")
        self.first.call("release.publishPackage", version=version)
        release = self.first.call("release.publishPackage", version=version, channel="later")
        self.assertEqual((release["board"], release["channels"]), ("quarterdeck-apt", ["later"]))
        self.assertGreater(len(release["copies"]), 1)
        check = Flatcar(self.nodes[3].url, "later").check()
        self.assertEqual((check.get("status"), check.get("_fault")), ("noupdate", None))
        with self.assertRaisesRegex(Refused, "no system slots"):  # an agent of the build tree follows no package
            self.first.call("update.check")
        self.first.call("release.withdraw", version=version)
        self.first.call("release.remove", version=version)

    @proves()
    def test_06_concurrent_agents_keep_the_quota_and_silence_is_a_failure(self):
        group = self.group(canary=0, maxParallel=5)
        machines = [Flatcar(node.url, group) for node in self.nodes for _ in range(6)]
        with ThreadPoolExecutor(len(machines)) as pool:
            self.assertEqual(list(pool.map(Flatcar.answer, machines)).count("1000.0.0"), 5)
        self.first.call("group.set", name=group, timeoutSeconds=1)
        wait_for(lambda: self.first.row("group.list", name=group, state="Halted", failed=5), 30, "the timeouts")
        ledger = "/_qd/update/server/external/rollouts/" + group.encode().hex()
        self.assertIn(ledger, self.first.stored())
        self.first.call("group.remove", name=group)
        wait_for(lambda: ledger not in self.first.stored(), 20, "the ledger's removal")

    @proves()
    def test_07_anonymous_writes_are_limited(self):
        node = self.nodes[3]
        with ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(Flatcar.answer, [Flatcar(node.url, "beta", "1000.0.0") for _ in range(200)]))
        self.assertEqual(set(answers), {"", "The update server is busy"})

    @proves()
    def test_08_copies_are_repaired_and_reads_fail_over(self):
        wait_for(lambda: len(self.holders(self.first, "1000.0.0")) == 3, 60, "the third copy")
        holders = self.holders(self.first, "1000.0.0")
        (spare,) = set(self.nodes) - set(holders)
        name = hashlib.sha256(PAYLOAD).hexdigest()
        url = spare.url + "amd64-usr/1000.0.0/update.gz"
        self.assertTrue(fetch(url).data == PAYLOAD)
        holders[0].kill()
        self.assertTrue(fetch(url).data == PAYLOAD)

        def removed():
            try:
                spare.call("node.remove", nodeId=holders[0].machine())
            except Refused as error:
                return error.code == "not_found"
            return True
        wait_for(removed, 60, "the removal")
        wait_for(lambda: set(self.holders(spare, "1000.0.0")) == {spare, *holders[1:]}, 60, "a new third copy")

        def is_intact(node):
            try:
                return (node.files / name).read_bytes() == PAYLOAD
            except FileNotFoundError:
                return False
        (holders[1].files / name).unlink()
        with open(holders[2].files / name, "r+b") as file:
            file.write(b"damage")
        wait_for(lambda: all(map(is_intact, holders[1:])), 90, "the repair of both files")
        self.assertTrue(fetch(url).data == PAYLOAD)


if FULL:
    class Members(UpdateCase):
        count = 3

        def await_reason(self, number, text):
            wait_for(lambda: text in self.status(number).get("reason", ""), 60, f"{text} on node {number}")

        @proves("U83")
        def test_a_removed_canary_and_a_new_period_wake_the_waiting_nodes(self):
            ctl = self.cluster.ctl
            ctl("update", "configure", "--all", "--strategy", "off")
            ctl("update", "configure", "node-1", "node-2", "--group", "beta")
            ctl("update", "policy", "stable", "--max-per-period", "1")
            self.publish("2.0.0")
            self.wait_status(3, state="NeedReboot")
            staged = time.monotonic()
            self.await_reason(1, "The channel beta has no release")
            ctl("update", "configure", "node-1", "--group", "stable")
            self.await_reason(1, "Waiting for the canary node-3 to finish")

            impostor = Flatcar(self.cluster.endpoint(1) + "/v1/update/", "stable", "2.0.0",
                               self.cluster.nodes()["node-3"]["id"])
            impostor.report(3, 0, 'errorcode="54"')
            impostor.check()
            (group,) = (row for row in self.cluster.items("update", "groups") if row["name"] == "stable")
            self.assertEqual(group["reason"], "Waiting for the canary node-3 to finish")

            ctl("node", "remove", "node-3")
            self.await_reason(1, "at most 1 per 3600 s")
            ctl("update", "policy", "stable", "--period", str(int(time.monotonic() - staged) + 10))
            self.wait_status(1, state="NeedReboot")
            wait_for(lambda: "node-3" not in ctl("update", "instances").stdout, 30, "the removal of its record")


if __name__ == "__main__":
    main()
