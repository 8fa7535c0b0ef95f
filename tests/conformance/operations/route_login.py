#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""A visitor signs in with Chromium, through oauth2-proxy and an OIDC provider. All run in the node's network."""
import contextlib
import ctypes
import os
import shutil
import ssl
import subprocess
from collections.abc import Iterator

from selenium import webdriver  # type: ignore[import]
from selenium.common.exceptions import WebDriverException  # type: ignore[import]
from selenium.webdriver.chrome.service import Service  # type: ignore[import]

import qdtest
from ingress_case import rule, site
from network_namespaces import CLONE_NEWNET
from oidc_provider import OidcProvider, client
from qdtest import SOURCE, proves, wait_for
from route_case import NGINX, Mirror, RouteCase

PAGE = "https://wiki.test/page?a=1&b=2"


@contextlib.contextmanager
def network_of(pid: int) -> Iterator[None]:
    """This thread, and the programs that it starts, use the network of that process."""
    setns = ctypes.CDLL(None).setns
    with open("/proc/thread-self/ns/net", "rb") as own, open(f"/proc/{pid}/ns/net", "rb") as other:
        assert setns(other.fileno(), CLONE_NEWNET) == 0
        try:
            yield
        finally:
            assert setns(own.fileno(), CLONE_NEWNET) == 0


class Wiki(Mirror):
    visits: list[str] = []

    def decide(self) -> tuple[int, list[tuple[str, str]]]:
        if self.path.startswith("/page"):
            self.visits.append(self.headers["X-Auth-Request-Email"])
        return 200, []


class Login(RouteCase):
    def start_browser(self) -> webdriver.Chrome:
        options = webdriver.ChromeOptions()
        options.accept_insecure_certs = True
        for flag in ("headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
                     "disable-component-update", "disable-sync", "no-proxy-server",
                     f"host-resolver-rules=MAP wiki.test {self.ips[0]}, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                     *(["no-sandbox"] if os.geteuid() == 0 else [])):
            options.add_argument("--" + flag)
        return self.enterContext(webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options))

    def start_proxy(self, issuer: str) -> subprocess.Popen[bytes]:
        proxy = self.enterContext(subprocess.Popen([
            f"{SOURCE}/build/login-tools/bin/oauth2-proxy", "--provider=oidc", f"--oidc-issuer-url={issuer}",
            "--client-id=proxy", "--client-secret=secret", "--cookie-secret=" + "k" * 32, "--email-domain=example.org",
            "--code-challenge-method=S256", "--reverse-proxy", "--set-xauthrequest", "--upstream=static://202",
            f"--http-address={self.ips[0]}:4180"], stdout=subprocess.DEVNULL, env={}))
        self.addCleanup(proxy.kill)
        return proxy

    def sign_in(self, browser: webdriver.Chrome, user: str) -> str:
        """As a new visitor. Returns the text of the last page."""
        browser.execute_cdp_cmd("Network.clearBrowserCookies", {})
        browser.get(PAGE)
        browser.find_element("name", "login").send_keys(user)
        browser.find_element("tag name", "button").click()
        wait_for(lambda: browser.current_url.startswith("https://wiki.test/"), 30, "the visitor returns")
        return browser.find_element("tag name", "body").text

    @proves()
    def test_only_a_visitor_who_signs_in_gets_in(self) -> None:
        self.serve("wiki", 9002, Wiki)
        self.expose("proxy", 4180)
        self.cluster.ctl("certificate", "issuer", "cluster")
        self.ingress("proxy", rule("wiki.test", ("/oauth2", "Prefix", "proxy")))
        self.ingress("wiki", site("wiki.test", "wiki"), tls=[{"secretName": "wiki"}], annotations={
            NGINX + "auth-url": "https://$host/oauth2/auth", NGINX + "auth-response-headers": "X-Auth-Request-Email",
            NGINX + "auth-signin": "https://$host/oauth2/start?rd=$escaped_request_uri"})
        self.wait_row("ingress routes", source="ingress/default/wiki", state="Active")

        self.enterContext(network_of(self.space.pid))
        registration = client("proxy", "https://wiki.test/oauth2/callback", secret="secret")
        provider = self.enterContext(OidcProvider([registration]))
        provider.set_user("ann")
        provider.set_user("eve", email="eve@elsewhere.test")
        proxy = self.start_proxy(provider.issuer)
        tls = ssl.create_default_context()
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        self.responds(302, "wiki.test", "/page", tls=tls, headers={"X-Auth-Request-Email": "ann@example.org"})
        browser = self.start_browser()
        self.assertIn("Forbidden", self.sign_in(browser, "eve"))
        self.assertIn("ann@example.org", self.sign_in(browser, "ann"))
        self.assertEqual(browser.current_url, PAGE)

        provider.stop()
        browser.refresh()  # her session needs only the proxy
        browser.execute_cdp_cmd("Network.clearBrowserCookies", {})
        with self.assertRaisesRegex(WebDriverException, "ERR_CONNECTION_REFUSED"):
            browser.get(PAGE)
        provider.start()
        self.assertIn("ann@example.org", self.sign_in(browser, "ann"))

        proxy.kill()
        proxy.wait()
        for _ in ("with her session", "as a new visitor"):
            browser.get(PAGE)
            self.assertEqual(browser.title, "Temporarily unavailable")
            browser.execute_cdp_cmd("Network.clearBrowserCookies", {})
        self.assertEqual(Wiki.visits, ["ann@example.org"] * 3)


if __name__ == "__main__":
    qdtest.main()
