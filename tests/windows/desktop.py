# SPDX-License-Identifier: GPL-3.0-or-later
"""What the clients need of a Windows desktop: the Credential Manager, helm, forwards and notifications."""
import itertools
import json
import re
import socketserver
import subprocess
import sys
import threading
from pathlib import Path

from kube_case import KubeCase, container, service, workload
from qdtest import BUILD, SOURCE, main, wait_for
from real_kubernetes import tool
from wine import CACHE, Wine, enter, windows_path

sys.path.append(f"{SOURCE}/tests/conformance/console")
from kube_console import HTTPD, fetch  # noqa: E402

PROGRAMS = f"{BUILD}-windows/bin"


class LinuxHelm(socketserver.StreamRequestHandler):
    """Runs a command of helm.go."""

    def handle(self) -> None:
        request, drive = json.loads(self.rfile.readline()), Desktop.wine.drive
        self.server.configs.append(request.get("config", ""))
        plugin, config = drive / "plugin", drive / "kubeconfig"
        plugin.write_text('#!/bin/sh\nexec printenv CREDENTIAL\n')
        plugin.chmod(0o755)
        config.write_text(re.sub(r'"command":".*?"', f'"command":"{plugin}"', request.get("config", "")))
        words = [re.sub("^C:", str(drive), word.replace("\\", "/")) for word in request["arguments"]
                 if not word.startswith("--kubeconfig=")]
        variables = {"HOME": drive, "KUBECONFIG": config, "CREDENTIAL": request.get("credential", "")}
        done = subprocess.run([tool("helm"), *words], input=request["input"], env=variables, capture_output=True,
                              text=True, cwd=Desktop.wine.home)
        self.wfile.write(json.dumps({"Output": done.stdout, "Errors": done.stderr, "Status": done.returncode}).encode())


class Desktop(KubeCase):
    NETWORK = "own"
    wine: Wine

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.wine = cls.enterClassContext(Wine(has_desktop=True))
        cls.wine.use_build()
        cls.wine.start()
        cls.pair("lab")

    @classmethod
    def windows(cls, *words: str) -> str:
        done = subprocess.run(cls.wine.command(*words), input="", capture_output=True, text=True, errors="replace",
                              timeout=300)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    @classmethod
    def qdctl(cls, *words: str) -> str:
        return cls.windows(f"{PROGRAMS}/qdctl.exe", *words)

    @classmethod
    def pair(cls, name: str) -> None:
        token = cls.cluster.ctl("cluster", "token", "--kind", "console", "--role", "admin").stdout.strip()
        cls.qdctl("pair", token, "--address", cls.cluster.addresses[0], "--name", name)

    def start(self, *words: str, **streams: object) -> subprocess.Popen[bytes]:
        process = self.enterContext(subprocess.Popen(self.wine.command(*words), stdin=subprocess.DEVNULL, **streams))
        self.addCleanup(process.kill)
        return process

    def test_a_key_stays_in_the_credential_manager_until_its_profile_is_removed(self) -> None:
        def entries() -> int:
            return self.windows("reg", "query", r"HKCU\Software\Wine\Credential Manager").count("Generic:")

        before = entries()
        self.pair("second")
        self.assertEqual(entries(), before + 1)
        self.assertIn("node-1", self.qdctl("--profile", "second", "node", "list"))
        stored = [file for file in (self.wine.home / ".config").rglob("*") if file.is_file()]
        self.assertEqual([file for file in stored if b"PRIVATE KEY" in file.read_bytes()], [])
        self.qdctl("profile", "remove", "second")
        self.assertEqual(entries(), before)

    def test_helm_installs_a_chart_with_no_key_in_its_file(self) -> None:
        subprocess.run([*enter("go", self.wine.drive / "windows"), "GOOS=windows", f"GOCACHE={CACHE}/go",
                        "go", "build", f"{SOURCE}/tests/windows/helm.go"], check=True)
        server = self.enterContext(socketserver.TCPServer(("127.0.0.1", 0), LinuxHelm))
        server.configs = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.wine.environment["QD_HELM_SERVER"] = f"127.0.0.1:{server.server_address[1]}"
        chart = self.wine.drive / "my chart"
        (chart / "templates").mkdir(parents=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: chart, version: 1.0.0}")
        (chart / "templates/map.yaml").write_text(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: site}\ndata:\n  title: {{ .Values.title }}\n")
        for title in ("old", "新"):
            request = {"name": "site", "namespace": "default", "chart": r"C:\my chart", "values": {"title": title}}
            self.qdctl("run", r"--allow-read=C:\my chart", "-e", f"cluster.helm.upgrade({json.dumps(request)})")
            self.assertEqual(self.api.get("ConfigMap", "site")["data"], {"title": title})
        self.assertNotRegex("".join(server.configs), "key-data|PRIVATE KEY")

    def test_the_console_forwards_a_port_and_opens_a_shell(self) -> None:
        script = "mkdir -p /tmp/www; seq 300000 >/tmp/www/large; " + HTTPD
        self.api.create(workload("Deployment", "web", container(script=script)))
        self.api.create(service("web"))
        acts, text = self.wine.home / "acts.drive", self.wine.home / "forward.txt"
        acts.write_text("\n".join([
            "await text: live", "key Ctrl+Shift+P", "await Available", "key ]", "await Running", "key ]", "key /",
            "type web", "key Return", "await 80/TCP", "key Home", "await Details of web", "key W",
            "await Forward a port", "key Return", "await text: pod web-", "picture forward", "await web-finished",
            "click button Stop forwarding", "click button Workloads", "await Deployment", "key Home",
            "await Deployment in namespace default", "key 4", "await / #", "type echo shell $((6 * 8))", "key Return",
            "await shell 48", "type exit 3", "key Return", "await exited with status 3"]))
        console = self.start(f"{PROGRAMS}/quarterdeck.exe", "--profile", "lab", "--drive", windows_path(acts))
        wait_for(lambda: console.poll() is not None or text.exists() and text.read_text(), 120, "the forward")
        port = int(re.search(r"127\.0\.0\.1:(\d+) → service/web:80", text.read_text())[1])
        wait_for(lambda: fetch(port), 30, "a response through the forwarded port")
        self.assertTrue(fetch(port, "/large") == "\n".join(map(str, range(1, 300_001))), "the download is intact")
        self.api.create(service("web-finished"))
        self.assertEqual(console.wait(120), 0)

    def test_a_console_in_the_background_notifies_the_desktop(self) -> None:
        trace, numbers = Path(self.wine.home, "trace"), itertools.count()
        quiet, self.wine.environment["WINEDEBUG"] = self.wine.environment["WINEDEBUG"], "-all,trace+systray"
        self.start(f"{PROGRAMS}/quarterdeck.exe", "--profile", "lab", stderr=self.enterContext(trace.open("w")))
        self.wine.environment["WINEDEBUG"] = quiet

        def fail_a_unit() -> bool:
            """The console reports only what happens after it has connected, and while it lacks the focus."""
            self.start("notepad")
            unit = self.wine.home / f"broken{next(numbers)}.service"
            unit.write_text("[Service]\nExecStart=/bin/sh -c 'sleep 1; exit 1'\n")
            self.cluster.ctl("unit", "submit", unit)
            self.cluster.ctl("unit", "start", unit.name, check=False)
            wait_for(lambda: self.cluster.units()[unit.name]["activeState"] == "failed", 20, "the unit's failure")
            return "Shell_NotifyIconW dwMessage = 0" in trace.read_text()

        wait_for(fail_a_unit, 90, "the notification")


if __name__ == "__main__":
    main()
