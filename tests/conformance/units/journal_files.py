# SPDX-License-Identifier: GPL-3.0-or-later
"""The engine's journal files in every state that a machine brings them into, read and judged by Debian's journalctl: while
they are written, closed, after their writer was killed, damaged, and on a full disk."""
from qdtest import main, proves, wait_for
from unit_machine import MachineCase

LINES = 150_000
ACTIVE = "/var/log/journal/*/system@unitd.journal"


class JournalFiles(MachineCase):
    units = {
        "talk@.service": "[Service]\nType=oneshot\nExecStart=/bin/echo said %i\n",
        # Its last line comes when the engine has been killed, and not before.
        "flood.service": "[Service]\nLogRateLimitIntervalSec=0\nSyslogIdentifier=seq\n"
                         f"ExecStart=/bin/sh -c 'seq -f no=%%.0f {LINES - 1}; until test -e /run/killed; do sleep 0.02; done; "
                         f"echo no={LINES}'\n",
    }

    def say(self, name):
        done = self.machine.systemctl("start", f"talk@{name}.service")
        self.assertEqual(done.returncode, 0, done.stderr)

    def hear(self, name):
        return self.machine.await_message(f"talk@{name}.service", f"said {name}")

    def files(self):
        return self.sh("cd /var/log/journal/*/ && ls").split()

    def assert_sound(self):
        done = self.machine.run("journalctl", "--verify", "--quiet", timeout=60)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertNotIn("FAIL", done.stderr)

    @proves("S26")
    def test_1_written_and_closed(self):
        self.say("first")
        self.hear("first")
        self.assert_sound()  # while it is open
        self.sh("journalctl --sync")
        self.assert_sound()
        self.sh("journalctl --rotate")
        self.say("second")
        self.hear("second")
        self.hear("first")
        self.assertEqual(len(self.files()), 2)
        self.assert_sound()

    @proves("S26")
    def test_2_killed_while_it_writes(self):
        before = len(self.files())
        self.say("early")
        self.machine.systemctl("start", "flood.service")
        wait_for(lambda: self.machine.run("journalctl", "-q", "-u", "flood", "-n1", "-ocat", "-t", "seq").stdout, 10, "the flood")
        self.restart_engine()
        self.sh("touch /run/killed")
        wait_for(lambda: self.machine.run("journalctl", "-q", "-u", "flood", "-n1", "-ocat", "-t", "seq").stdout == f"no={LINES}\n",
                 60, "the last line")
        self.await_sub("flood.service", "dead")
        self.sh("journalctl --sync")  # who judges a file for seconds must not meet an entry that is being written
        self.assert_sound()
        lines = self.sh("journalctl -q -u flood -ocat -t seq").splitlines()
        numbers = [int(line[3:]) for line in lines if line.startswith("no=")]
        self.assertLess(len(lines) - len(numbers), 2)  # the rest of a line whose beginning went with the engine
        self.assertEqual((numbers[0], numbers[-1]), (1, LINES))
        # What the engine had taken and not yet written went with it: one piece, and nothing else.
        steps = [after - before for before, after in zip(numbers, numbers[1:])]
        self.assertGreater(min(steps), 0)
        self.assertLess(len([step for step in steps if step > 1]), 2)
        self.assertFalse([name for name in self.files() if name.endswith("~")])
        self.assertLess(len(self.files()), before + 4)
        self.hear("early")

    @proves("S26")
    def test_3_damaged(self):
        self.say("sound")
        self.sh("journalctl --rotate")
        self.say("lost")
        self.hear("lost")
        self.sh(f"printf damaged | dd conv=notrunc status=none of=$(echo {ACTIVE})")
        self.restart_engine()
        self.say("afterwards")
        self.hear("afterwards")
        self.hear("sound")
        self.assertEqual(len([name for name in self.files() if name.endswith("~")]), 1)
        self.sh("rm /var/log/journal/*/*~; journalctl --rotate")
        # Behind the header: it is named, and the others are read all the same.
        closed = self.sh("grep -l 'said afterwards' /var/log/journal/*/system@*-*.journal").strip()
        self.sh(f"head -c4096 /dev/urandom | dd conv=notrunc status=none bs=1 of={closed} seek=$(($(stat -c%s {closed}) - 5000))")
        judged = self.machine.run("journalctl", "--verify", "--quiet", timeout=60)
        self.assertNotEqual(judged.returncode, 0)
        self.assertIn(f"FAIL: {closed}", judged.stderr)
        self.hear("sound")
        self.sh(f"rm {closed}")
        self.assert_sound()

    @proves("S26")
    def test_4_a_disk_that_is_full(self):
        """A service is not held up by it, and what it says comes when there is room."""
        self.sh("mount -t tmpfs -o size=20m none /var/log/journal; head -c 30M /dev/zero >/var/log/journal/filler || true")
        self.restart_engine()
        self.say("crowded")
        wait_for(lambda: "journal writes are delayed: cannot extend the file" in self.machine.log(), 10, "a word of it")
        self.sh("rm /var/log/journal/filler")
        self.hear("crowded")
        self.assert_sound()


if __name__ == "__main__":
    main()
