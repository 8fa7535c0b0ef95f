# SPDX-License-Identifier: GPL-3.0-or-later
"""The kinds of commands. A step of a sequence is a kind and one of its variants, as in `remove:volumes`."""
import copy
import dataclasses
import itertools
import re
import subprocess
from pathlib import Path
from typing import Any

from model import Command, Model, Outcome, Removal
from observer import ABSENT, LOCKED, RUNNING, STOPPED, Snapshot
from project import PASSWORD, PORT, Project, role_of

NEVER = "2099-01-01"
ALL_DATA = ("db", "web")
EDITS = ["same", "variable", "password", "backup", "rename-db", "rename-web", "rename-data", "domain", "add-file",
         "change-file", "change-data", "delete-file", "delete-directory"]

# A kind that needs another to precede it is seldom possible, so it weighs more.
WEIGHTS = {"up": 4, "down": 0.9, "down-v": 0.9, "env": 0.8, "reset": 2.5, "domain-add": 1.2, "domain-remove": 3,
           "restrict": 1.2, "unrestrict": 3, "scale": 1.1, "kubectl-scale": 1.4, "schedule": 0.8, "unschedule": 5,
           "follow": 1, "unfollow": 5, "commit": 6, "backup": 0.8, "restore": 2, "revert": 2, "rollback": 1.7,
           "remove": 1, "undelete": 2.6, "export": 0.7, "import": 1.8, "stop": 1.3, "start": 30, "restart": 1.1,
           "load": 1.2}
# A sequence opens with about half of these, so that its later commands have something to lose.
OPENING = ["env", "domain-add", "restrict", "schedule", "follow", "backup", "export"]
# The kinds whose client the test may kill. The others are one request, or change nothing that runs.
KILLABLE = {"up", "down", "down-v", "env", "reset", "restore", "revert", "rollback", "remove", "undelete", "import",
            "stop", "start", "restart", "load"}


def has_rows(expected: dict[str, list[str]]) -> Any:
    return lambda after: all(after.rows.get(role, rows) == rows for role, rows in expected.items())


class Commands:
    """Builds the commands for one application. Each kind has a method, which takes the variant."""

    def __init__(self, case: Any, name: str, model: Model) -> None:
        self.case, self.model, self.key = case, model, f"{name}/{name}"
        self.root = Path(case.cluster.dir, "projects", name)
        self.numbers = itertools.count(1)
        self.now = Snapshot()
        self.exported: tuple[Path, tuple[str, ...]] | None = None  # the directory and the shape
        self.project = Project(name)
        for path in ("/data/config", "/media/index", "/media/a/one", "/media/a/two", "/media/b/one"):
            self.project.files[path] = self.token("file")
        self.project.write(self.root)

    def token(self, kind: str) -> str:
        return f"<{kind}-{next(self.numbers)}>"

    def variants(self) -> dict[str, list[str]]:
        """By kind, the variants that the product is expected to carry out now."""
        now = self.now
        undelete = [variant for variant in ("plain", "replace") if self.trash_entry(variant)]
        if now.state == ABSENT:
            return {"up": ["same", "variable", "password", "rename-db", "domain"], "undelete": undelete,
                    "revert": list(self.ways())}

        def when(condition: object, *variants: str) -> list[str]:
            return list(variants or [""]) if condition else []

        hosts = {host.split(".")[0]: host for host in now.hosts}
        runs, follows = now.state == RUNNING, "git" in now.tasks
        return {
            "up": EDITS, "down": [""], "down-v": ["", "directories"], "remove": ["keep", "volumes", "all"],
            "env": ["db", "web", "password"], "reset": list(self.resettable()),
            "domain-add": when("added" not in hosts), "domain-remove": when("added" in hosts),
            "restrict": [name for name, host in hosts.items() if now.hosts[host] != LOCKED],
            "unrestrict": [name for name, host in hosts.items() if now.hosts[host] == LOCKED],
            "scale": when(runs), "kubectl-scale": when(runs, "worker", "worker", "worker", "db", "web"),
            "schedule": [role for role in ALL_DATA if f"in-{role}" not in now.tasks],
            "unschedule": [role for role in ALL_DATA if f"in-{role}" in now.tasks],
            "follow": when(runs and not follows), "commit": when(runs and follows), "unfollow": when(follows),
            "backup": when(runs), "restore": list(self.backups()), "revert": list(self.ways()),
            "rollback": list(self.rollbacks()), "undelete": undelete, "export": [""], "import": when(self.exported),
            "stop": when(now.state != STOPPED), "start": when(not runs), "restart": when(runs),
            "load": when(runs, "good", "good", "faulty")}

    def build(self, kind: str, variant: str) -> Command:
        command = getattr(self, "do_" + kind.replace("-", "_"))(variant)
        if self.now.state == RUNNING:
            command.goals.setdefault("state", lambda after: after.state == RUNNING)
        return command

    def app(self, verb: str, *words: str, **fields: Any) -> Command:
        return Command(["app", *verb.split(), self.key, *words], **fields)

    # Files

    def edit(self, variant: str) -> Project:
        project, number = copy.deepcopy(self.project), next(self.numbers)
        nested = sorted(path for path in project.files if path.count("/") == 3)
        match variant:
            case "variable" | "backup":
                project.version, project.mode = f"local-{number}", f"mode-{number}"
            case "password":
                project.password = f"secret-{number}"
            case "rename-db":
                project.db = f"db-{number}"
            case "rename-web":
                project.web = f"web-{number}"
            case "rename-data":
                project.data_directory = f"data-{number}"
            case "domain":
                project.declares_domain = not project.declares_domain
            case "add-file":
                project.files[f"/media/new-{number}/one"] = self.token("file")
            case "change-file":
                project.files["/media/index"] = self.token("file")
            case "change-data":
                project.files["/data/config"] = self.token("file")
            case "delete-file" if nested:
                del project.files[nested[0]]
            case "delete-directory" if nested:
                project.files = {path: token for path, token in project.files.items()
                                 if Path(path).parent != Path(nested[0]).parent}
        return project

    def do_up(self, variant: str) -> Command:
        old, new = self.project, self.edit(variant)
        new.write(self.root)
        edited = [path for path in {*old.files, *new.files} if old.files.get(path) != new.files.get(path)]

        def own_settings(seen: Snapshot) -> set[str]:
            """Those that no source changes, with roles in place of the services' names."""
            return {re.sub(r"^(db|web)-\d+", r"\1", each) for each in seen.settings
                    if each.endswith((".env.NOTE", new.added_host))}

        def then(outcome: Outcome, _: Snapshot) -> None:
            self.project = new if outcome.is_done else old  # a user takes back an edit that is refused
            self.project.write(self.root)

        return Command(["compose", "up", *(["--backup"] if variant == "backup" else [])], {
            "state": lambda after: after.state == RUNNING,
            "version": lambda after: after.shape == new.shape,
            "files": lambda after: all(after.files.get(path) == new.files.get(path) for path in edited),
            "domain": lambda after: new.declared_host in after.hosts or not new.declares_domain,
            "settings": lambda after: own_settings(self.now) <= own_settings(after),
        }, plan_option="--dry-run", changes_password=variant == "password", then=then)

    def do_export(self, _: str) -> Command:
        directory = self.root.with_name(f"{self.root.name}.export-{next(self.numbers)}")

        def then(outcome: Outcome, after: Snapshot) -> None:
            if outcome.is_done:
                self.exported = directory, after.shape
        return self.app("export", str(directory), then=then)

    def do_import(self, _: str) -> Command:
        directory, shape = self.exported
        return Command(["app", "import", str(directory), "--replace"], {"version": lambda after: after.shape == shape})

    # Settings and tasks

    def do_env(self, variant: str) -> Command:
        role, name = ("db", PASSWORD) if variant == "password" else (variant, "NOTE")
        service = self.now.service(role)
        return self.app("env", "-s", service, f"{name}=value-{next(self.numbers)}",
                        goals={"settings": lambda after: f"{service}.env.{name}" in after.settings})

    def resettable(self) -> dict[str, str]:
        return {f"{role_of(each.split('.')[0])}.{each.split('.')[-1]}": each for each in self.now.settings
                if ".env." in each or each.endswith(".replicas")}

    def do_reset(self, variant: str) -> Command:
        setting = self.resettable()[variant]
        return self.app("reset", setting, goals={"settings": lambda after: setting not in after.settings})

    def do_domain_add(self, _: str) -> Command:
        host = self.project.added_host
        return self.app("domain add", host, "-s", f"{self.now.service('web')}:{PORT}",
                        goals={"domain": lambda after: host in after.hosts})

    def do_domain_remove(self, _: str) -> Command:
        host = self.project.added_host
        return self.app("domain remove", host, unlocks=host, goals={"domain": lambda after: host not in after.hosts})

    def do_restrict(self, variant: str) -> Command:
        host = f"{variant}.{self.project.name}.test"
        return self.app("domain add", host, "--option", "password=ann:sesame",
                        goals={"domain": lambda after: after.hosts.get(host) == LOCKED})

    def do_unrestrict(self, variant: str) -> Command:
        host = f"{variant}.{self.project.name}.test"
        return self.app("domain add", host, "--option", "password=", unlocks=host,
                        goals={"domain": lambda after: after.hosts.get(host, LOCKED) != LOCKED})

    def do_scale(self, _: str) -> Command:
        count = 1 if self.now.replicas["worker"] > 1 else 2
        return self.app("scale", str(count), "-s", "worker",
                        goals={"replicas": lambda after: after.replicas.get("worker") == count})

    def do_kubectl_scale(self, role: str) -> Command:
        service = self.now.service(role)
        count = 1 if self.now.replicas[service] > 1 else 2
        return Command(["kubectl", "-n", self.project.name, "scale", f"deployment/{service}", f"--replicas={count}"])

    def do_schedule(self, role: str) -> Command:
        return self.app("schedule", f"in-{role}", NEVER, "-s", self.now.service(role), "--", "true",
                        goals={"tasks": lambda after: f"in-{role}" in after.tasks})

    def do_unschedule(self, role: str) -> Command:
        return self.app("unschedule", f"in-{role}", ends_tasks=(f"in-{role}",),
                        goals={"tasks": lambda after: f"in-{role}" not in after.tasks})

    # Git

    def push(self) -> tuple[str, dict]:
        """Commits the Compose file with a new version. Returns the repository's URL and the goals of deploying it."""
        project = dataclasses.replace(self.project, version=f"git-{next(self.numbers)}")
        url = self.case.commit(project.name, "compose.yaml", project.compose_file())
        head = subprocess.check_output(["git", "rev-parse", "HEAD"], text=True,
                                       cwd=Path(self.case.cluster.dir, "git", project.name))
        self.model.commits[project.version] = head.strip()
        return url, {"version": lambda after: after.shape == project.shape, "commit": lambda after: after.commit}

    def do_follow(self, _: str) -> Command:
        url, goals = self.push()
        return self.app("follow", url, f"--schedule={NEVER}", "--wait", goals=goals)

    def do_commit(self, _: str) -> Command:
        return self.app("trigger", "git", goals=self.push()[1])

    def do_unfollow(self, _: str) -> Command:
        return self.app("unfollow", ends_tasks=("git",), goals={"tasks": lambda after: "git" not in after.tasks})

    # Going back. A number in a variant counts the candidates from the newest, so that it survives shrinking.

    def do_backup(self, _: str) -> Command:
        def then(outcome: Outcome, after: Snapshot) -> None:
            if found := re.search(r"Created the backup (\S+)", outcome.output):
                self.model.backups[found[1]] = dict(after.rows)
        return self.app("backup", then=then)

    def backups(self) -> dict[str, str]:
        ids = [point["id"] for point in self.now.timeline if point["kind"] == "backup"]
        return {str(index): each for index, each in enumerate(ids)}

    def do_restore(self, variant: str) -> Command:
        backup = self.backups()[variant]
        return self.app("restore", backup, "-y", replaces=ALL_DATA, goals={
            "data": has_rows(self.model.backups.get(backup, {})),
            "version": lambda after: after.shape == self.now.shape})

    def ways(self) -> dict[str, tuple[dict, dict]]:
        """The points and ways that the timeline offers."""
        points = [point for point in self.now.timeline if self.now.state != ABSENT or point["kind"] == "removal"]
        found = {}
        for what in ("version", "both", "data"):
            offers = [(point, way) for point in points for way in point["ways"] if way["what"] == what]
            found.update({f"{what}.{index}": offer for index, offer in enumerate(offers)})
        return found

    def version_goal(self, revision: str) -> dict:
        shape = self.model.revisions.get(revision)
        return {"version": lambda after: after.shape == shape} if shape else {}

    def do_revert(self, variant: str) -> Command:
        point, way = self.ways()[variant]
        command = self.app("revert", point["id"], "--what", way["what"], "-y", plan_option="--plan")
        if way["what"] != "data":
            command.goals.update(self.version_goal(point["id"]))
        elif self.now.state != ABSENT:
            command.goals["version"] = lambda after: after.shape == self.now.shape
        if way["what"] != "version":
            command.replaces = ALL_DATA
            command.goals["data"] = has_rows(self.model.backups.get(way["point"], {}))
        return command

    def rollbacks(self) -> dict[str, str]:
        """The revisions to go back to. `--restore` needs one whose successor has taken a backup."""
        found = {}
        for index, (newer, older) in enumerate(itertools.pairwise(self.now.shown["history"])):
            found[f"version.{index}"] = str(older["revision"])
            if newer["backup"]:
                found.setdefault("restore", str(older["revision"]))
        return found

    def do_rollback(self, variant: str) -> Command:
        revision = self.rollbacks()[variant]
        command = self.app("rollback", revision, "-y", goals=self.version_goal(revision))
        if variant == "restore":
            command.words.append("--restore")
            command.replaces = ALL_DATA
        return command

    def do_load(self, variant: str) -> Command:
        token = self.token("row-loaded")
        file = self.root.with_name(f"{self.root.name}.sql")
        file.write_text(f"{token}\n" if variant == "good" else "nonsense\n")

        def then(_: Outcome, after: Snapshot) -> None:
            self.model.tokens.update(after.rows.get("db", []))
        return self.app("load", str(file), "-s", self.now.service("db"), replaces=("db",) * (variant == "good"),
                        goals={"data": lambda after: after.rows.get("db") == [token]}, then=then)

    # Removing and undeleting

    def removal(self, words: list[str], deletes: tuple[str, ...], ends_tasks: bool) -> Command:
        tasks = tuple(self.now.tasks) if ends_tasks else ()
        rows = {role: rows for role, rows in self.model.rows.items() if role in deletes}
        claims = {claim for claim in self.now.claims if ("db" if claim == "db" else "web") not in deletes}

        def then(outcome: Outcome, after: Snapshot) -> None:
            if outcome.is_done and after.deleted and after.deleted[0] not in self.now.deleted:
                removed = Removal(self.now.shape, rows, set(tasks), self.now.state == RUNNING)
                self.model.removals[after.deleted[0]["id"]] = removed

        return Command(words, {"state": lambda after: after.state == ABSENT and not after.hosts,
                               "claims": lambda after: after.claims == claims},
                       replaces=deletes, ends_tasks=tasks, then=then)

    def do_down(self, _: str) -> Command:
        return self.removal(["compose", "down"], (), ends_tasks=False)

    def do_down_v(self, variant: str) -> Command:
        if variant == "directories":
            return self.removal(["compose", "down", "-v", "--directories"], ALL_DATA, ends_tasks=True)
        return self.removal(["compose", "down", "-v"], ("db",), ends_tasks=True)

    def do_remove(self, data: str) -> Command:
        deletes = {"keep": (), "volumes": ("db",), "all": ALL_DATA}[data]
        return self.removal(["app", "remove", self.key, "--data", data, "-y"], deletes, ends_tasks=True)

    def trash_entry(self, variant: str) -> str:
        """The newest entry that `undelete` can restore. `--replace` is for one with volumes that exist again."""
        if variant == "plain":
            entries = self.now.deleted[:1] if self.now.state == ABSENT else []
        else:
            entries = [each for each in self.now.deleted
                       if "PersistentVolumeClaim/db" in each["objects"] and "db" in self.now.claims]
        return next((each["id"] for each in entries if each["id"] in self.model.removals), "")

    def do_undelete(self, variant: str) -> Command:
        entry = self.trash_entry(variant)
        removed = self.model.removals[entry]
        command = Command(["app", "undelete", entry, "-y"],
                          {"version": lambda after: after.shape == removed.shape, "data": has_rows(removed.rows)},
                          replaces=tuple(removed.rows), then=lambda *_: self.model.revisions.clear())
        must_run = removed.was_running and self.now.state in (RUNNING, ABSENT)
        command.goals["state"] = lambda after: after.state == RUNNING or not must_run
        if variant == "replace":
            command.words.append("--replace")
            command.replaces = ALL_DATA
        else:
            command.goals["tasks"] = lambda after: removed.tasks <= set(after.tasks)
        return command

    # Running

    def do_stop(self, _: str) -> Command:
        return self.app("stop", goals={"state": lambda after: after.state == STOPPED})

    def do_start(self, _: str) -> Command:
        return self.app("start", goals={"state": lambda after: after.state == RUNNING})

    def do_restart(self, _: str) -> Command:
        return self.app("restart", goals={"pods": lambda after: not after.pods & self.now.pods})
