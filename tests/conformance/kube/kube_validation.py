# SPDX-License-Identifier: GPL-3.0-or-later
"""Validation beside the real API server's: each field of each seed is mutated, and both servers judge a dry run."""
import collections
import json
import os
import re
import ssl
import subprocess
from typing import Any, Iterator, NamedTuple

from kube_case import PATCH_TYPES, Api, KubeCase
from qdtest import main, proves, wait_for
from real_kubernetes import HOST, RealKubernetes, tool

Path = tuple[str | int, ...]

SEEDS = os.path.splitext(os.path.abspath(__file__))[0] + ".yaml"
BAD_NAME = "Bad Name!"
STRINGS = ["", "other", "1.a", BAD_NAME, "/a/../b", "x" * 254]
QUANTITIES = ["-1", "0", "1500m", "7Ti"]
NUMBERS = [-1, 0, 1, 2**31 - 1]
# The fields that are maps, whose keys are mutated too.
MAPS = {"labels", "annotations", "matchLabels", "nodeSelector", "data", "binaryData", "limits", "requests", "hard",
        "capacity", "min", "max", "parameters"}

# The deliberate differences: a pattern for the start of the line that reports one, and the reason.
# docs/kubernetes-differences.md describes them.
DIFFERENCES = {
    r"refused POST Pod \S+(hostIP|dnsConfig.options.name|limits.memory) replace": "the node could not apply it",
    r"refused POST \w+ \S+(hostPath|local|nfs).path replace": "a volume's path must be absolute, without '..'",
    r'refused POST Pod \S+claimName replace "/.*is not shared with': "a slash names another namespace's claim",
    r"refused POST PersistentVolume spec.mountOptions add": "only NFS and CSI volumes are mounted",
    r"refused POST (EndpointSlice ports.port|\w+ webhooks.clientConfig.service.name\w*) replace": "it is unreachable",
    r'refused POST (LimitRange \S+|StatefulSet spec.revisionHistoryLimit) replace "?-1': "no limit is negative",
    r"refused POST \w+ (metadata.ownerReferences|subsets.ports|spec.volumeClaimTemplates) add": "a duplicate item",
    r'refused POST StorageClass reclaimPolicy replace ""': "the policy decides whether data is deleted",
    r"refused POST Job spec.selector\S* (remove|replace \{\})": "the Job would adopt every pod of its namespace",
    r"refused PATCH CertificateSigningRequest spec": "Kubernetes silently drops the change",
    r"refused POST LimitRange metadata.*name or generateName is required": "every object needs a name",
    r"refused POST CustomResourceDefinition .*already defined by": "Kubernetes stores it, but never serves it",
    r"refused POST Service spec.ports.nodePort .*valid range": "Kubernetes checks the range, but not in a dry run",
    r'accepted \w+ (ConfigMap metadata.name|Job spec.template.metadata\S*|\w+ spec.conversion|\w+ \S+scaleUp.policies) '
    r'(remove|replace (""|\{\}|\[\]))': "the empty field gets its default or its generated value",
    r"accepted POST Service spec.ipFamil\w+ add .* in alias": "an ExternalName Service drops these fields",
    r"accepted (PATCH Service spec.healthCheckNodePort|POST StorageClass allowedTopologies)": "ignored, with a warning",
}
# The real server reports these fields by their place in its internal types.
INTERNAL_NAMES = {
    r"^spec.persistentvolumesource$": "spec.csi",
    r"^spec.validation\b": "spec.versions.schema", r"^spec(?=.additionalPrinterColumns)": "spec.versions",
    r"securityContext.(?=shareProcessNamespace)": "", r"^nodeAffinity": "spec.nodeAffinity",
    r"^annotations\..*": "metadata.annotations", r"clusterIPs": "clusterIP",
    r"webhookClientConfig": "webhook.clientConfig", r"^spec.conversion(?=.conversionReview)": "spec.conversion.webhook"}
DEBUGGER = {"name": "debug", "image": "localhost/none", "targetContainerName": "main", "stdin": True,
            "volumeMounts": [{"name": "a", "mountPath": "/a"}]}


class Mutation(NamedTuple):
    """One operation of a JSON patch."""
    op: str
    path: Path
    value: Any = None

    def patch(self) -> list[dict]:
        pointer = "".join("/" + str(step).replace("/", "~1") for step in self.path)
        return [{"op": self.op, "path": pointer, "value": self.value}]

    def applied_to(self, node: Any, depth: int = 0) -> Any:
        node, step = node.copy(), self.path[depth]
        if depth + 1 < len(self.path):
            node[step] = self.applied_to(node[step], depth + 1)
        elif self.op == "remove":
            del node[step]
        elif self.op == "add" and isinstance(node, list):
            node.insert(step, self.value)
        else:
            node[step] = self.value
        return node


class Verdict(NamedTuple):
    code: int
    fields: list[str]
    message: str

    @property
    def accepts(self) -> bool:
        return self.code < 300


def load_seeds() -> list[dict]:
    """kubectl reads the YAML, so that the tests need no Python package."""
    command = [tool("kubectl"), "patch", "--local", "--type=merge", "--patch={}", "-f", SEEDS, r'-o=jsonpath={@}{"\n"}']
    return [json.loads(line) for line in subprocess.check_output(command, text=True, timeout=120).splitlines()]


def dotted(path: Path) -> str:
    """Without the indexes of lists."""
    return ".".join(step for step in path if isinstance(step, str))


def walk(node: Any, path: Path = ()) -> Iterator[tuple[Path, Any, Any]]:
    """The path, the value and the parent of every field and list item."""
    children = node.items() if isinstance(node, dict) else enumerate(node) if isinstance(node, list) else ()
    for step, value in children:
        if path or step not in ("apiVersion", "kind"):
            yield (*path, step), value, node
            yield from walk(value, (*path, step))


def replacements(value: Any) -> list:
    if isinstance(value, bool):
        return [not value]
    if isinstance(value, int):
        return NUMBERS
    if not isinstance(value, str):
        return [type(value)()]
    if value.endswith("%"):
        return ["0%", "101%", "5", *NUMBERS]
    return QUANTITIES if re.fullmatch(r"\d+(m|[MG]i)?", value) else STRINGS


class Mutator:
    """Besides fixed bad values, it tries the constants and the fields that other seeds have in the same place."""

    def __init__(self, seeds: list[dict]):
        self.constants = collections.defaultdict(set)
        self.fields = collections.defaultdict(dict)
        self.seen = set()
        for seed in seeds:
            for path, value, _ in walk(seed):
                place = seed["kind"], dotted(path)
                if isinstance(value, dict):
                    self.fields[place].update(value)
                elif isinstance(value, str) and re.match(r"[A-Z]\w|\*|kubernetes.io/|limits\.", value):
                    self.constants[place].add(value)

    def mutations(self, seed: dict) -> Iterator[Mutation]:
        for path, value, parent in walk(seed):
            place = seed["kind"], dotted(path)
            # What the seeds of a kind have in common is mutated once.
            is_common = path == ("metadata", "name") or place[1].endswith(("schedulerName", "Token", "image"))
            identity = (place, path[-1], None if is_common else json.dumps(parent))
            if identity in self.seen:
                continue
            self.seen.add(identity)
            yield Mutation("remove", path)
            for other in replacements(value) + (sorted(self.constants[place]) if isinstance(value, str) else []):
                if other != value:
                    yield Mutation("replace", path, other)
            if isinstance(parent, list):
                yield Mutation("add", path, value)
            if isinstance(value, dict):
                added = dict(self.fields[place])
                if path[-1] in MAPS:
                    added.update(dict.fromkeys([BAD_NAME, "other", "example.com/other"], next(iter(value.values()))))
                yield from (Mutation("add", (*path, key), each) for key, each in added.items() if key not in value)


def stored_kinds(api: Api) -> dict[str, str]:
    """From discovery: the collection of each kind that can be created and watched, in the namespace "default"."""
    groups = api.call("GET", "/apis")["groups"]
    kinds = {}
    for root in ["/api/v1"] + ["/apis/" + group["preferredVersion"]["groupVersion"] for group in groups]:
        for resource in api.call("GET", root)["resources"]:
            if {"create", "watch"} <= set(resource["verbs"]):
                scope = "/namespaces/default/" if resource["namespaced"] else "/"
                kinds.setdefault(resource["kind"], root + scope + resource["name"])
    return kinds


def judge(api: Api, method: str, path: str, body: Any) -> Verdict:
    headers = {"Content-Type": PATCH_TYPES["json"]} if method == "PATCH" else None
    try:
        response = api.request(method, path, body, headers, dryRun="All")
    except ConnectionError as error:  # the real server's handler panics on a few mutations
        return Verdict(500, [], str(error))
    if response.code < 300:
        return Verdict(response.code, [], "")
    causes = response.body.get("details", {}).get("causes", [])
    return Verdict(response.code, [cause.get("field", "") for cause in causes], response.body["message"])


def plain(field: str) -> str:
    """A field of a 422, in the form of dotted()."""
    field = re.sub(r"\[\d+\]|\]", "", field).replace("[", ".")
    for pattern, replacement in INTERNAL_NAMES.items():
        field = re.sub(pattern, replacement, field)
    return field


def names_the_field(mutation: Mutation, theirs: Verdict, ours: Verdict) -> bool:
    """Whether we name the mutated field or the real server's, a part of either, or what directly contains either."""
    fields = tuple(field + "." for field in [*map(plain, theirs.fields), dotted(mutation.path)])
    parents = {dotted(mutation.path[:-1]), *(plain(re.sub(r"\[[^[]*\]$", "", each)) for each in theirs.fields),
               *(plain(each).rpartition(".")[0] for each in theirs.fields)} - {"", "spec"}
    return any(field in parents or (field + ".").startswith(fields) for field in map(plain, ours.fields))


def disagreement(mutation: Mutation, theirs: Verdict, ours: Verdict) -> str:
    """Empty if there is none."""
    if theirs.accepts != ours.accepts:
        return "accepted" if ours.accepts else "refused"
    if ours.code >= 500 or (theirs.code == 422 and ours.code != 422):
        return f"status-{ours.code}"
    if theirs.code == 422 and not names_the_field(mutation, theirs, ours):
        return "misnamed"
    return ""


class Validation(KubeCase):
    def setUp(self) -> None:
        real = self.enterContext(RealKubernetes())
        self.real = Api(HOST, ssl.create_default_context(cafile=real.certificate), real.port,
                        {"Authorization": f"Bearer {real.token}"})
        self.addCleanup(self.real.close)
        self.counts = collections.Counter()
        self.differences = []

    def compare(self, seed: dict, mutation: Mutation, method: str, path: str, body: Any) -> bool:
        """Returns whether both servers accept it."""
        theirs, ours = judge(self.real, method, path, body), judge(self.api, method, path, body)
        self.counts[f"{method} {'valid' if theirs.accepts else 'invalid'}"] += 1
        if what := disagreement(mutation, theirs, ours):
            self.differences.append(
                f"{what} {method} {seed['kind']} {dotted(mutation.path)} {mutation.op} {json.dumps(mutation.value):.40}"
                f" in {seed['metadata']['name']} | real: {theirs.message:.600} | ours: {ours.message:.600}")
        return theirs.accepts and ours.accepts

    def compare_seed(self, seed: dict, collection: str, mutations: list[Mutation]) -> None:
        """What is valid in a new object is also tried as an update, which finds the immutable fields."""
        path = f"{collection}/{seed['metadata']['name']}"
        for api in self.real, self.api:
            wait_for(lambda: api.request("GET", collection).code == 200, 60, f"{collection} is served")
        valid = [each for each in mutations if self.compare(seed, each, "POST", collection, each.applied_to(seed))]
        for api in self.real, self.api:
            # Compact, because the real server compares the data of a ControllerRevision byte by byte.
            api.call("POST", collection, json.dumps(seed, separators=(",", ":")).encode())
        for mutation in valid:
            self.compare(seed, mutation, "PATCH", path, mutation.patch())
        if seed["kind"] != "CustomResourceDefinition":
            for api in self.real, self.api:
                api.call("DELETE", path)

    def compare_ephemeral_containers(self, seeds: list[dict], collection: str) -> None:
        """They are mutated as regular containers, to be lent all their fields, and sent to the subresource."""
        pod = next(seed for seed in seeds if seed["metadata"]["name"] == "mounts")
        for api in self.real, self.api:
            api.call("POST", collection, {**pod, "metadata": {"name": "debugged"}})
        seed = {"kind": "Pod", "metadata": {"name": "debugged"}, "spec": {"containers": [DEBUGGER]}}
        for each in Mutator(seeds).mutations(seed):
            if each.path[:3] == ("spec", "containers", 0):
                added = Mutation("add", ("spec", "ephemeralContainers"), each.applied_to(seed)["spec"]["containers"])
                self.compare(seed, each._replace(path=added.path + each.path[2:]), "PATCH",
                             collection + "/debugged/ephemeralcontainers", added.patch())

    @proves("KUBE12")
    def test_both_servers_give_the_same_verdicts(self) -> None:
        seeds = load_seeds()
        kinds = {**stored_kinds(self.api), "Widget": "/apis/example.com/v1/namespaces/default/widgets"}
        self.assertEqual(set(kinds), {seed["kind"] for seed in seeds}, "every stored kind needs a seed")
        mutator = Mutator(seeds)
        self.compare_ephemeral_containers(seeds, kinds["Pod"])
        for seed in seeds:
            self.compare_seed(seed, kinds[seed["kind"]], list(mutator.mutations(seed)))
        print(f"{len(seeds)} seeds of {len(kinds)} kinds: {dict(self.counts)}; {len(self.differences)} differences")
        problems = [line for line in self.differences if not any(re.match(each, line) for each in DIFFERENCES)]
        problems += [f"no longer a difference: {pattern}" for pattern in DIFFERENCES
                     if not any(re.match(pattern, line) for line in self.differences)]
        self.assertFalse(bool(problems), "\n" + "\n".join(problems))


if __name__ == "__main__":
    main()
