# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs the clients under Wine, and uses them to create and manage a cluster on stock hosts."""
import hashlib
import json
import os
import random
import select
import subprocess
import sys
import termios
import zipfile
from pathlib import Path

import debian_root
from automation_case import WebServer
from kube_case import workload
from qdtest import BUILD, SOURCE, Case, main, wait_for
from stock_host import COMMAND_TIMEOUT, Host, Site, log, on_each
from wine import Wine, windows_path

sys.path.append(f"{SOURCE}/tests/hosts")
import internet  # noqa: E402

INSTALLED = "AppData/Local/Programs/Quarterdeck"
EXAMPLES = f"{INSTALLED}/share/quarterdeck/examples"
COMPOSE = r"""name: shop
services:
  web:
    image: busybox
    init: true
    entrypoint: /site/start.sh
    volumes: ['.\site:/site', '${PWD}/conf:/conf']
"""
FILES = {"图片 é.bin": random.Random(1).randbytes(3 << 20), "controls.bin": b"a\r\nb\n\x1a\0c\r",
         "start.sh": b"#!/bin/sh\nexec sleep 3600\n"}


def packages() -> Path:
    """The directory in QD_WINDOWS_PACKAGES, or else new packages of the build."""
    if os.environ.get("QD_WINDOWS_PACKAGES"):
        return Path(os.environ["QD_WINDOWS_PACKAGES"]).resolve(strict=True)
    directory = f"{BUILD}-windows/packages"
    version = subprocess.check_output([f"{SOURCE}/packaging/version.sh", BUILD], text=True).strip()
    for command in (["packaging/portable/build.py", BUILD, directory, "node"],
                    ["packaging/windows/package.py", f"{BUILD}-windows", directory, version]):
        subprocess.run(command, cwd=SOURCE, env=os.environ | {"QD_ARCHIVE_FAST": "1"}, check=True)
    return Path(directory)


class Installed(Case):
    """The cases build on each other."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.installer, = packages().glob("*-setup.exe")
        debian_root.bare_root(debian_root.OWN_RELEASE)
        cls.site = cls.enterClassContext(Site())
        cls.pictures = Path(os.environ.get("QD_HOSTS_PICTURES", cls.site.directory)).resolve()
        cls.wine = cls.enterClassContext(Wine([cls.installer.parent, cls.pictures], has_desktop=True))
        cls.wine.start()
        cls.home = cls.wine.home

    def windows(self, *words: str | Path, stdin: bytes = b"") -> str:
        log(f"> {' '.join(map(str, words))}")
        done = subprocess.run(self.wine.command(*words), input=stdin, capture_output=True, timeout=COMMAND_TIMEOUT)
        self.assertEqual(done.returncode, 0, (done.stdout + done.stderr).decode(errors="replace"))
        self.errors = done.stderr.decode(errors="replace")
        self.assertNotIn(".qml", self.errors)
        return done.stdout.decode()

    def qdctl(self, words: str, stdin: bytes = b"") -> str:
        return self.windows("qdctl", *words.split(), stdin=stdin)

    def await_output(self, words: str, text: str) -> None:
        """Runs a script that does not end, until it prints the text."""
        output = self.home / "output"
        with output.open("w") as file, subprocess.Popen(self.wine.command("qdctl", "run", *words.split()),
                                                        stdin=subprocess.DEVNULL, stdout=file, stderr=file) as script:
            try:
                wait_for(lambda: text in output.read_text() or script.poll() is not None, 45, text)
                self.assertIn(text, output.read_text())
            finally:
                script.kill()

    def set_path(self, value: str) -> None:
        self.windows("reg", "add", r"HKCU\Environment", "/v", "Path", "/d", value, "/f")

    def path(self) -> str:
        return self.windows("reg", "query", r"HKCU\Environment", "/v", "Path").split()[-1]

    def installed_files(self) -> set[str]:
        top = self.home / INSTALLED
        return {str(file.relative_to(top)) for file in top.rglob("*") if file.is_file()}

    def test_1_the_installer_has_the_files_of_the_zip_and_keeps_the_path(self) -> None:
        too_long = ";".join(rf"C:\tool{number}" for number in range(1000))
        programs = f"C:/users/ann/{INSTALLED}/bin".replace("/", "\\")
        for before, after in ((too_long, too_long), (r"C:\mine", rf"C:\mine;{programs}")):
            self.set_path(before)
            self.windows(self.installer, "/S")
            self.assertEqual(self.path(), after)
        with zipfile.ZipFile(str(self.installer).replace("-setup.exe", ".zip")) as archive:
            names = {name.partition("/")[2] for name in archive.namelist() if not name.endswith("/")}
        self.assertEqual(self.installed_files(), names | {"uninstall-quarterdeck.exe"})
        self.assertIn("share/doc/quarterdeck/manual/index.html", names)
        self.assertIn("qdctl", self.qdctl("--version"))

    def test_2_a_cluster_is_created_over_ssh(self) -> None:
        hub_ca = internet.start(self.site)
        key = self.home / ".ssh/id_ed25519"
        key.parent.mkdir()
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        self.site.shares["/mnt/backups"] = self.site.directory / "backups"
        self.site.shares["/mnt/backups"].mkdir()
        hosts = [Host(self.site, number, None) for number in (1, 2)]
        for host in hosts:
            host.write("/etc/containers/certs.d/docker.io/ca.crt", hub_ca)
            host.write("/root/.ssh/authorized_keys", key.with_suffix(".pub").read_text())
        on_each(hosts, Host.boot)
        self.qdctl("cluster create --name lab --ssh-user root --accept-new-host-keys 10.0.0.11 --worker 10.0.0.12")
        self.assertIn("node-2", self.qdctl("node list"))
        stored = [file for file in self.home.rglob("*") if file.is_file() and INSTALLED not in str(file)]
        self.assertEqual([file for file in stored if b"PRIVATE KEY" in file.read_bytes()], [key],
                         "the profile's key belongs in the Credential Manager")

    def test_3_a_directory_arrives_unchanged_and_comes_back(self) -> None:
        (self.home / "compose.yaml").write_text(COMPOSE, encoding="utf-16", newline="\r\n")
        (self.home / "site").mkdir()
        for name, content in FILES.items():
            (self.home / "site" / name).write_bytes(content)
        (self.home / "conf").mkdir()
        (self.home / "conf/my.cnf").write_text("[mysqld]")
        (self.home / "conf/large").write_bytes(bytes(2 << 20))
        (self.home / "conf/run.sh").write_text("#!/bin/sh\r\n")
        self.assertIn("CRLF line ends, such as ./conf/run.sh", self.qdctl("compose up") + self.errors)
        self.assertEqual(self.qdctl("compose exec -T web busybox stat -c %a /conf/my.cnf /conf/large"), "644\n666\n")
        self.assertCountEqual(self.qdctl("compose exec -T web sh", b"cd /site; busybox sha256sum *\n").splitlines(),
                              [f"{hashlib.sha256(content).hexdigest()}  {name}" for name, content in FILES.items()])
        self.qdctl(r"compose cp web:/site C:\back")
        self.assertEqual({file.name: file.read_bytes() for file in (self.wine.drive / "back").iterdir()}, FILES)

    def test_4_a_shell_opens_in_a_terminal(self) -> None:
        terminal, device = os.openpty()
        self.addCleanup(os.close, terminal)
        termios.tcsetwinsize(terminal, (24, 80))
        command = ["setsid", "--ctty", *self.wine.command("qdctl", "compose", "exec", "web", "sh")]
        shell = self.enterContext(subprocess.Popen(command, stdin=device, stdout=device, stderr=device))
        self.addCleanup(shell.kill)
        self.addCleanup(os.close, device)
        for awaited, typed in ((b"#", b"echo is$((6 * 7))\r"), (b"is42", b"exit 7\r")):
            screen = b""
            while awaited not in screen:
                self.assertTrue(select.select([terminal], [], [], 60)[0], screen)
                screen += os.read(terminal, 4096)
            os.write(terminal, typed)
        self.assertEqual(shell.wait(60), 7)

    def test_5_the_example_scripts_run(self) -> None:
        self.assertIn("tour.service was destroyed", self.qdctl(f"run {EXAMPLES}/tour.js"))
        self.assertIn("2 of 2 replicas", self.qdctl(f"run {EXAMPLES}/deploy.js idle busybox:latest 2 sleep 3600"))
        (self.home / "idle@.service").write_text("[Service]\nExecStart=/bin/sleep 3600\n", newline="\r\n")
        self.qdctl("unit submit idle@.service")
        self.qdctl("unit start idle@1.service")
        self.assertIn("idle@1.service", self.qdctl(f"run {EXAMPLES}/rolling-restart.js idle@"))
        (self.home / "typed.ts").write_text("const count: number = cluster.nodes().length; print(count);")
        self.assertEqual(self.qdctl(r"run .\typed.ts").strip(), "2")

    def test_5a_the_examples_for_units_run(self) -> None:
        (self.home / "idle@.service").write_text("[Service]\nExecStart=/bin/sleep 7200\n")
        self.qdctl("unit submit idle@.service")
        self.assertIn("idle@1.service is healthy", self.qdctl(f"run {EXAMPLES}/health-rollout.js idle@"))
        self.await_output(f"{EXAMPLES}/missing-servers.js /services/none 1 1", "only 0 of 1 servers")
        self.await_output(f"{EXAMPLES}/watcher.js", "Watching until")
        (self.home / "frail.service").write_text("[Service]\nExecStart=/bin/sh -c 'sleep 5; exit 1'\n")
        self.qdctl("unit submit frail.service")
        self.qdctl("unit start frail.service")
        self.await_output(f"{EXAMPLES}/alerts.js", "frail.service has failed")
        self.qdctl("unit destroy frail.service")
        # These hosts have no system releases to try.
        self.await_output(f"{EXAMPLES}/canary.js node-2", "usage:")

    def test_5b_the_examples_for_applications_run(self) -> None:
        web = self.enterContext(WebServer())
        self.addCleanup(web.shutdown)
        web.routes["queue"] = lambda _: ({}, b'{"messages": 50}')
        self.wine.environment |= {"SECRET_URL": f"{web.url}/hook", "QD_CHECKOUT": r"C:\git", "QD_COMMIT": "abc"}
        allowed = rf"--allow-net={web.host} --allow-env=SECRET_URL,QD_CHECKOUT,QD_COMMIT --allow-read=C:\git"
        self.await_output(f"{allowed} {EXAMPLES}/queue-scaler.js idle {web.url}/queue", "scaled idle to 1")
        (self.wine.drive / "git").mkdir()
        stuck = workload("Deployment", "stuck", {"name": "main", "image": "absent", "imagePullPolicy": "Never"})
        (self.wine.drive / "git/stuck.json").write_text(json.dumps(stuck))
        self.assertIn("Deployment/stuck", self.qdctl(f"run {allowed} {EXAMPLES}/git-apply.js"))
        self.await_output(f"{EXAMPLES}/stalled-deployments.js 2", "and 0 available")
        self.qdctl("run -e cluster.kube.remove('deployment','stuck')")
        (self.home / "password").write_text("correct horse\r\n")
        self.qdctl("backup target /mnt/backups --password-file password")
        self.qdctl(f"run {allowed} {EXAMPLES}/nightly-backup.js")
        self.assertIn("is complete", web.bodies("/hook")[0])
        self.qdctl(f"run {EXAMPLES}/checked-update.js shop web true")

    def test_6_the_console_shows_each_destination(self) -> None:
        acts = ["await text: live"]
        for name, text in {"applications": "shop", "pods": "Available", "network": "node-2", "backup": "/mnt/backups",
                           "nodes": "node-2", "script": "tour.js", "overview": "shop"}.items():
            acts += [f"go {name}", f"await {text}", "gone Loading", f"picture windows-{name}"]
        (self.pictures / "acts.drive").write_text("\n".join(acts))
        self.windows("quarterdeck", "--profile", "lab", "--drive", windows_path(self.pictures / "acts.drive"))

    def test_6a_the_example_extensions_run_and_a_node_is_drained(self) -> None:
        (self.pictures / "acts.drive").write_text("\n".join([
            "await text: live", "go script", "click button Extensions", "click button Enable examples/actions.js",
            "await Actions: 3", "click button Enable examples/views.js", "await Views: 2", "key Ctrl+K",
            "type Unit restarts (ext", "await Unit restarts (extension view)", "key Return",
            "await idle@1.service", "picture windows-extension"]))
        self.windows("quarterdeck", "--profile", "lab", "--drive", windows_path(self.pictures / "acts.drive"))
        self.qdctl("compose down")
        self.assertIn("node-2 is drained", self.qdctl(f"run {EXAMPLES}/drain.js node-2"))

    def test_7_the_uninstaller_keeps_the_users_files(self) -> None:
        (self.home / INSTALLED / "bin/mine.txt").touch()
        self.windows(self.home / INSTALLED / "uninstall-quarterdeck.exe", "/S")
        wait_for(lambda: self.installed_files() == {"bin/mine.txt"}, 30, "the files are deleted")
        self.assertEqual(self.path(), r"C:\mine")


if __name__ == "__main__":
    main()
