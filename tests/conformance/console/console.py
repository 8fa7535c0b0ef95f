# SPDX-License-Identifier: GPL-3.0-or-later
"""The real console, headless, against real agents: keys and clicks go in as the platform delivers them,
and what is checked is what a screen reader would find."""
import json
import os
import re
import secrets
import shutil
import signal
import subprocess
import tempfile

from local_cluster import LocalCluster
from qdtest import Case, main, program, proves, wait_for


class Console:
    """A console that plays acts; `console.texts[NAME]` is the accessible text of a picture."""

    def __init__(self, folder, acts, *options):
        self.folder = folder
        script = os.path.join(folder, "acts.drive")
        with open(script, "w", encoding="utf-8") as file:
            file.write("\n".join(acts))
        environment = dict(os.environ, QT_QPA_PLATFORM="offscreen", TZ="UTC")
        self.process = subprocess.Popen([program("quarterdeck"), "--drive", script, *options], env=environment,
                                        stderr=subprocess.PIPE, text=True)

    def text(self, picture):
        """The accessible text of a picture; empty until it has been taken."""
        try:
            with open(os.path.join(self.folder, picture + ".txt"), encoding="utf-8") as file:
                return file.read()
        except FileNotFoundError:
            return ""

    def await_text(self, picture):
        def taken():
            if self.process.poll() not in (None, 0):
                raise AssertionError(f"the console ended with {self.process.returncode}: {self.said()}")
            return self.text(picture)
        return wait_for(taken, 90, f"the picture {picture}")

    def said(self):
        deadline = "\n" + self.text("at-the-deadline")
        return self.process.stderr.read() + deadline

    def finish(self):
        status = self.process.wait(150)
        if status != 0:
            raise AssertionError(f"the console ended with {status}: {self.said()}")

    def end(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.process.stderr.close()


class ConsoleCase(Case):
    def console(self, acts, *options):
        folder = tempfile.mkdtemp(prefix="qd-console-")
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        console = Console(folder, acts, *options)
        self.addCleanup(console.end)
        return console


class OnThreeNodes(ConsoleCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(3, "127.0.0.71").start()

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    def open(self, acts):
        return self.console(acts, "--config", os.path.join(self.cluster.dir, "console"), "--profile", "local")

    @proves("F43")
    def test_a_drive_run_ignores_the_saved_layout_and_exits_despite_a_draft(self):
        path = os.path.join(self.cluster.dir, "console", "console.ini")
        saved = "[General]\ntheme=light\n\n[layout]\nworkspace=raft\n"
        with open(path, "w", encoding="utf-8") as file:
            file.write(saved)
        self.addCleanup(os.remove, path)
        self.open([
            "await text: live", "await pane: Overview", "await Light theme", "key Ctrl+Shift+T", "key Ctrl+2",
            "click button New unit", "await field: Unit name", "type draft.service", "key Return", "type #",
            "await modified"]).finish()
        with open(path, encoding="utf-8") as file:
            self.assertEqual(file.read(), saved)

    @proves("F43", "F65", "K1")
    def test_a_unit_is_submitted_seen_running_read_stopped_and_destroyed(self):
        word = secrets.token_hex(4)
        name = f"job-{word}.service"
        console = self.open([
            "await text: live",
            "key Ctrl+2",
            "await field: Filter units",
            "click button New unit",
            "await field: Unit name",
            f"type {name}",
            "key Return",
            "key Ctrl+A",
            "type [Service]",
            "key Return",
            f"type ExecStart=/bin/sh -c 'echo said by {word}; exec sleep 1000'",
            "await No problems",
            "picture written",
            "click button Submit and start",
            f"await Details of {name}",
            "await active (running)",
            f"await said by {word}",
            "picture running",
            "click button Stop",
            "await inactive (dead)",
            f"await row: inactive, {name}, dead",
            "picture stopped",
            "click button Unload",
            f"await row: inactive, {name}, inactive",
            "picture unloaded",
            "key Delete",
            "await Destroy this unit?",
            f"type {name}",
            "key Return",
            f"await Destroyed {name}",
            f"gone row: inactive, {name}"])
        running = console.await_text("running")
        self.assertIn(name, running)
        self.assertRegex(running, rf"row: active, {name}, running, launched, node-\d")
        self.assertRegex(running, rf"list item: [\d:.]+ said by {word}")
        self.assertRegex(running, r"Main PID: \d+")
        console.await_text("stopped")
        console.finish()
        stopped = console.text("stopped")
        self.assertRegex(stopped, rf"row: inactive, {name}, dead, loaded, node-\d")
        self.assertIn(name, console.text("written"))
        self.assertIn(name, console.text("unloaded"))
        for picture in ("written", "running", "stopped", "unloaded"):
            self.assertGreater(os.path.getsize(os.path.join(console.folder, picture + ".png")), 10_000)
        self.assertNotIn(name, self.cluster.units())

    @proves()
    def test_a_failed_unit_is_explained_destroyed_and_restored(self):
        self.addCleanup(self.cluster.ctl, "unit", "destroy", "broken.service", check=False)
        console = self.open([
            "await text: live",
            "key Ctrl+2",
            "await field: Filter units",
            "key N",
            "await field: Unit name",
            "type broken",
            "key Return",
            "key Ctrl+A",
            "type [Service]",
            "key Return",
            "type ExecStart=/bin/sh -c 'exit 7'",
            "await No problems",
            "click button Submit and start",
            "await Exit code: 7",
            "key Delete",
            "await Destroy this unit?",
            "type broken.service",
            "key Return",
            "gone Details of broken.service",
            "await button: Undo",
            "key Ctrl+Z",
            "await row: failed, broken.service"])
        console.finish()
        self.assertEqual(self.cluster.units()["broken.service"]["desired"], "Launched")

    @proves()
    def test_errors_of_a_unit_file_stand_at_their_line(self):
        console = self.open([
            "await text: live",
            "key Ctrl+2",
            "await field: Filter units",
            "key N",
            "await field: Unit name",
            "type wrong.service",
            "key Return",
            "key Ctrl+A",
            "type [Service]",
            "key Return",
            "type ExecStart=bin/true",
            "key Return",
            "type this is no line of a unit file",
            "await 1 error, 1 warning",
            "picture remarks"])
        console.finish()
        remarks = console.text("remarks")
        self.assertRegex(remarks, r"Line 2: .*absolute")
        self.assertRegex(remarks, r"Line 3: Missing '='")
        self.assertRegex(remarks, r"button: Submit \[disabled\]")
        self.assertNotIn("wrong.service", self.cluster.units())

    @proves()
    def test_a_deleted_directory_is_restored_and_a_failure_is_notified(self):
        self.cluster.ctl("store", "set", "/undo/deep/lease", "held", "--ttl", "3600")
        self.cluster.ctl("store", "set", "/undo/empty", "")
        console = self.open([
            "await text: live",
            "key Ctrl+4",
            "await undo, directory",
            "key /",
            "type /undo",
            "key Return",
            "await Key: /undo",
            "key Delete",
            "await You can undo this",
            "type /undo",
            "key Return",
            "gone undo, directory",
            "await Deleted /undo",
            "key Ctrl+Z",
            "key Ctrl+Shift+H",
            "await Restored /undo",
            "picture restored",
            "await Unread: broken.service failed"])
        console.await_text("restored")
        exported = json.loads(self.cluster.ctl("store", "export", "/undo").stdout)
        self.assertEqual({entry["key"].strip("/"): (entry.get("value"), entry.get("ttl", 0) > 0)
                          for entry in exported["entries"] if not entry.get("dir")},
                         {"deep/lease": ("held", True), "empty": ("", False)})
        path = os.path.join(console.folder, "broken.service")
        with open(path, "w", encoding="utf-8") as file:
            file.write("[Service]\nExecStart=/bin/false\n")
        self.cluster.ctl("unit", "submit", path)
        self.addCleanup(self.cluster.ctl, "unit", "destroy", "broken.service")
        self.cluster.ctl("unit", "start", "--no-wait", "broken.service")
        console.finish()

    @proves()
    def test_a_capture_opens_beside_a_read_only_cluster(self):
        path = os.path.join(self.cluster.dir, "incident.qdcapture")
        used_kubernetes = "/registry" in self.cluster.ctl("store", "ls", "/").stdout
        self.cluster.ctl("capture", path)
        self.assertEqual("/registry" in self.cluster.ctl("store", "ls", "/").stdout, used_kubernetes)
        self.assertEqual(os.stat(path).st_mode & 0o777, 0o600)
        console = self.console([
            "await text: live",
            "await text: read-only",
            "click button Rewind this cluster",
            "await local (recording)",
            "key Alt+2",
            "await Recording, not live",
            "key Ctrl+1",
            f"await {self.cluster.addresses[2]}",
            "picture nodes",
            "key Ctrl+4",
            "await Not recorded in this capture"],
            "--config", os.path.join(self.cluster.dir, "console"), "--profile", "local", "--open", path, "--read-only")
        console.finish()
        self.assertIn("incident (recording)", console.text("nodes"))

    @proves()
    def test_pairing_shows_the_fingerprint_before_the_secret_leaves(self):
        token = self.cluster.ctl("cluster", "token", "--kind", "console", "--role", "operator").stdout.split()[0]
        fingerprint = token.split(".")[2]
        config = tempfile.mkdtemp(prefix="qd-console-config-")
        self.addCleanup(shutil.rmtree, config, ignore_errors=True)
        console = self.console([
            "await field: Address of a node",
            "click field Address of a node",
            f"type {self.cluster.addresses[1]}",
            "key Return",
            f"type {token}",
            "key Return",
            "await Fingerprint",
            "picture fingerprint",
            "click field Profile name",
            "type harbour",
            "key Return",
            "await text: live",
            "await as operator",
            "picture paired"], "--config", config)
        console.finish()
        self.assertIn(fingerprint, re.sub(r"[^0-9a-f]", "", console.text("fingerprint")))
        self.assertTrue(os.path.exists(os.path.join(config, "profiles", "harbour.json")))
        self.assertIn("text: as operator", console.text("paired"))

    @proves("E3")
    def test_the_view_stays_when_its_node_is_gone_and_goes_on_at_another(self):
        console = self.open([
            "await text: live",
            "key Ctrl+1",
            "await row: Running · ready, node-3",
            "picture before",
            "await text: reconnecting",
            "picture lost",
            "await text: live",
            "await row: Down · lost",
            "picture after"])
        before = console.await_text("before")
        node = int(re.search(r"text: on node-(\d)", before).group(1))
        # The others would take it in at once: they wait until it has shown that it is alone.
        others = [self.cluster.agent_pid(number) for number in (1, 2, 3) if number != node]
        for pid in others:
            os.kill(pid, signal.SIGSTOP)
        try:
            self.cluster.crash(node)
            self.addCleanup(self.cluster.start_node, node)
            lost = console.await_text("lost")
        finally:
            for pid in others:
                os.kill(pid, signal.SIGCONT)
        console.finish()
        self.assertIn("Connection lost. Showing the last known state.", lost)
        for number in (1, 2, 3):
            self.assertIn(f"ready, node-{number}", lost)
        self.assertNotIn(f"text: on node-{node}", console.text("after"))
        self.assertIn(f"row: Down · lost, node-{node}", console.text("after"))


class Hosting(ConsoleCase):
    @proves()
    def test_the_window_hosts_a_cluster_and_takes_it_with_it(self):
        place = LocalCluster(1, "127.0.0.76")
        self.addCleanup(place.stop)
        console = self.console(["await text: live", "key Ctrl+1", "await ready, node-1", "picture hosted"],
                               "--local", "--nodes", "1", "--dir", place.dir, "--base", place.base)
        # Not when the picture is there: with that the window ends, and the node is on its way out.
        pid = wait_for(lambda: place.first_process(1), 60, "the node")
        self.assertTrue(os.path.exists(f"/proc/{pid}"))
        console.await_text("hosted")
        console.finish()
        wait_for(lambda: not os.path.exists(f"/proc/{pid}"), 10, "the node's end")

    @proves()
    def test_a_cluster_with_containers_ends_with_a_window_that_crashes(self):
        place = LocalCluster(1, "127.0.0.76")
        self.addCleanup(place.stop)
        console = self.console(["await text: live", "picture hosted", "await text: never shown"], "--local",
                               "--containers", "--nodes", "1", "--dir", place.dir, "--base", place.base)
        console.await_text("hosted")
        pid = place.first_process(1)
        self.assertNotEqual(os.readlink(f"/proc/{pid}/ns/net"), os.readlink("/proc/self/ns/net"))
        self.assertIn("runc version", place.in_node(1, "runc", "--version").stdout)
        console.process.kill()
        wait_for(lambda: not os.path.exists(f"/proc/{pid}"), 60, "the node's end")


if __name__ == "__main__":
    main()
