# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows docs/guide/tutorial.md from the console's archive, and compares the output with the page's."""
import re
from pathlib import Path

from guide import Example, Section
from host_cluster import PLAIN_TEXT_WITHOUT_WIREGUARD, eventually
from qdtest import SOURCE, main
from server_case import DOMAIN, ServerCase, first_hour
from stock_host import log, on_each

PAGE = "docs/guide/tutorial.md"
# A reader repeats these until the cluster has caught up.
QUERIES = ("curl ", "qdctl cluster health", "qdctl app list", "qdctl compose ps", "qdctl node risks")
QUERY_SECONDS = 90
# Nodes, pods, their addresses, volumes, backups and ages.
VARYING = re.compile(r"node-\d|-\w{8,10}-\w{5}\b|10\.244[.\d]+|pvc-[\w-]+|\d{8}-\d{6}|\d+ \w+ ago|\b(\d+[ms])+\b")


def comparable(output: str) -> list[str]:
    return [" ".join(VARYING.sub("*", line).split()) for line in output.splitlines() if line != "..."]


class PageCase(ServerCase):
    def setUp(self) -> None:
        super().setUp()
        self.followed: list[Example] = []
        self.victim = self.server
        self.desk.environment["PATH"] = "/usr/bin:/bin"
        self.follow(Section(PAGE, "Create the cluster"))

    def check(self, example: Example) -> None:
        """qdctl may print further lines, such as warnings. The application's data must be exactly as shown."""
        command = example.command.replace("node-1", self.victim.name)
        if command.startswith("export PATH="):
            self.desk.environment["PATH"] = self.desk.run(f'{command}; printf %s "$PATH"')
            return
        if command == "qdctl cluster health":
            self.desk.run(PLAIN_TEXT_WITHOUT_WIREGUARD)
        if command.startswith("cat /var/"):
            output = self.victim.run(command)
        else:
            error = re.search(r"(?m)^qdctl: |^curl: \((\d+)\)", example.output)
            output = self.desk.run(command, int(error[1] or 1) if error else 0)
        log(output)
        if command.startswith("qdctl "):
            self.assertEqual([line for line in comparable(example.output) if line not in comparable(output)], [])
        else:
            self.assertEqual(output.strip(), example.output.strip())

    def follow(self, section: Section) -> None:
        for name, text in section.files.items():
            (self.desk.home / name).write_text(text)
        for example in section.examples:
            if example.command.startswith(QUERIES):
                eventually(lambda example=example: self.check(example), QUERY_SECONDS, example.command)
            else:
                self.check(example)
            self.followed.append(example)


class Terminal(PageCase):
    IMAGES = ()

    def test_three_machines_need_no_console(self) -> None:
        on_each((2, 3), self.new_host)
        self.follow(Section(PAGE, "Without the console"))


class Tutorial(PageCase):
    def follow_other_pages(self) -> None:
        """Their examples use the guest book."""
        *steps, fetch = Section("docs/guide/https.md", "Publish a site").steps
        restart, = Section("docs/guide/volumes.md", "Keep data across restarts").steps
        for step in (*steps, restart, *Section("docs/guide/trash.md", "Bring it back").steps):
            self.desk.run(" && ".join(step.commands))
        eventually(lambda: self.assertIn("Welcome!", self.desk.run(fetch.code)), QUERY_SECONDS, "the new domain")
        eventually(lambda: self.assertIn("Ann was", self.desk.run(restart.commands[-1])), QUERY_SECONDS, "the data")

    def test_every_command_gives_the_output_on_the_page(self) -> None:
        self.desk.drive(first_hour(uses_acme=False))

        self.hosts = [self.server, *on_each((2, 3), self.new_host)]
        self.follow(Section(PAGE, "Add two machines"))
        self.follow(Section(PAGE, "Use one address"))
        self.services.resolver.hosts |= dict.fromkeys((DOMAIN, "www.example.com", "book.example.com"), "10.0.0.100")
        self.follow(Section(PAGE, "Deploy a Compose file"))
        self.follow(Section(PAGE, "Visit it"))

        self.follow(Section(PAGE, "Take a backup"))
        name = re.search(r"(?m)^book-.* (\S+)$", self.desk.run("qdctl compose ps"))[1]
        self.victim, = (host for host in self.hosts if host.name == name)
        self.follow(Section(PAGE, "Find the weak spot"))
        self.victim.power_off()
        self.follow(Section(PAGE, "Pull the plug"))

        self.follow(Section(PAGE, "Restore the data"))

        self.victim.boot()
        self.follow(Section(PAGE, "Plug it back in"))
        self.follow_other_pages()

        self.followed += Section(PAGE, "Without the console").examples  # by Terminal
        self.assertEqual([example.command for example in self.followed],
                         re.findall(r"(?m)^\$ (.*)", Path(SOURCE, PAGE).read_text()))


if __name__ == "__main__":
    main()
