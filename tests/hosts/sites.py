# SPDX-License-Identifier: GPL-3.0-or-later
"""PostgreSQL on a replicated volume at home, with HTTPS through a server that is 40 ms away.

A visitor from the Internet and a resident on the home's LAN store rows during each fault."""
import contextlib
import json
from collections.abc import Iterator

from host_cluster import eventually
from kernel_host import KernelHost
from qdtest import main, time_bound
from replicated_case import power_cut
from sites_case import HOME_ADDRESS, Browser, SitesCase
from stock_host import log

BACK_SECONDS = 30
# If the server was the leader, the nodes at home first elect another.
HICCUP_SECONDS = 10


class Sites(SitesCase):
    def ask(self, arguments: str) -> list[dict[str, object]]:
        return json.loads(self.qdctl(f"{arguments} --json 2>/dev/null"))["items"]

    @contextlib.contextmanager
    def traffic(self) -> Iterator[None]:
        self.assert_at_home()
        with self.visitor.writing(), self.resident.writing():
            self.visitor.take_pause()  # what precedes the fault does not count
            yield
        acknowledged = self.visitor.acknowledged | self.resident.acknowledged
        self.assertEqual(acknowledged - eventually(self.visitor.request, 60, "the visitor lists the rows"), set())
        log(f"All {len(acknowledged)} acknowledged rows are there")

    def assert_at_home(self) -> None:
        self.assertIs(self.await_copies()[2], self.server)
        eventually(lambda: self.qdctl("cluster health --strict"), 120, "health is clean")
        self.assertNotIn(HOME_ADDRESS, self.server.output("ip address"))
        self.assertEqual(self.server.output("pidof httpd postgres || true"), "")

    def measure(self, fault: str, browser: Browser, bound: float) -> None:
        pause = browser.take_pause()
        log(f"Measured: {fault}: the longest pause of {browser.name} was {pause:.1f} s")
        with time_bound():
            self.assertLess(pause, bound)

    def lose_box(self, host: KernelHost, role: str) -> None:
        fault = f"{host.name} loses power, with the {role} copy"
        if host.output("pidof httpd || true"):
            fault += " and the web server"
        with self.traffic(), power_cut(host):
            for browser in (self.visitor, self.resident):
                self.measure(fault, browser, BACK_SECONDS)

    def check_home_alone(self, fault: str) -> None:
        def notices() -> None:
            self.assertEqual([node["name"] for node in self.ask("node list") if node["state"] != "Ready"],
                             [self.server.name])

        eventually(notices, 60, "the laptop sees that the server is gone")
        self.measure(fault, self.resident, HICCUP_SECONDS)
        self.qdctl("compose restart web")
        self.resident.take_pause()

    def test_1_the_data_stays_at_home(self) -> None:
        self.assert_at_home()
        self.assertIn("has no second node", self.qdctl(f"volume move {self.CLAIM} --to {self.server.name}", 1))
        self.assertIn("address of a node", self.qdctl(f"address pool set other {self.boxes[0].address}", 1))

    def test_2_the_serving_node_loses_power(self) -> None:
        for _ in self.boxes:
            self.lose_box(self.await_copies()[0], "serving")

    def test_3_the_other_node_loses_power(self) -> None:
        self.lose_box(self.await_copies()[1], "second")

    def test_4_the_public_address_changes(self) -> None:
        with self.traffic():
            self.home.change_public_address()
            self.measure("a new public address", self.visitor, BACK_SECONDS)
            self.measure("a new public address", self.resident, HICCUP_SECONDS)

    def test_5_the_server_dies(self) -> None:
        self.qdctl(f"raft transfer {self.server.name}")
        with self.traffic(), power_cut(self.server):
            self.check_home_alone("the server dies")

    def test_6_the_line_dies(self) -> None:
        self.addCleanup(self.home.set_cut, False)
        with self.traffic():
            self.home.set_cut(True)
            self.check_home_alone("the line dies")
            self.home.set_cut(False)
            eventually(self.visitor.request, BACK_SECONDS, "Measured: the line returns, and the visitor is served")
        self.assert_at_home()


if __name__ == "__main__":
    main()
