# SPDX-License-Identifier: GPL-3.0-or-later
"""DNS challenges at mocks of Cloudflare, Porkbun, Hetzner and Gandi, with the lego that is first in PATH."""
import socketserver
import threading
from pathlib import Path

from ingress_certificates import IS_UNSTABLE, CertificateCase, set_dns
from mock_dns_providers import EMAIL, SECOND_TOKEN, TOKEN, Providers, ZoneResolver
from qdtest import main, proves

WRONG = "wrong-token-of-the-account"


def publish(name: str, values: list[str]) -> None:
    set_dns("clear-txt", host=f"{name}.")
    for value in values:
        set_dns("set-txt", host=f"{name}.", value=value)


class DnsProviders(CertificateCase):
    def setUp(self) -> None:
        super().setUp()
        self.providers = Providers(self.ca, publish)
        self.resolver = socketserver.UDPServer(("127.0.0.1", 0), ZoneResolver)
        for server in (self.providers, self.resolver):
            threading.Thread(target=self.enterContext(server).serve_forever, daemon=True).start()
            self.addCleanup(server.shutdown)

    def use(self, provider: str, **variables: str) -> None:
        variables |= {"HTTPS_PROXY": f"http://127.0.0.1:{self.providers.server_port}",
                      "SSL_CERT_FILE": self.ca.certificate, "GANDIV5_POLLING_INTERVAL": "1"}
        file = Path(self.cluster.dir, "dns.env")
        file.write_text("".join(f"{name}={value}\n" for name, value in variables.items()))
        self.use_acme("--dns", provider, "--dns-credentials", str(file), "--skip-propagation-check",
                      "--dns-resolver", f"127.0.0.1:{self.resolver.server_address[1]}")

    def check_order(self, domain: str, by_lego: bool = False) -> None:
        """A name and its wildcard need two values at once. lego's own Gandi client deletes the user's value."""
        kept = {} if by_lego else {f"_acme-challenge.{domain}": ["the user's"]}
        self.providers.records = dict(kept)
        name = domain.replace(".", "-")
        self.secure(name, domain, f"*.{domain}", f"a.b.{domain}")
        self.serial(f"www.{domain}", self.trust)
        self.assertEqual({name: values for name, values in self.providers.records.items() if values}, kept)
        self.assertEqual("curl" not in self.providers.clients, by_lego)

    def failure(self, name: str, host: str) -> str:
        self.secure(name, host)
        return self.wait_row("certificate list", id=f"default/{name}", state="Failed")["message"]

    @proves()
    def test_cloudflare(self) -> None:
        self.use("cloudflare", CF_DNS_API_TOKEN=TOKEN)
        self.check_order("cloudflare.co.test")
        self.use("cloudflare", CLOUDFLARE_DNS_API_TOKEN=SECOND_TOKEN, CF_ZONE_API_TOKEN=TOKEN)
        self.check_order("two.cloudflare.co.test")
        self.use("cloudflare", CLOUDFLARE_EMAIL=EMAIL, CF_API_KEY=TOKEN)
        self.check_order("key.cloudflare.co.test")
        self.assertIn("no zone for _acme-challenge.other.co.test", self.failure("other", "other.co.test"))

    @proves()
    def test_porkbun_after_a_wrong_key_and_an_overload(self) -> None:
        self.use("porkbun", PORKBUN_API_KEY=WRONG, PORKBUN_SECRET_API_KEY=SECOND_TOKEN)
        self.assertIn("Invalid API key ***", self.failure("wrong", "wrong.porkbun.co.test"))
        self.providers.overloads = 1
        self.use("porkbun", PORKBUN_API_KEY=TOKEN, PORKBUN_SECRET_API_KEY=SECOND_TOKEN)
        self.serial("wrong.porkbun.co.test", self.trust)
        self.check_order("porkbun.co.test")
        self.assertNotIn("token-of-the-account", self.cluster.agent_log(1) + self.cluster.ctl("events").stdout)

    @proves()
    def test_hetzner(self) -> None:
        self.use("hetzner", HETZNER_API_TOKEN=TOKEN)
        self.check_order("hetzner.co.test", by_lego=IS_UNSTABLE)

    @proves()
    def test_gandi(self) -> None:
        self.use("gandiv5", GANDIV5_PERSONAL_ACCESS_TOKEN=TOKEN)
        self.check_order("gandi.co.test", by_lego=IS_UNSTABLE)

    @proves()
    def test_missing_and_malformed_variables_are_named_at_once(self) -> None:
        for provider, variables, named in (
                ("cloudflare", {"CF_API_TOKEN": TOKEN}, "CF_DNS_API_TOKEN"),
                ("cloudflare", {"CF_DNS_API_TOKEN": 'a"b c'}, "CF_DNS_API_TOKEN"),
                ("cloudflare", {"CF_API_KEY": TOKEN}, "CF_API_EMAIL"),
                ("porkbun", {}, "PORKBUN_API_KEY and PORKBUN_SECRET_API_KEY"), ("hetzner", {}, "HETZNER_API_TOKEN"),
                ("gandi", {}, "GANDIV5_PERSONAL_ACCESS_TOKEN"), ("gandiv5", {}, "GANDIV5_PERSONAL_ACCESS_TOKEN")):
            with self.assertRaisesRegex(AssertionError, f"{provider} needs a valid {named}"):
                self.use(provider, **variables)

    @proves()
    def test_settings_for_the_lego_of_debian_12_are_still_accepted(self) -> None:
        self.use("vultr", VULTR_API_KEY=TOKEN)
        self.use("hetzner", HETZNER_API_KEY=TOKEN)
        self.use("gandiv5", GANDIV5_API_KEY=TOKEN)
        self.assertEqual(self.providers.clients, set())


if __name__ == "__main__":
    main()
