# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that log by themselves: syslog(3), journald's own protocol and streams, on a machine whose engine is ours. The
clients are Debian's: logger, systemd-cat, and the C library."""
import os
import re
import unittest

from qdtest import main, proves, wait_for
from unit_machine import MachineCase

# sd_journal_send() of libsystemd, and syslog() of the C library; then it waits, so that it can be looked at.
SPEAKS = """
import ctypes, os, signal, syslog
syslog.openlog("speaker", syslog.LOG_PID, syslog.LOG_DAEMON)
syslog.syslog(syslog.LOG_WARNING, "by syslog")
journal = ctypes.CDLL("libsystemd.so.0")
journal.sd_journal_send(b"MESSAGE=by the journal", b"PRIORITY=%i", 3, b"OWN_FIELD=own", b"_UID=4711", None)
journal.sd_journal_send(b"MESSAGE=large", b"PRIORITY=6", b"OWN_FIELD=%s", b"x" * 3000000, None)
journal.sd_journal_print(5, b"a notice")
signal.pause()
"""

# An entry in a file that its writer could still change.
UNSEALED = """
import os, socket
name = os.path.join(os.path.dirname(__file__), "unsealed.entry")
with open(name, "w+") as file:
    file.write("MESSAGE=unsealed\\nSYSLOG_IDENTIFIER=unsealed\\n")
    file.flush()
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as to:
        to.connect("/run/systemd/journal/socket")
        socket.send_fds(to, [b""], [file.fileno()])
"""

# Another journal, which has its place until one message has come.
OTHER = """
import os, socket
place = "/run/systemd/journal/socket"
os.unlink(place)
with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as there:
    there.bind(place)
    print("ready", flush=True)
    print(there.recv(4096), flush=True)
"""

LARGE = 3_000_000  # bytes of a field, which is kept whole


@unittest.skipIf(os.geteuid() != 0, "only root may give a machine a /dev of its own")
class Logging(MachineCase):
    own_dev = True
    units = {
        "speaks.service": "[Service]\nExecStart=/usr/bin/python3 /run/speaks.py\n",
        "humble.service": "[Service]\nUser=daemon\nExecStart=/usr/bin/python3 /run/speaks.py\n",
        "last.service": "[Service]\nType=oneshot\nExecStart=/usr/bin/logger -t words -p local3.err the last words\n",
        "cat.service": "[Service]\nExecStart=/usr/bin/systemd-cat -t catted -p warning /bin/sh -c 'echo plain; "
                       "echo \"<2>urgent\"; exec sleep 1000'\nStandardOutput=null\n",
        "much.service": "[Service]\nType=oneshot\nLogRateLimitIntervalSec=1s\nLogRateLimitBurst=20\n"
                        "ExecStart=/bin/sh -c 'i=0; while [ $$i -lt 200 ]; do echo line $$i; i=$$((i+1)); done; "
                        "echo \"<3>urgent\"'\nExecStart=/bin/sleep 3\nExecStart=/bin/echo after a while\n",
        "brief.service": "[Service]\nType=oneshot\nLogRateLimitIntervalSec=1h\nLogRateLimitBurst=5\n"
                         "ExecStart=/bin/sh -c 'seq 100'\n",
        "free.service": "[Service]\nType=oneshot\nLogRateLimitIntervalSec=0\n"
                        "ExecStart=/bin/sh -c 'seq 10500'\n",
    }

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        folder = cls.machine.put("speaks.py", SPEAKS)
        done = cls.machine.run("cp", f"{folder}/speaks.py", "/run/speaks.py")
        assert done.returncode == 0, done

    def start(self, unit):
        done = self.machine.systemctl("start", unit)
        self.assertEqual(done.returncode, 0, done.stderr + self.machine.log())

    def assert_fields(self, entry, **fields):
        self.assertEqual({name: entry.get(name) for name in fields}, fields, entry)

    @proves()
    def test_1_what_a_service_logs_is_its_own(self):
        self.start("speaks.service")
        pid = self.machine.show("speaks", "MainPID")
        invocation = self.machine.show("speaks", "InvocationID")
        common = {"_PID": pid, "_UID": "0", "_COMM": "python3", "_SYSTEMD_UNIT": "speaks.service",
                  "_SYSTEMD_SLICE": "system.slice", "_SYSTEMD_CGROUP": "/system.slice/speaks.service",
                  "_SYSTEMD_INVOCATION_ID": invocation}
        entry = self.machine.await_message("speaks.service", "by syslog")
        self.assert_fields(entry, PRIORITY="4", SYSLOG_FACILITY="3", SYSLOG_IDENTIFIER="speaker", SYSLOG_PID=pid,
                           _TRANSPORT="syslog", **common)
        entry = self.machine.await_message("speaks.service", "by the journal")
        self.assert_fields(entry, PRIORITY="3", OWN_FIELD="own", SYSLOG_IDENTIFIER="python3", _TRANSPORT="journal", **common)
        entry = self.machine.await_message("speaks.service", "large")  # in a datagram: it is root's
        self.assertEqual(len(entry["OWN_FIELD"]), LARGE)
        self.start("humble.service")
        entry = self.machine.await_message("humble.service", "large")  # in a file in memory
        self.assertEqual(len(entry["OWN_FIELD"]), LARGE)
        self.assert_fields(entry, _UID="1", _GID="1", _SYSTEMD_UNIT="humble.service")
        self.assert_fields(self.machine.await_message("speaks.service", "a notice"), PRIORITY="5", **common)

    @proves()
    def test_2_last_words_come_before_the_end(self):
        for _ in range(5):
            self.start("last.service")
        entry = self.machine.await_message("last.service", "the last words")
        self.assert_fields(entry, PRIORITY="3", SYSLOG_FACILITY="19", SYSLOG_IDENTIFIER="words")
        wait_for(lambda: len([e for e in self.machine.journal("-u", "last.service") if e["MESSAGE"] == "the last words"]) == 5,
                 10, "the last words of each run")

    @proves()
    def test_3_systemd_cat_has_a_stream(self):
        self.start("cat.service")
        entry = self.machine.await_message("cat.service", "plain")
        self.assert_fields(entry, PRIORITY="4", SYSLOG_IDENTIFIER="catted", _TRANSPORT="stdout",
                           _SYSTEMD_UNIT="cat.service")
        self.assert_fields(self.machine.await_message("cat.service", "urgent"), PRIORITY="2")
        self.machine.systemctl("stop", "cat.service")

    @proves()
    def test_4_what_belongs_to_no_unit_is_kept_as_well(self):
        self.sh("logger -t somebody hello; echo piped | systemd-cat -t pipe; logger --journald <<'END'\n"
                "MESSAGE=by a file\nSYSLOG_IDENTIFIER=somebody\nEND\n")
        for name, text in (("somebody", "hello"), ("pipe", "piped"), ("somebody", "by a file")):
            wait_for(lambda n=name, t=text: [e for e in self.machine.journal("-t", n) if e["MESSAGE"] == t], 10, text)

    @proves()
    def test_4b_a_file_that_is_not_sealed_holds_nobody_up(self):
        """An ordinary file in an otherwise empty message is not looked at, and what comes after it is."""
        folder = self.machine.put("unsealed.py", UNSEALED)
        self.sh(f"python3 {folder}/unsealed.py")
        self.sh("logger -t unsealed hello")
        wait_for(lambda: self.machine.journal("-t", "unsealed"), 10, "what was logged afterwards")
        self.assertEqual([entry["MESSAGE"] for entry in self.machine.journal("-t", "unsealed")], ["hello"])

    @proves()
    def test_5_too_much_is_counted(self):
        self.start("much.service")
        entries = wait_for(lambda: [e for e in [self.machine.journal("-u", "much.service")]
                                    if "after a while" in [one["MESSAGE"] for one in e]], 10, "the last line")[0]
        texts = [entry["MESSAGE"] for entry in entries if entry.get("_TRANSPORT") == "stdout"]
        kept = len(texts) - 2
        # A unit may say more while the journal has room (journald.conf(5)): by a quarter for each doubling.
        self.assertIn(kept, [20 * quarters // 4 for quarters in range(4, 24)])
        self.assertEqual(texts, [f"line {i}" for i in range(kept)] + ["urgent", "after a while"])
        said = wait_for(lambda: self.machine.journal(f"N_DROPPED={200 - kept}"), 10, "how many were left out")
        self.assertEqual(said[0]["MESSAGE"], f"Suppressed {200 - kept} messages from much.service")
        self.assertEqual(said[0]["MESSAGE_ID"], "a596d6fe7bfa4994828e72309e95d61e")
        self.start("brief.service")  # is gone with its end; what it said too much is told all the same
        left_out = 100 - 5 * (kept * 4 // 20) // 4
        said = wait_for(lambda: self.machine.journal(f"N_DROPPED={left_out}"), 10, "how many were left out")
        self.assertEqual(said[0]["MESSAGE"], f"Suppressed {left_out} messages from brief.service")
        self.start("free.service")
        wait_for(lambda: self.sh("journalctl -q -o cat -t sh -t seq -u free.service | grep -c ^10500 || true").strip() == "1",
                 10, "the last of many lines")

    @proves("S9")
    def test_6_one_log_for_all(self):
        """What came by syslog, by the journal's protocol and by standard output is one log: same layout, one format."""
        self.start("speaks.service")
        self.start("cat.service")
        self.machine.await_message("cat.service", "plain")
        units = ("-u", "speaks.service", "-u", "cat.service", "-u", "last.service")

        def both():
            """What is written comes in meanwhile: until both looks are at the same."""
            lines = self.machine.run("journalctl", "--no-pager", "-q", *units).stdout.splitlines()
            entries = self.machine.journal(*units)
            return (lines, entries) if len(lines) == len(entries) else None

        lines, entries = wait_for(both, 10, "the same entries in both formats")
        self.assertGreater(len(lines), 8)
        for line in lines:
            self.assertRegex(line, r"^[A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d unit-machine [\w.-]+\[\d+\]: ")
        self.assertEqual({entry["_TRANSPORT"] for entry in entries}, {"syslog", "journal", "stdout"})
        for entry in entries:
            for name in ("MESSAGE", "PRIORITY", "_PID", "_UID", "_BOOT_ID", "_MACHINE_ID", "_HOSTNAME",
                         "__REALTIME_TIMESTAMP", "__CURSOR"):
                self.assertIn(name, entry)
        files = self.sh("head -qc8 /var/log/journal/*/*.journal").strip()
        self.assertTrue(re.fullmatch("(LPKSHHRH)+", files), files)

    @proves()
    def test_7_another_journal_keeps_its_places(self):
        """Whoever listens there before the engine does is left alone; after a kill -9 the engine has its own again."""
        folder = self.machine.put("other.py", OTHER)
        self.sh(f": >/run/other.out; python3 {folder}/other.py >/run/other.out 2>&1 &")
        wait_for(lambda: self.sh("cat /run/other.out") == "ready\n", 10, "the other journal")
        self.restart_engine()
        wait_for(lambda: "another journal is listening on /run/systemd/journal/socket" in self.machine.log(), 10, "a warning")
        self.sh("logger --journald <<'END'\nMESSAGE=to the other\nEND\n")
        wait_for(lambda: "to the other" in self.sh("cat /run/other.out"), 10, "what was logged to come to the other journal")
        self.restart_engine()
        self.sh("logger -t again hello")
        wait_for(lambda: self.machine.journal("-t", "again"), 10, "what was logged afterwards")


if __name__ == "__main__":
    main()
