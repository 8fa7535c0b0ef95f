# SPDX-License-Identifier: GPL-3.0-or-later
"""On Debian 13: builds the source, starts the local cluster, and installs the packages of that build on three hosts."""
import os
import re
from pathlib import Path

import checkout
import debian_root
import packages
from automations import create_the_first_automation
from guide import Section
from host_cluster import INSTALL_GUIDE, HostCase, HostCluster, eventually
from qdtest import SOURCE, main
from stock_host import log

RELEASE = "trixie"
BUILD_TIMEOUT = 4 * 3600
COMPILER_CACHE = "/var/cache/ccache"
# What tools/fetch_node_tools.sh downloads, besides the dependencies of these.
NODE_TOOLS = ("docker.io", "docker-cli", "docker-registry", "busybox-static", "kubernetes-client", "nginx")


def declared_dependencies() -> list[str]:
    """Those of the agent and CLI packages, without the libraries, which the build needs too."""
    files = [Path(SOURCE, f"packaging/quarterdeck-{name}/control") for name in ("agent", "cli")]
    fields = [" ".join(re.search(r"(?ms)^Depends: (.*?)^\S", file.read_text())[1].split()) for file in files]
    return [item.strip() for item in ",".join(fields).split(",") if "@" not in item and "quarterdeck" not in item]


class Debian13(HostCase):
    """The first test builds with only what ./qd run installs. The later ones need its build."""

    @classmethod
    def create_cluster(cls) -> HostCluster:
        listed = packages.listed_in_qd("BUILD_PACKAGES", "RUN_PACKAGES", "TEST_PACKAGES", "IMAGE_PACKAGES")
        return HostCluster([*listed, *NODE_TOOLS, *declared_dependencies(), "passwd", "sudo"], RELEASE, in_memory=False)

    @classmethod
    def install(cls) -> None:
        cache = debian_root.CACHE.parent / f"ccache-{RELEASE}"  # a later or resumed run compiles only what is new
        cache.mkdir(exist_ok=True)
        cls.cluster.site.shares[COMPILER_CACHE] = cache
        cls.builder = cls.cluster.new_host(9)
        checkout.create(cls.builder)
        cls.builder.run(f"chown {checkout.USER}: {COMPILER_CACHE}")

    def as_user(self, command: str) -> str:
        log(f"{checkout.USER}$ {command}")
        jobs = os.environ.get("QD_JOBS") or len(os.sched_getaffinity(0))
        script = f"export QD_JOBS={jobs} CCACHE_DIR={COMPILER_CACHE} && {command}"
        result = self.builder.attempt(checkout.as_user(script), BUILD_TIMEOUT)
        self.assertEqual(result.returncode, 0, result.stdout[-6000:])
        return result.stdout

    def test_1_the_local_cluster_runs_docker_and_pods(self) -> None:
        tour = Section("README.md", "A short tour")
        self.addCleanup(self.builder.attempt, checkout.as_user("[ ! -d .qd ] || ./qd stop"))
        self.assertNotRegex(self.as_user("./qd run --headless --detach"), "could not|CMake Warning")
        self.assertNotIn("locale", self.as_user("LC_ALL=C ./qd ctl node list"))
        self.as_user("./qd build quarterdeck")
        console = "QT_QPA_PLATFORM=offscreen build/dev/bin/quarterdeck --demo --screenshot ~/shots --scene overview"
        self.assertEqual(self.as_user(f"{console} 2>&1 >/dev/null"), "")
        for pattern, page in (("web@1", "Hello from web-2"), ("kubectl apply", "Hello from web-")):
            *commands, fetch = tour.step(pattern).commands
            for command in commands:
                eventually(lambda command=command: self.as_user(command), 15, command)
            eventually(lambda fetch=fetch, page=page: self.assertIn(page, self.as_user(fetch)), 30, fetch)

    def test_2_the_packages_form_a_cluster(self) -> None:
        self.builder.install("dpkg-dev", "gnupg")
        self.as_user("packaging/build.sh build/dev dist")  # ./qd package also needs Debian's servers, for the archives
        self.cluster.start(self.builder.root / checkout.DIRECTORY.lstrip("/") / "dist")
        self.cluster.follow(Section(INSTALL_GUIDE, "Set up a cluster").steps)
        self.cluster.await_working()
        self.cluster.first.install("esbuild")
        self.assertRegex(create_the_first_automation(self.cluster), r"(?s)3 nodes: .*succeeded")
        self.assertIn("3 nodes", self.cluster.first.output(
            """qdctl run -e 'const [a] = await Promise.all([cluster.promises.nodes()]); print(a.length, "nodes")'"""))
        self.cluster.reboot(self.cluster.first)
        self.cluster.await_working()

    def test_3_no_json_value_is_compared_with_a_container(self) -> None:
        """Qt 6.8 converts the value first, so 3 equals []. Qt 6.4 converts the container."""
        symbols = self.as_user("nm --demangle build/dev/bin/q* | grep 'comparesEqual(QJson'")
        self.assertNotRegex(symbols, r"comparesEqual\(QJson(Array|Object) const&, QJsonValue")

    def test_4_the_test_dependencies_and_the_node_tools_install(self) -> None:
        self.as_user("./qd deps")
        self.as_user("tools/fetch_node_tools.sh build/node-tools && python3 tools/sample_image.py /tmp/busybox.tar")
        self.assertIn("Docker version", self.as_user("build/node-tools/usr/bin/docker --version"))

    def test_5_the_archives_find_the_package_of_a_diverted_library(self) -> None:
        script = "import bundle; print(*bundle.installed_owners(['libreadline.so.8']))"
        owners = self.as_user(f'PYTHONPATH=image:packaging/portable python3 -c "{script}"')
        self.assertEqual(owners.split(), ["libreadline8t64"])


if __name__ == "__main__":
    main()
