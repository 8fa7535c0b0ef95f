# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever qdctl can do, a script can do, or WITHOUT_CALL says why not. Both lists come from generated pages."""
import re
from pathlib import Path

from qdtest import SOURCE, Case, main, proves

# A command that is also a group stands for all its commands.
WITHOUT_CALL = {
    "help, completion, run, repl, compose version": "they are about qdctl itself",
    "pair, profile, kubeconfig, access login": "they set up this computer's credentials; a script runs with them",
    "node shell, top": "they need a terminal; engine.run and usage() do their work",
    "capture, trace read, cloud-config validate": "they write or read local files in qdctl's own formats",
    "compose build, compose adopt": "they run programs on this computer, which no permission allows",
    "compose cp, compose replaced": "they copy between this computer and a volume; exec reads and writes files",
    "compose config, compose create, compose pull": "they are parts of compose.up, whose plan shows the result",
    "cluster upgrade": "provision.upgrade runs the check, and a person decides on its findings",
    "pod rolling-update": "it is for ReplicationControllers; kube.apply rolls out a Deployment",
}
# The commands whose call has another name. A call is HEADING.NAME in script-calls.md, without "cluster.".
CALLS = """
access users: api.access.list; access revoke-user: api.access.revoke; access sso set: api.sso.set
access sso grant: api.sso.grant; access sso show: api.sso.get; access sso disable: api.sso.disable
address pool list: api.address.listPools; alert list: alerts; alert forget: api.alert.report
alert receiver list: api.alert.status; alert silence list: silences; app domain: apps.domain
automation logs: api.automation.history; backup target: api.backup.setTarget; backup get: api.backup.readFile
backup drill list: api.backup.drills; certificate ca: api.certificate.issuer; cluster create: provision.create
cluster restore: provision.restore
compose down: apps.remove; compose kill: Pod.remove; compose rm: Pod.remove; compose ps: Application.pods
compose images: apps.show; compose volumes: Application.volumes; compose port: apps.show; compose ls: apps.list
container rm: Container.remove; fleet: api.fleet.write; image rm: api.image.remove; image logout: api.image.login
image import: importImage; kv ls: kv.list; kv export: kv.list; kv import: kv.put; logs: journal
locksmith status: rebootLock.get; network backend: api.network.setBackend; network exposure: api.ports.open
node top: usage; node outside: api.nodeoutside.set; node rebalance: api.fleet.rebalance; pod list: pods
raft alarms: alarms; raft restart: restartMembers; release publish: publishRelease; store stats: storeStatistics
systemd-run: Unit engine.run; trace live: api.trace.capture; unit edit: submit; volume restore: Volume.restore
update pause: api.group.pause; update resume: api.group.resume; update cancel-rollout: api.group.cancel
update pin: api.group.pin; update unpin: api.group.pin; update groups: api.group.list; update policy: api.group.set
update remove-group: api.group.remove; update cancel: Node.cancelReboot; update queue: api.rebootlock.queues
update hosts: hostUpdates; update hosts run: updateHosts; update hosts policy: api.hosts.setPolicy
update hosts resume: Host rollout.resume; update hosts cancel: Host rollout.cancel
systemctl list-jobs: Unit engine.jobs; systemctl list-dependencies: Unit engine.links; systemctl cat: Unit engine.files
systemctl set-property: Unit engine.set
"""
# These commands of systemctl only filter Unit engine.units, or pass their name to api.nodeunit.act.
SYSTEMCTL = {"list-|is-|show|get-default": "Unit engine.units", "try-|reload-or-": "api.nodeunit.act",
             "poweroff|reboot|halt|suspend|hibernate": "Unit engine.power"}
# Where else the commands of a group may be.
OWNERS = {"app": ["apps"], "compose": ["apps"], "container": ["Container"], "node": ["Node", "provision"],
          "systemctl": ["Unit engine"], "locksmith": ["rebootLock"], "cloud-config": ["api.cloudconfig"]}


def script_calls() -> set[str]:
    calls = set()
    for section in Path(SOURCE, "docs/reference/script-calls.md").read_text().split("\n## ")[1:]:
        owner = section.partition("\n")[0]
        calls |= {f"{owner}.{name}".removeprefix("cluster.") for name in re.findall(r"(?m)^\| `([\w.]+)", section)}
    return calls


def commands() -> list[str]:
    """Those that have a usage line, unlike a mere group."""
    page = Path(SOURCE, "docs/reference/commands.md").read_text()
    return re.findall(r"(?m)^###? (.*)\n\n    qdctl ", page)


def guesses(command: str) -> list[str]:
    """For "alert receiver set", api.alert.setReceiver and the like."""
    group, *words = command.split()
    first, *rest = "-".join(reversed(words)).split("-")
    verb = first + "".join(word.title() for word in rest)
    special = [call for start, call in SYSTEMCTL.items() if re.match(f"systemctl ({start})", command)]
    return [f"{owner}.{verb}" for owner in (f"api.{group}", group, *OWNERS.get(group, []))] + [command, *special]


def is_within(command: str, group: str) -> bool:
    return f"{command} ".startswith(f"{group} ")


class ScriptParity(Case):
    maxDiff = None
    named = dict(pair.strip().split(": ") for pair in re.split("[;\n]", CALLS.strip()))
    excused = [name for names in WITHOUT_CALL for name in names.split(", ")]

    @proves()
    def test_every_command_has_a_call_or_a_reason(self) -> None:
        calls = script_calls()
        self.assertGreater(len(commands()), 250)
        self.assertEqual([command for command in commands()
                          if not any(is_within(command, name) for name in self.excused)
                          and not calls & {*guesses(command), self.named.get(command),
                                           self.named.get(command.rpartition(" ")[0])}], [])

    @proves()
    def test_the_lists_name_only_what_exists(self) -> None:
        self.assertEqual(set(self.named.values()) - script_calls(), set())
        self.assertEqual([name for name in (*self.named, *self.excused)
                          if not any(is_within(command, name) for command in commands())], [])


if __name__ == "__main__":
    main()
