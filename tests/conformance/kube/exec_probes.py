# SPDX-License-Identifier: GPL-3.0-or-later
"""A probe that the container's runner starts behaves as one that runc starts."""
from kube_case import KubeCase, container, pod
from qdtest import main, proves, wait_for

# Each check records its parent's PID, which is 0 under runc.
CHECK = "cat /dev/shm/script >/dev/shm/copy$$; . /dev/shm/copy$$; echo $PPID >>/dev/shm/parents"
DESCRIBE = ("grep -E '^(Umask|Uid|Gid|Groups|Cap|NoNewPrivs|Seccomp|SigBlk|SigIgn|Cpus_)' /proc/self/status; "
            "cat /proc/self/cgroup /proc/self/limits /proc/self/oom_score_adj; pwd; env | sort; ls /proc/self/fd; "
            "for each in /proc/self/ns/* /proc/self/fd/0; do readlink $each; done")


class ExecProbes(KubeCase):
    NETWORK = "own"

    def start(self, name: str, spec: dict | None = None, command: tuple[str, ...] = ("sh", "-c", CHECK),
              timeout: int = 60, probes: tuple[str, ...] = ("readinessProbe",), **fields: object) -> None:
        """The container's first process reaps nothing."""
        self.name = name
        fields |= dict.fromkeys(probes, {"exec": {"command": command}, "periodSeconds": 1, "timeoutSeconds": timeout})
        self.api.create(pod(name, container(script="exec sleep 1000", **fields), terminationGracePeriodSeconds=1,
                            **spec or {}))
        self.addCleanup(self.api.request, "DELETE", f"/api/v1/namespaces/default/pods/{name}")
        self.wait_phase(name, "Running")

    def shell(self, script: str, *arguments: str) -> str:
        return self.kubectl("exec", self.name, "--", "sh", "-c", script, "sh", *arguments).stdout

    def set_script(self, script: str) -> None:
        self.shell('cd /dev/shm; echo "$1" >new; mv new script', script)

    def next_parent(self) -> int:
        """Of a check that both starts and succeeds after the call."""
        return int(self.shell("cd /dev/shm; : >parents; until [ $(wc -l <parents) -ge 2 ]; do sleep 0.1; done; "
                              "tail -1 parents"))

    def failures(self) -> list[str]:
        return [event["message"] for event in self.api.events(self.name) if event["reason"] == "Unhealthy"]

    def wait_failure(self, text: str) -> None:
        wait_for(lambda: any(text in message for message in self.failures()), 30, f"a failure with {text}")

    def wait_processes(self, name: str, count: int) -> None:
        wait_for(lambda: self.shell("cat /proc/[0-9]*/comm; true").split().count(name) == count, 30, f"{count} {name}")

    def assert_as_under_runc(self) -> None:
        self.set_script(f"({DESCRIBE}) >/dev/shm/part; mv /dev/shm/part /dev/shm/seen$PPID")
        runner = self.next_parent()
        self.assertNotEqual(runner, 0)
        self.shell(f"kill -KILL {runner}")
        self.assertEqual(self.next_parent(), 0)
        self.maxDiff = None
        self.assertIn("Seccomp:\t2", self.shell("cat /dev/shm/seen0"))
        self.assertEqual(self.shell(f"cat /dev/shm/seen{runner}"), self.shell("cat /dev/shm/seen0"))
        self.assertEqual(self.failures(), [])

    @proves()
    def test_root(self) -> None:
        self.start("root", workingDir="/etc", env=[{"name": "TEXT", "value": "a b\nc"}])
        self.assert_as_under_runc()

    @proves()
    def test_a_restricted_user(self) -> None:
        self.start("user", {"securityContext": {"runAsUser": 1000, "runAsGroup": 7, "supplementalGroups": [8]}},
                   securityContext={"readOnlyRootFilesystem": True, "allowPrivilegeEscalation": False,
                                    "capabilities": {"drop": ["ALL"]}})
        self.assert_as_under_runc()

    @proves()
    def test_a_user_namespace(self) -> None:
        self.start("mapped", {"hostUsers": False})
        self.assert_as_under_runc()

    @proves()
    def test_a_group_that_is_added_later(self) -> None:
        self.start("group")
        self.next_parent()
        self.shell("echo late:x:77:root >>/etc/group")
        self.assert_as_under_runc()

    @proves()
    def test_the_end_of_the_output_is_reported(self) -> None:
        self.start("output", securityContext={"runAsUser": 1000})
        runner = self.next_parent()
        self.set_script("sleep 100 & seq 100000; echo last >/dev/stderr; seq 30; exit 3")
        self.wait_failure("99999\n100000\nlast\n")
        self.set_script("")
        self.assertEqual(self.next_parent(), runner)

    @proves()
    def test_a_timeout_kills_the_whole_command(self) -> None:
        self.start("slow", timeout=2)
        self.set_script("rm /dev/shm/script; sleep 100 | sleep 100; touch /dev/shm/continued")
        self.wait_failure("command: timed out after 2s")
        self.assertNotEqual(self.next_parent(), 0)
        self.wait_processes("sleep", 1)
        self.wait_processes("qd-probe", 1)
        self.assertNotIn("continued", self.shell("ls /dev/shm"))

    @proves()
    def test_a_missing_program_is_explained(self) -> None:
        self.start("missing", command=("curl",))
        self.wait_failure('"curl": executable file not found in $PATH')
        self.wait_processes("qd-probe", 0)

    @proves()
    def test_a_disturbed_runner_fails_no_check(self) -> None:
        for name, script in (("stopped", "sleep 0.3; kill -STOP $1"), ("flooded", "yes >/proc/$1/fd/1; true")):
            self.start(name, timeout=5, securityContext={"capabilities": {"add": ["SYS_PTRACE"]}})
            self.shell(script, str(self.next_parent()))
            self.assertEqual(self.next_parent(), 0)
            self.wait_processes("qd-probe", 0)
            self.assertEqual(self.failures(), [])

    @proves()
    def test_runners_end_with_the_agent_and_with_the_container(self) -> None:
        self.start("both", probes=("readinessProbe", "livenessProbe"))
        self.set_script("sleep 100")
        self.wait_processes("sleep", 3)
        self.wait_processes("qd-probe", 2)
        self.set_script("")
        self.cluster.restart_agent(1)
        wait_for(lambda: self.kubectl("exec", self.name, "--", "true", check=False).returncode == 0, 30, "the agent")
        self.assertNotEqual(self.next_parent(), 0)
        self.wait_processes("sleep", 1)
        self.api.delete("Pod", self.name)
        self.wait_gone("Pod", self.name)

    @proves()
    def test_a_shared_pid_namespace_has_no_runner(self) -> None:
        self.start("shared", {"shareProcessNamespace": True})
        self.assertEqual(self.next_parent(), 0)


if __name__ == "__main__":
    main()
