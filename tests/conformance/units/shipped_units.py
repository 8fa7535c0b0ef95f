# SPDX-License-Identifier: GPL-3.0-or-later
"""The units that CoreOS ships, and those that its guide begins with, to the letter, on a machine that has them where it had
them: below /usr/lib, which nobody can change. The programs that they call are stand-ins (USR): a container is a process in
namespaces of its own."""
import os
import subprocess

from bare_agents import BareAgent
from local_cluster import ETCDCTL_TIMEOUTS
from qdtest import main, proves, wait_for
from unit_machine import MachineCase

# What is active on a node that has just started. time-set.target is newer than CoreOS.
TARGETS = {
    "basic": "Basic System", "cryptsetup": "Local Encrypted Volumes",
    "early-docker": "Run Docker containers before main Docker starts up",
    "getty": "Login Prompts", "local-fs-pre": "Preparation for Local File Systems", "local-fs": "Local File Systems",
    "multi-user": "Multi-User System", "network": "Network", "paths": "Path Units", "remote-fs": "Remote File Systems",
    "slices": "Slice Units", "sockets": "Socket Units", "swap": "Swaps", "sysinit": "System Initialization",
    "system-config": "Load system-provided cloud configs", "time-set": "System Time Set", "time-sync": "System Time Synchronized",
    "timers": "Timer Units"}
VENDOR = {
    "early-docker.target": "[Unit]\nDescription=Run Docker containers before main Docker starts up\n",
    "system-config.target": "[Unit]\nDescription=Load system-provided cloud configs\n",
    # Links, on CoreOS.
    "sysinit.target.d/coreos.conf": "[Unit]\nWants=cryptsetup.target local-fs-pre.target\n",
    "multi-user.target.d/coreos.conf": "[Unit]\nWants=early-docker.target getty.target network.target remote-fs.target "
                                       "system-config.target time-sync.target\n",
    "docker.socket": "[Unit]\nDescription=Docker Socket for the API\nPartOf=docker.service\n"
                     "[Socket]\nListenStream=/var/run/docker.sock\nSocketMode=0660\n[Install]\nWantedBy=sockets.target\n",
    "docker.service": """[Unit]
Description=Docker Application Container Engine
Documentation=http://docs.docker.com
After=docker.socket early-docker.target network.target
Requires=docker.socket early-docker.target

[Service]
Environment=TMPDIR=/var/tmp
EnvironmentFile=-/run/flannel_docker_opts.env
MountFlags=slave
LimitNOFILE=1048576
LimitNPROC=1048576
ExecStart=/usr/lib/coreos/dockerd --daemon --host=fd:// $DOCKER_OPTS $DOCKER_OPT_BIP $DOCKER_OPT_MTU $DOCKER_OPT_IPMASQ

[Install]
WantedBy=multi-user.target
""",
    "motdgen.path": "[Unit]\nDescription=Watch for update engine configuration changes\n"
                    "[Path]\nPathChanged=/etc/coreos/update.conf\n",
    "motdgen.service": "[Unit]\nDescription=Generate /run/coreos/motd\nBefore=systemd-user-sessions.service\n"
                       "After=locksmithd.service\n[Service]\nType=oneshot\nExecStart=/usr/lib/coreos/motdgen\n",
    "sshd.socket": "[Unit]\nDescription=OpenSSH Server Socket\nConflicts=sshd.service\n"
                   "[Socket]\nListenStream=22\nAccept=yes\n\n[Install]\nWantedBy=sockets.target\n",
    "sshd@.service": "[Unit]\nDescription=OpenSSH per-connection server daemon\n"
                     "[Service]\nExecStart=-/usr/sbin/sshd -i -e\nStandardInput=socket\nStandardError=journal\n",
    "usr-share-oem.mount": """[Unit]
DefaultDependencies=no
Wants=addon-run@usr-share-oem.service addon-config@usr-share-oem.service
Before=addon-run@usr-share-oem.service addon-config@usr-share-oem.service
Conflicts=umount.target
Before=local-fs.target umount.target ldconfig.service
ConditionVirtualization=!container
ConditionPathExists=!/usr/.noupdate

[Mount]
What=/dev/disk/by-label/OEM
Where=/usr/share/oem
Options=nodev,commit=600
Type=ext4
"""}
UNITS = {
    "hello.service": """[Unit]
Description=Hello World
After=docker.service
Requires=docker.service

[Service]
TimeoutStartSec=0
ExecStartPre=-/usr/bin/docker kill busybox1
ExecStartPre=-/usr/bin/docker rm busybox1
ExecStartPre=/usr/bin/docker pull busybox
ExecStart=/usr/bin/docker run --name busybox1 busybox /bin/sh -c "while true; do echo Hello World; sleep 1; done"
ExecStop=/usr/bin/docker stop busybox1
ExecStopPost=/usr/bin/docker rm busybox1

[Install]
WantedBy=multi-user.target
""",
    "apache.service": """[Unit]
Description=My Advanced Service
After=etcd.service
After=docker.service

[Service]
TimeoutStartSec=0
ExecStartPre=-/usr/bin/docker kill apache1
ExecStartPre=-/usr/bin/docker rm apache1
ExecStartPre=/usr/bin/docker pull coreos/apache
ExecStart=/usr/bin/docker run --name apache1 -p 8081:80 coreos/apache /usr/sbin/apache2ctl -D FOREGROUND
ExecStartPost=/usr/bin/etcdctl set /domains/example.com/10.10.10.123:8081 running
ExecStop=/usr/bin/docker stop apache1
ExecStopPost=/usr/bin/docker rm apache1
ExecStopPost=/usr/bin/etcdctl rm /domains/example.com/10.10.10.123:8081

[Install]
WantedBy=multi-user.target
""",
    "relative.service": "[Service]\nExecStart=bin/docker run --name busybox1 busybox\n",
    "addresses.service": "[Service]\nType=oneshot\nEnvironmentFile=/etc/environment\n"
                         "ExecStart=/bin/echo ${COREOS_PUBLIC_IPV4} ${COREOS_PRIVATE_IPV4}\n",
    "swapfile.swap": "[Unit]\nDescription = Test swap file\n\n[Swap]\nWhat = /swapfile\n\n"
                     "[Install]\nWantedBy = multi-user.target\n"}
USR = {
    "bin/docker": """#!/bin/bash
# docker VERB [--name] NAME ...: its "images" are the machine's own programs.
box=/run/containers; mkdir -p $box
case $1 in
pull) echo "Pulled $2" ;;
run)
    name=$3; shift 3; [ "$1" = -p ] && shift 2; shift
    echo $$ >$box/$name
    exec unshare --pid --mount-proc --uts --fork --kill-child "$@" ;;
kill | stop) pid=$(cat $box/$2) && kill -KILL $pid && while kill -0 $pid 2>/dev/null; do sleep 0.02; done ;;
rm) rm $box/$2 ;;
esac
""",
    "lib/coreos/dockerd": """#!/bin/bash
# Says how it was called, starts a container, and mounts something.
echo "called with $# words: $*"
echo "descriptors $LISTEN_FDS, files $(ulimit -Hn), processes $(ulimit -Hu)"
unshare --pid --mount-proc --uts --fork bash -c 'echo "inside: files $(ulimit -Hn), processes $(ulimit -Hu)"'
mkdir -p /run/docker-own && mount -t tmpfs own /run/docker-own
echo up
exec sleep 100000
""",
    "lib/coreos/motdgen": """#!/bin/bash
. /etc/coreos/update.conf
mkdir -p /run/coreos; echo "CoreOS $GROUP" >/run/coreos/motd
""",
    "sbin/sshd": "#!/bin/bash\nexec >&0\necho SSH-2.0-OpenSSH_7.1\nread -r line\necho \"it said $line\" >&2\n",
    "sbin/apache2ctl": "#!/bin/bash\nexec python3 -m http.server --bind 127.0.0.1 8081\n",
    "share/oem/.keep": ""}


class ShippedUnits(MachineCase):
    units = UNITS
    vendor = VENDOR
    net = True
    own_dev = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        machine = cls.machine
        cls.agent = BareAgent("store", "127.0.0.1")
        cls.agent.before = ["nsenter", "--target", str(machine.first), "--net"]
        cls.agent.init().start()
        etcdctl = (f"#!/bin/sh\nETCDCTL_API=2 exec /usr/bin/etcdctl.real {ETCDCTL_TIMEOUTS} "
                   f"--endpoints {cls.agent.endpoint()} \"$@\"\n")
        for name, text in {**USR, "bin/etcdctl": etcdctl}.items():
            os.chmod(machine.write(f"usr/{name}", text), 0o755)
        done = machine.run("sh", "-ec", f"""
            cp /usr/bin/etcdctl {machine.dir}/usr/bin/etcdctl.real
            mount -t overlay overlay -o lowerdir={machine.dir}/usr:/usr /usr
            mount --bind {machine.dir}/vendor /usr/lib/systemd/system
            mount -o remount,bind,ro /usr/lib/systemd/system""")
        assert done.returncode == 0, done

    @classmethod
    def tearDownClass(cls):
        cls.agent.stop()
        super().tearDownClass()

    def start(self, unit):
        done = self.machine.systemctl("start", unit)
        self.assertEqual(done.returncode, 0, (done, self.machine.journal("-u", unit)[-5:]))

    def messages(self, unit):
        return [entry["MESSAGE"] for entry in self.machine.journal("-u", unit)]

    @proves("S62")
    def test_1_seventeen_targets_are_active(self):
        rows = self.machine.systemctl("list-units", "--type=target", "--plain", "--no-legend").stdout.splitlines()
        self.assertEqual({tuple(row.split(None, 4)) for row in rows},
                         {(f"{name}.target", "loaded", "active", "active", text) for name, text in TARGETS.items()})

    @proves("S63")
    def test_2_what_is_shipped_cannot_be_changed(self):
        self.assertEqual(self.machine.systemctl("get-default").stdout, "multi-user.target\n")
        for change in ("ln -sf graphical.target /usr/lib/systemd/system/default.target",
                       "echo >/usr/lib/systemd/system/docker.service"):
            self.assertIn("Read-only file system", self.machine.run("sh", "-c", change).stderr)

    @proves("S79", "S80")
    def test_3_docker(self):
        self.start("docker.service")
        self.machine.await_message("docker.service", "up")
        said = self.messages("docker.service")
        self.assertIn("called with 2 words: --daemon --host=fd://", said)
        # In a container root may have less than that: then as much as can be had.
        files, processes = (self.sh(f"bash -c 'ulimit -H{word} 1048576 2>/dev/null; ulimit -H{word}'").strip()
                            for word in "nu")
        self.assertIn(f"descriptors 1, files {files}, processes {processes}", said)
        self.assertIn(f"inside: files {files}, processes {processes}", said)
        self.assertNotIn("/run/docker-own", self.sh("cat /proc/self/mountinfo"))  # MountFlags=slave
        self.sh("echo DOCKER_OPT_MTU=--mtu=1450 >/run/flannel_docker_opts.env")
        self.assertEqual(self.machine.systemctl("restart", "docker.service").returncode, 0)
        self.machine.await_message("docker.service", "called with 3 words: --daemon --host=fd:// --mtu=1450")

    @proves("S1", "S3", "S15")
    def test_4_hello_world(self):
        listed = self.machine.systemctl("list-units", "hello*").stdout
        self.assertIn("0 loaded units listed. Pass --all to see loaded but inactive units, too.", listed)
        files = self.machine.systemctl("list-unit-files", "hello*").stdout
        self.assertRegex(files, r"hello.service +disabled")
        self.assertIn("1 unit files listed.", files)
        self.start("hello")
        row = self.machine.systemctl("list-units", "--plain", "--no-legend", "hello*").stdout.split(None, 4)
        self.assertEqual(row, ["hello.service", "loaded", "active", "running", "Hello World\n"])
        self.machine.await_message("hello.service", "Hello World")
        engine = self.machine.engine_pid()
        said = [entry["MESSAGE"] for entry in self.machine.journal("-u", "hello.service", f"_PID={engine}")]
        self.assertEqual(said, ["Starting hello.service - Hello World...", "Started hello.service - Hello World."])
        # The container is a process of the unit, and the engine the parent of all.
        status = self.machine.systemctl("status", "hello").stdout
        self.assertIn("while true; do echo Hello World", status.split("CGroup: ")[1])

        def shells():
            """One, unless it has just forked: the child looks the same until it is another program."""
            found = [pid for pid in self.machine.processes("echo Hello World") if "unshare" not in
                     self.machine.run("ps", "-o", "comm=", str(pid)).stdout]
            return found if len(found) == 1 else None
        (shell,) = wait_for(shells, 10, "the container's shell")
        chain = [str(shell)]
        while chain[-1] not in ("0", "1"):
            chain.append(self.machine.run("ps", "-o", "ppid=", chain[-1]).stdout.strip())
        self.assertIn(str(engine), chain)
        self.assertEqual(self.machine.systemctl("stop", "hello").returncode, 0)
        self.assertEqual(self.machine.processes("echo Hello World"), [])
        self.assertEqual(self.sh("ls /run/containers"), "")

    @proves("S82")
    def test_5_apache_is_announced_while_it_runs(self):
        key = "/domains/example.com/10.10.10.123:8081"
        ask = ["/usr/bin/etcdctl", "get", key]
        self.start("apache.service")
        self.assertEqual(self.machine.run(*ask).stdout, "running\n")
        page = ["curl", "--silent", "--output", "/dev/null", "--write-out", "%{http_code}", "http://127.0.0.1:8081/"]
        wait_for(lambda: self.machine.run(*page).stdout == "200", 10, "a page")
        self.assertEqual(self.machine.systemctl("stop", "apache.service").returncode, 0)
        self.assertIn("Key not found", self.machine.run(*ask).stderr)
        self.assertEqual(self.machine.run(*page).stdout, "000")
        self.assertEqual(self.sh("ls /run/containers"), "")

    @proves("S78")
    def test_6_a_command_needs_its_path(self):
        self.assertEqual(self.machine.systemctl("start", "relative.service").returncode, 1)
        self.assertEqual(self.machine.show("relative.service", "LoadState"), "bad-setting")
        self.machine.await_message("relative.service", "[/etc/systemd/system/relative.service:2] Neither a valid executable "
                                                       "name nor an absolute path: bin/docker")

    @proves("S85")
    def test_7_a_nodes_addresses(self):
        self.sh("printf 'COREOS_PUBLIC_IPV4=203.0.113.5\\nCOREOS_PRIVATE_IPV4=10.0.0.5\\n' >/etc/environment")
        self.start("addresses.service")
        self.machine.await_message("addresses.service", "203.0.113.5 10.0.0.5")

    @proves("S110")
    def test_8_the_login_message_follows_its_file(self):
        self.sh("mkdir -p /etc/coreos; echo GROUP=stable >/etc/coreos/update.conf")
        self.start("motdgen.path")
        self.sh("cat /etc/coreos/update.conf")  # to read it is nothing
        self.assertEqual(self.machine.run("cat", "/run/coreos/motd").stdout, "")
        self.sh("echo GROUP=alpha >/etc/coreos/update.conf")
        wait_for(lambda: self.machine.run("cat", "/run/coreos/motd").stdout == "CoreOS alpha\n", 10, "the new group")

    @proves("S123")
    def test_9_sshd_is_there_for_who_comes(self):
        self.start("sshd.socket")
        self.assertEqual(self.machine.processes("/usr/sbin/sshd"), [])
        knock = ["nsenter", "--target", str(self.machine.first), "--net", "timeout", "20", "bash", "-c",
                 "exec 3<>/dev/tcp/127.0.0.1/22; head -1 <&3; read -r; echo hello >&3; cat <&3"]
        with subprocess.Popen(knock, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as first, \
                subprocess.Popen(knock, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as second:
            for each in (first, second):
                self.assertEqual(each.stdout.readline(), "SSH-2.0-OpenSSH_7.1\n")
            self.assertEqual(len(self.machine.processes("/usr/sbin/sshd -i")), 2)
            for each in (first, second):
                each.communicate("\n", 10)
        wait_for(lambda: not self.machine.processes("/usr/sbin/sshd"), 10, "no sshd")
        self.assertEqual(self.machine.show("sshd.socket", "SubState"), "listening")

    @proves("S128")
    def test_a_the_oem_partition(self):
        image = os.path.join(self.machine.dir, "oem")
        self.sh(f"truncate -s 8M {image} && /sbin/mkfs.ext4 -q -L OEM {image}")
        device = self.sh(f"/sbin/losetup --find --show {image}").strip()
        try:
            self.sh(f"rm -f /run/systemd/container; mkdir -p /dev/disk/by-label; ln -sf {device} /dev/disk/by-label/OEM")
            self.start("usr-share-oem.mount")
            row = self.sh("findmnt -n -o FSTYPE,OPTIONS /usr/share/oem")
            self.assertRegex(row, r"^ext4 +rw,nodev,relatime,commit=600")
            self.assertEqual(self.sh("ls /usr/share/oem"), "lost+found\n")
            self.assertEqual(self.machine.systemctl("stop", "usr-share-oem.mount").returncode, 0)
            self.assertEqual(self.sh("ls /usr/share/oem"), "")
        finally:
            self.machine.run("umount", "/usr/share/oem")
            self.machine.run("/sbin/losetup", "--detach", device)

    @proves("S136")
    def test_b_a_swap_file_of_two_gigabytes(self):
        file = "/var/tmp/" + os.path.basename(self.machine.dir)
        there = os.path.exists("/swapfile")
        try:
            self.sh(f"""fallocate -l 2G {file}; chmod 0600 {file}; /sbin/mkswap {file}
                        test -e /swapfile || : >/swapfile; mount --bind {file} /swapfile""")
            self.start("swapfile.swap")
            self.assertRegex(self.sh("/sbin/swapon"), r"^NAME +TYPE +SIZE +USED +PRIO\n(.*\n)*/swapfile file +2G +\S+ +-\d+\n")
            self.assertEqual(self.machine.systemctl("stop", "swapfile.swap").returncode, 0)
            self.assertNotIn("/swapfile", self.sh("cat /proc/swaps"))
        finally:
            self.machine.run("sh", "-c", f"/sbin/swapoff /swapfile; umount /swapfile; rm -f {file}")
            if not there and os.path.exists("/swapfile"):
                os.unlink("/swapfile")


if __name__ == "__main__":
    main()
