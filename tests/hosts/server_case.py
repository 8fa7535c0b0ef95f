# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of the suites that start as the tutorial does: a blank server, and the console's archive."""
import archives
import debian_root
import internet
import template_images
from public_services import BUCKET, S3_KEY, S3_SECRET, TOPIC, PublicServices
from qdtest import Case
from stock_host import Host, Site
from workstation import PASSWORD, Workstation

DOMAIN = "flows.example.com"
ACME = ["click #deploy.acme", "type ann@example.com"]
APPLY = ["click button Show plan", "await Review the plan", "picture plan", "click button Apply",
         "await All steps are complete", "picture deployed"]


def first_hour(uses_acme: bool) -> dict[str, list[str]]:
    """The acts of the tutorial's first part, by its headings. The keyboard only enters text."""
    return {
        "Create the cluster": [
            "click button Create a cluster", "await Cluster name", "type admin@10.0.0.11",
            "click #provision.name", "key Ctrl+A", "type lab", "picture server", "click button Check machines",
            "click button Trust and connect", "await Password for sudo", f"type {PASSWORD}", "click button Unlock",
            "await Checks passed", "click button Create", "await Nothing runs here yet"],
        "Deploy an application": [
            "click button Deploy an application", "click #deploy.template.Node-RED", "await are generated",
            f"type {DOMAIN}", f"await {DOMAIN} points to this cluster", *(ACME if uses_acme else []),
            "picture template", *APPLY, "click button Copy password", "await Copied", "click button Close",
            f"await https://{DOMAIN}"],
        "Set up backups": [
            "click #view.overview", "click button Set up backups", "await Bucket URL", f"type {BUCKET}",
            "click #request.s3AccessKeyId", f"type {S3_KEY}", "click #request.s3SecretAccessKey", f"type {S3_SECRET}",
            "click button Save the password…", "click button Save", "await Saved /", "picture target",
            "click button Test and back up", "await The backup is complete"],
        "Set up alerts": [
            "click button Set up alerts", "await Send alerts to", f"type {TOPIC}", "picture receiver",
            "click button Test and save", "await The receiver accepted",
            "await Security fixes are not installed automatically"]}


class ServerCase(Case):
    IMAGES: tuple[str, ...] = (template_images.NODE_RED,)

    def setUp(self) -> None:
        super().setUp()
        archive = archives.find("console")
        debian_root.bare_root(debian_root.OWN_RELEASE)
        for name in self.IMAGES:
            template_images.download(name)
        self.site = site = self.enterContext(Site())
        self.services = PublicServices(site)
        for name in self.IMAGES:
            internet.push(site, template_images.image(name), name)
        site.shares["/mnt/backup"] = site.disks / "backup"
        site.shares["/mnt/backup"].mkdir()
        self.desk = Workstation(site)
        (self.desk.home / archive.name).symlink_to(archive)
        self.server = self.new_host(1)
        self.services.resolver.hosts[DOMAIN] = self.server.address

    def new_host(self, number: int) -> Host:
        host = Host(self.site, number, None)
        host.write("/etc/ssl/certs/ca-certificates.crt", self.services.ca)
        host.write("/etc/containers/certs.d/docker.io/ca.crt", self.services.ca)
        host.boot()
        self.desk.add_accounts(host)
        return host
