# SPDX-License-Identifier: GPL-3.0-or-later
"""The unit engine is killed, or executes itself anew, while units run: the next one goes on where it was."""
import os
import random

from qdtest import main, proves, wait_for
from unit_machine import MachineCase

COUNT = 12  # of services that start and stop while the engine is killed
UNITS = {
    "plain.service": "[Service]\nExecStart=/bin/sleep 5001\nPrivateTmp=yes\n",
    "children.service": "[Service]\nExecStart=/bin/sh -c \"setsid sh -c 'sleep 5002 & sleep 5002 &' & wait; exec sleep 5003\"\n",
    "forking.service": "[Service]\nType=forking\nPIDFile=/run/forking.pid\n"
                       "ExecStart=/bin/sh -c 'sleep 5004 & echo $! >/run/forking.pid'\n",
    "telling.service": "[Service]\nType=notify\nNotifyAccess=all\nExecStart=/bin/sh -c "
                       "'while ! test -e /run/ready; do sleep 0.02; done; systemd-notify --ready --status=there; exec sleep 5005'\n",
    "notifying.service": "[Service]\nType=notify\nNotifyAccess=all\nExecStart=/bin/sh -c "
                         "'until test -e /run/notifying; do sleep 0.02; done; "
                         "systemd-notify --no-block --ready --status=ready; exec sleep 5014'\n",
    "done.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
    "steps.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\n" + "".join(
        f"ExecStart=/bin/sh -c 'echo {step} >>/run/steps; sleep 0.2'\n" for step in "abcd"),
    "failed.service": "[Service]\nExecStart=/bin/sh -c 'exit 7'\n",
    "again.service": "[Service]\nExecStart=/bin/sleep 5006\nRestart=on-failure\nRestartSec=50ms\n",
    "once.service": "[Service]\nExecStart=/bin/sleep 5007\n",
    "counting.service": "[Service]\nExecStart=/bin/sh -c "
                        "'i=0; while ! test -e /run/counted; do echo line $i; i=$((i+1)); sleep 0.002; done; echo last $i; exec sleep 5008'\n",
    "unheard.service": "[Service]\nSyslogIdentifier=unheard\nExecStart=/bin/sh -c "
                       "'mkfifo /run/unheard; read go </run/unheard; seq 500; echo >/run/unheard; exec sleep 5013'\n",
    "echo.socket": "[Socket]\nListenStream=127.0.0.1:7100\n",
    "echo.service": "[Service]\nExecStart=/usr/bin/python3 /run/echo.py\n",
    "leaving.socket": "[Socket]\nListenStream=/run/leaving.sock\n",
    "leaving.service": "[Service]\nExecStart=/usr/bin/python3 /run/leaving.py\nFileDescriptorStoreMax=2\n",
    "late.timer": "[Timer]\nOnActiveSec=1h\n",
    "late.service": "[Service]\nExecStart=/bin/true\n",
    "own.service": "[Service]\nDynamicUser=yes\nPrivateNetwork=yes\nSetCredential=key:secret\nExecStart=/bin/sleep 5011\n"
                   "ExecReload=/bin/sh -c 'echo $(id -u) $(readlink /proc/self/ns/net) $(cat $CREDENTIALS_DIRECTORY/key)'\n",
    "joined.service": "[Unit]\nJoinsNamespaceOf=own.service\n[Service]\nPrivateNetwork=yes\nPrivateTmp=yes\nExecStart=/bin/sleep 5012\n",
    "exited.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nPrivateTmp=yes\nExecStart=/bin/true\n",
    "storm@.service": "[Service]\nExecStartPre=/bin/true\n"
                      "ExecStart=/bin/sh -c 'echo $INVOCATION_ID >>/run/storm/%i; exec sleep 60%i'\n",
}
ECHO = """import socket
listening = socket.socket(fileno=3)
while True:
    one = listening.accept()[0]
    one.sendall(b'x')
    one.close()
"""
LEAVING = """import os, signal, socket
names = os.environ['LISTEN_FDNAMES'].split(':')
if 'count' in names:
    count = 3 + names.index('count')
else:
    count = os.memfd_create('count')
    engine = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    engine.connect(os.environ['NOTIFY_SOCKET'])
    socket.send_fds(engine, [b'FDSTORE=1\\nFDNAME=count'], [count])
os.write(count, b'x')
print(*names, 'run', os.fstat(count).st_size, flush=True)
signal.pause()
"""
SHOWN = ("MainPID,InvocationID,SubState,ActiveEnterTimestampMonotonic,ExecMainStartTimestampMonotonic,ExecMainStatus,NRestarts,"
         "StatusText,Result,ControlGroup,NextElapseUSecMonotonic")
KEPT = ("plain.service", "children.service", "forking.service", "done.service", "failed.service", "echo.socket", "late.timer",
        "run.scope", "made.service", "system.slice", "basic.target")


def await_children(machine):
    """Until the shells of children.service have become what they start."""
    wait_for(lambda: len(machine.running("sleep 5002")) == 2 and machine.running("sleep 5003"), 10, "the processes")


class Takeover(MachineCase):
    units = UNITS

    def kill(self, also=""):
        """Kills the engine, and what else is to happen before the next one is there."""
        self.sh(f"kill -KILL {self.machine.engine_pid()}; {also}")
        self.await_engine()

    def await_engine(self):
        wait_for(lambda: self.machine.systemctl("is-system-running").stdout.strip() in ("running", "degraded", "starting"), 10,
                 "the next engine")

    def engine_group(self):
        return self.sh(f"ps -o pgid= -p {self.machine.engine_pid()}")

    def shown(self):
        return {unit: self.machine.systemctl("show", unit, "--property", SHOWN).stdout for unit in KEPT}

    def start(self, *units):
        done = self.machine.systemctl("start", *units)
        self.assertEqual(done.returncode, 0, done.stderr + self.machine.log())

    def start_all(self):
        self.start("plain", "children", "forking", "done", "echo.socket", "late.timer")
        self.machine.systemctl("start", "failed")
        self.sh("systemd-run --scope --unit run sleep 5009 >/dev/null 2>&1 &")
        self.sh("systemd-run --unit made --remain-after-exit sleep 5010")
        self.sh("systemctl set-environment KEPT=yes; systemctl set-property --runtime plain.service MemoryMax=100M")
        self.sh("systemctl mask --runtime absent.service 2>/dev/null; mkdir -p /run/storm")
        self.await_sub("run.scope", "running")
        self.await_sub("failed.service", "failed")
        await_children(self.machine)

    @proves("S7")
    def test_1_all_is_as_it_was(self):
        self.machine.write("echo.py", ECHO)
        self.sh(f"cp {self.machine.dir}/echo.py /run/")
        self.start_all()
        before = self.shown()
        groups = self.sh("ps -e -o pid=,args= | grep 'sleep 50' | grep -v grep")
        old, group = self.machine.engine_pid(), self.engine_group()
        self.kill()
        self.assertNotEqual(self.machine.engine_pid(), old)
        self.assertEqual(self.engine_group(), group)  # to which the kernel's automounter answers
        self.assertEqual(self.shown(), before)
        self.assertEqual(self.sh("ps -e -o pid=,args= | grep 'sleep 50' | grep -v grep"), groups)
        self.assertIn("KEPT=yes", self.machine.systemctl("show-environment").stdout)
        self.assertEqual(self.machine.show("plain", "MemoryMax"), "104857600")
        self.assertEqual(self.machine.show("absent.service", "LoadState"), "masked")
        self.assertEqual(self.machine.show("made.service", "Transient"), "yes")

    @proves("S7")
    def test_2_ends_that_nobody_heard(self):
        self.start("again", "once")
        pids = {unit: self.machine.show(unit, "MainPID") for unit in ("again", "once", "made")}
        self.kill(f"kill -KILL {pids['again']}; kill -TERM {pids['once']}")
        wait_for(lambda: self.machine.show("again", "NRestarts") == "1", 10, "the restart")
        self.await_sub("again.service", "running")
        self.assertNotEqual(self.machine.show("again", "MainPID"), pids["again"])
        self.await_sub("once.service", "dead")
        self.assertEqual(self.machine.show("once", "Result"), "success")
        self.machine.run("pkill", "-f", "sleep 5009")
        wait_for(lambda: self.machine.show("run.scope", "ActiveState") == "inactive", 10, "the end of the scope")
        self.machine.systemctl("stop", "made", "children", "forking")
        self.assertEqual(self.machine.processes("sleep 5002") + self.machine.processes("sleep 5004"), [])

    @proves("S122")
    def test_3_nobody_is_refused(self):
        ask = ("import socket, sys, time\nend = time.monotonic() + 1.5\nn = 0\n"
               "while time.monotonic() < end:\n"
               "    one = socket.create_connection(('127.0.0.1', 7100), 5)\n    assert one.recv(1) == b'x'\n    n += 1\n"
               "print(n)")
        self.machine.write("ask.py", ask)
        self.sh(f"python3 {self.machine.dir}/ask.py >/run/asked 2>&1 & echo $! >/run/asking")
        for _ in range(3):
            self.kill()
        self.sh("while kill -0 $(cat /run/asking) 2>/dev/null; do sleep 0.05; done")
        self.assertRegex(self.sh("cat /run/asked"), r"^\d+\n$")
        self.machine.systemctl("stop", "echo.service")
        self.assertEqual(self.machine.show("echo.socket", "SubState"), "listening")

    def lines(self):
        """What counting.service has written, up to its last line."""
        run = "_SYSTEMD_INVOCATION_ID=" + self.machine.show("counting", "InvocationID")
        self.sh("touch /run/counted")

        def said(word):
            return [entry["MESSAGE"] for entry in self.machine.journal(run) if entry["MESSAGE"].startswith(word)]
        last = wait_for(lambda: said("last "), 10, "the last line")[0]
        return int(last.split()[1]), said("line ")

    @proves()
    def test_4_a_start_goes_on(self):
        self.sh("systemctl start --no-block steps telling counting")
        self.kill()
        self.sh("touch /run/ready")
        self.kill()
        self.await_sub("telling.service", "running")
        self.assertEqual(self.machine.show("telling", "StatusText"), "there")
        self.await_sub("steps.service", "exited")
        self.assertEqual(self.sh("cat /run/steps"), "a\nb\nc\nd\n")
        count, said = self.lines()
        # But what each of the two that were killed had taken and not yet written: one piece, however long.
        numbers = [-1, *(int(line.split()[1]) for line in said), count]
        steps = [after - before for before, after in zip(numbers, numbers[1:])]
        self.assertGreater(min(steps), 0)
        self.assertLess(len([step for step in steps if step > 1]), 3)
        # What is written while there is no engine is in nobody's hands, and all of it is kept.
        self.start("unheard")
        self.sh("until test -e /run/unheard; do sleep 0.01; done")
        self.sh(f"kill -STOP {self.machine.engine_pid()}; echo >/run/unheard; cat /run/unheard")
        self.kill()
        wanted = [str(number) for number in range(1, 501)]
        wait_for(lambda: [entry["MESSAGE"] for entry in self.machine.journal("-t", "unheard")] == wanted, 10, "each line")

    @proves()
    def test_4_a_start_survives_a_kill_while_its_notification_is_handled(self):
        self.start("--no-block", "notifying")
        self.await_sub("notifying.service", "start")
        engine = self.machine.engine_pid()
        # With a file size limit of 0, the next write of the state kills the unit engine.
        self.sh(f"prlimit --pid {engine} --fsize=0 --core=0 && touch /run/notifying")
        wait_for(lambda: self.machine.run("kill", "-0", str(engine)).returncode != 0, 10, "the unit engine to die")
        self.await_sub("notifying.service", "running")
        self.assertEqual(self.machine.show("notifying", "StatusText"), "ready")

    @proves("S7")
    def test_5_at_any_moment(self):
        seed = int(os.environ.get("QD_SEED", "1"))
        chance = random.Random(seed)
        names = [f"storm@{number}.service" for number in range(10, 10 + COUNT)]
        for turn in range(5):
            self.sh(f"rm -f /run/storm/*; systemctl start --no-block {' '.join(names)}; sleep {chance.random() * 0.08}; "
                    f"kill -KILL {self.machine.engine_pid()}")
            self.await_engine()
            wait_for(lambda: self.machine.systemctl("is-active", *names).stdout.split() == ["active"] * COUNT, 10,
                     f"all to run (seed {seed}, turn {turn}): " + self.machine.systemctl("list-units", "storm*").stdout)
            for number in range(10, 10 + COUNT):
                # Active is a service as soon as it has a process, which runs its program a little later.
                runs = self.sh(f"until test -s /run/storm/{number}; do sleep 0.02; done; cat /run/storm/{number}")
                self.assertEqual(len(runs.splitlines()), 1, (seed, turn, number))
                self.assertEqual(len(self.machine.processes(f"sleep 60{number}")), 1, (seed, turn, number))
            self.sh(f"systemctl stop --no-block {' '.join(names)}; sleep {chance.random() * 0.05}; "
                    f"kill -KILL {self.machine.engine_pid()}")
            self.await_engine()
            wait_for(lambda: set(self.machine.systemctl("is-active", *names).stdout.split()) == {"inactive"}, 10,
                     f"all to be down (seed {seed}, turn {turn})")
            self.assertEqual(self.machine.processes("sleep 60"), [])

    @proves()
    def test_6_executed_anew_in_place(self):
        self.sh("rm /run/counted; systemctl restart counting")
        self.start("again", "once")
        before, old = self.shown(), self.machine.engine_pid()
        once = self.machine.show("once", "MainPID")
        # Scripts of packages go on at once: the call ends when the next program can be asked.
        done = self.sh("systemctl daemon-reexec && systemctl is-active plain.service")
        self.assertEqual(done, "active\n")
        self.assertEqual(self.machine.engine_pid(), old)
        self.assertEqual(self.shown(), before)
        self.sh(f"kill -USR1 {once}")
        self.await_sub("once.service", "failed")
        self.assertEqual(self.machine.show("once", "ExecMainStatus"), "10")
        count, said = self.lines()
        self.assertEqual(said, [f"line {number}" for number in range(count)])

    @proves()
    def test_7_a_memory_that_cannot_be_read(self):
        pid, invocation = self.machine.show("plain", "MainPID"), self.machine.show("plain", "InvocationID")
        self.sh(f"kill -STOP {self.machine.engine_pid()}; sed -i '1s/state 1/state 99/' /run/quarterdeck/unitd.state")
        self.kill()
        self.assertIn("has format 99, but this unit engine supports formats up to 1", self.machine.log())
        self.assertEqual([self.machine.show("plain", "MainPID"), self.machine.show("plain", "InvocationID")], [pid, invocation])
        self.assertEqual(self.machine.show("plain", "SubState"), "running")

    def folders(self, unit):
        return int(self.sh(f"ls /tmp | grep -c -- '-{unit}.service-' || true"))

    @proves("S7")
    def test_8_what_was_made_for_a_run(self):
        self.start("own", "joined", "exited")
        main = self.machine.show("own", "MainPID")
        self.kill()
        self.assertEqual(self.machine.systemctl("reload", "own").returncode, 0, self.machine.log())
        self.machine.await_message("own", self.sh(f"echo $(stat -c %u /proc/{main}) $(readlink /proc/{main}/ns/net) secret").strip())
        self.machine.systemctl("stop", "own")
        self.assertEqual(self.sh("ls /run/credentials /run/quarterdeck/own/users"), "/run/credentials:\n\n/run/quarterdeck/own/users:\n")
        self.assertEqual([self.folders("own"), self.folders("exited")], [1, 1])  # the other one has it still
        self.machine.systemctl("stop", "joined", "exited")
        self.assertEqual([self.folders("own"), self.folders("exited")], [0, 0])

    @proves()
    def test_9_what_a_service_has_left_with_the_engine(self):
        self.machine.write("leaving.py", LEAVING)
        self.sh(f"cp {self.machine.dir}/leaving.py /run/")

        def holds(count):
            wait_for(lambda: self.machine.show("leaving", "NFileDescriptorStore") == count, 10, f"{count} descriptors")
        self.start("leaving.socket", "leaving.service")
        self.machine.await_message("leaving", "leaving.socket run 1")
        holds("1")
        self.kill()
        holds("1")
        self.machine.systemctl("restart", "leaving.service")
        self.machine.await_message("leaving", "leaving.socket count run 2")
        self.assertEqual(self.machine.systemctl("daemon-reexec").returncode, 0)
        self.await_engine()
        self.machine.systemctl("restart", "leaving.service")
        self.machine.await_message("leaving", "leaving.socket count run 3")
        self.machine.systemctl("stop", "leaving.service")
        holds("0")


class TakeoverByDescent(MachineCase):
    """Without control groups."""
    units = {name: UNITS[name] for name in ("plain.service", "children.service", "again.service")}
    groups = False

    @proves("S7")
    def test_services_go_on(self):
        self.assertIn("tracked by process ancestry", self.machine.log())
        self.machine.systemctl("start", "plain", "children", "again")
        await_children(self.machine)
        pids = [self.machine.show(unit, "MainPID") for unit in ("plain", "children", "again")]
        self.sh(f"kill -KILL {self.machine.engine_pid()}; kill -KILL {pids[2]}")
        wait_for(lambda: self.machine.show("again", "NRestarts") == "1", 20, "the next engine")
        self.assertEqual([self.machine.show(unit, "MainPID") for unit in ("plain", "children")], pids[:2])
        self.assertNotIn("0", pids)
        self.machine.systemctl("stop", "children")
        self.assertEqual(self.machine.processes("sleep 5002") + self.machine.processes("sleep 5003"), [])


if __name__ == "__main__":
    main()
