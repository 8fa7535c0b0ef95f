// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/docker_view/engine/containers.h"

#include "agent/kube/core/system_namespace.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_names.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/drill.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::dockerview {
namespace {

constexpr qsizetype kMaxNameLength = 512;
constexpr char kApplicationLabel[] = "app.kubernetes.io/instance";

bool isUnconfined(const State &state, const QString &ns)
{
    const ObjectPtr home = state.find({Kind::Namespace, {}, ns});
    return home && sharing::isUnconfined(home->labels);
}

qint64 timeAt(const QJsonObject &json, std::string_view path)
{
    return parseTime(stringAt(json, path)).value_or(0);
}

bool isRouteLabel(const QString &name)
{
    return name.startsWith(u"traefik.", Qt::CaseInsensitive);
}

/// Without the last label, a Traefik that exposes containers by default would invent a route.
StringMap withoutRoutes(StringMap labels)
{
    labels.removeIf([](StringMap::iterator label) { return isRouteLabel(label.key()); });
    labels["traefik.enable"] = "false";
    return labels;
}

/// For a service that needs no stored description, or that an earlier release has deployed.
Description impliedDescription(const Object &pod, const QString &service, bool isPartial)
{
    const QString project = pod.labels.value(kApplicationLabel, pod.key.ns);
    Description implied{.project = project, .service = service, .home = pod.key.ns};
    implied.networks += project + "_default";
    implied.labels = stringMapAt(pod.json, "metadata.annotations");
    implied.labels.removeIf([](StringMap::iterator each) { return each.key().contains(u'/'); });
    // The annotations lack long and secret labels, and such a label may be a router's login.
    if (isPartial || std::ranges::any_of(implied.labels.keys(), isRouteLabel))
        implied.labels = withoutRoutes(implied.labels);
    return implied;
}

Description descriptionOf(const State &state, const Object &pod, const QString &container)
{
    const QString service =
        composepod::serviceOf(pod.json.only({"metadata.annotations", "metadata.labels"}));
    if (service != container) { // not from Compose, or from `compose run`
        const QString project = pod.labels.value(kApplicationLabel, pod.key.ns);
        const bool isAlone = arrayAt(pod.json, "spec.containers").size() == 1;
        const QString name = isAlone ? pod.key.name : QString(pod.key.name + u'_' + container);
        return {project, container, name, {project + "_default"}, {}, withoutRoutes(pod.labels)};
    }
    const ObjectPtr secret =
        state.find({Kind::Secret, pod.key.ns, Description::secretName(service)});
    const auto stored = secret ? Description::fromSecret(secret->json) : std::nullopt;
    return stored ? *stored : impliedDescription(pod, service, secret != nullptr);
}

void readState(Container &container, const QJsonObject &pod, const QJsonObject &status)
{
    const QJsonObject ended = objectAt(status, "state.terminated");
    const QJsonObject last = ended.isEmpty() ? objectAt(status, "lastState.terminated") : ended;
    const bool runs = valueAt(status, "state.running").isObject();
    container.imageId = stringAt(status, "imageID");
    container.restarts = integerAt(status, "restartCount");
    container.startedMs = timeAt(runs ? objectAt(status, "state.running") : last, "startedAt");
    container.finishedMs = timeAt(last, "finishedAt");
    container.exitCode = runs ? 0 : integerAt(last, "exitCode");
    container.wasOomKilled = !runs && stringAt(last, "reason") == u"OOMKilled";

    // Only the leader marks a pod as unready while its containers are ready: its node is lost.
    const bool isLost = !isConditionTrue(pod, "Ready") && isConditionTrue(pod, "ContainersReady") &&
                        arrayAt(pod, "spec.readinessGates").isEmpty();
    if (!ended.isEmpty())
        container.state = "exited";
    else if (container.pod->deleting)
        container.state = "removing";
    else if (runs)
        container.state = isLost ? "dead" : "running";
    else
        container.state = last.isEmpty() ? "created" : "restarting";
}

/// An image's own check is not in the pod's spec, and so shows only while it fails.
QString healthOf(const Container &container, const QJsonObject &pod, bool isReady, bool hasProbe)
{
    if (!container.isRunning())
        return {};
    if (isReady)
        return hasProbe ? "healthy" : "";
    const qint64 unreadyMs = timeAt(findCondition(pod, "ContainersReady"), "lastTransitionTime");
    return unreadyMs > container.startedMs ? "unhealthy" : "starting";
}

QList<Port> portsOf(const Object &pod, const QJsonObject &spec, const QList<QJsonObject> &published)
{
    QList<Port> ports;
    const auto add = [&ports](const QJsonObject &port, const char *inside, const char *outside) {
        const QString protocol = port["protocol"].toString("TCP").toLower();
        if (const qint64 number = integerAt(port, inside); number > 0)
            ports += Port{
                QString::number(number) + u'/' + protocol, integerAt(port, outside),
                port["hostIP"].toString("0.0.0.0")};
    };
    for (const QJsonObject &port : objectsAt(spec, "ports"))
        add(port, "containerPort", "hostPort");
    for (const QJsonObject &service : published) {
        const auto selector = podSelectorOf(service);
        if (!selector || !selector->matches(pod.labels))
            continue;
        for (const QJsonObject &port : objectsAt(service, "spec.ports"))
            add(port, "targetPort",
                stringAt(service, "spec.type") == u"NodePort" ? "nodePort" : "port");
    }
    return ports;
}

/// With `network_mode: service:NAME`, the pod's own address leads nowhere.
QString addressOf(const QJsonObject &pod, const std::vector<ObjectPtr> &neighbours)
{
    const QJsonObject options = composepod::optionsOf(pod);
    const QString owner = stringAt(options, "networkOf");
    if (owner.isEmpty())
        return boolAt(options, "noNetwork") ? QString() : stringAt(pod, "status.podIP");
    for (const ObjectPtr &other : neighbours) {
        if (!other->deleting && other->labels.value(compose::kServiceLabel) == owner)
            return stringAt(other->json, "status.podIP");
    }
    return {};
}

Container containerOf(const ObjectPtr &object, const QJsonObject &pod, const QJsonObject &spec)
{
    const QString name = stringAt(spec, "name");
    Container container{
        object, name, object->labels.value(kApplicationLabel),
        sha256Hex(QString(object->uid + u'/' + name).toUtf8())};
    container.image = stringAt(spec, "image");
    container.createdMs = timeAt(pod, "metadata.creationTimestamp");
    container.memoryLimit = unitsOf(valueAt(spec, "resources.limits.memory"));

    QJsonObject status;
    for (const QJsonObject &each : objectsAt(pod, "status.containerStatuses"))
        status = stringAt(each, "name") == name ? each : status;
    readState(container, pod, status);
    container.health =
        healthOf(container, pod, boolAt(status, "ready"), spec.contains(u"readinessProbe"));
    return container;
}

void applyDescription(Container &container, const Description &description, int number)
{
    container.name = description.containerName;
    if (container.name.isEmpty())
        container.name =
            description.project + u'-' + description.service + u'-' + QString::number(number);
    container.name.truncate(kMaxNameLength);
    container.networks = description.networks;
    for (const QString &exposed : description.exposed)
        container.ports += Port{exposed};

    container.labels = description.labels;
    container.labels.insert(
        {{"com.docker.compose.project", description.project},
         {"com.docker.compose.service", description.service},
         {"com.docker.compose.container-number", QString::number(number)},
         {"com.docker.compose.oneoff", "False"}});
    container.labelsWithoutRoutes = withoutRoutes(container.labels);
}

} // namespace

Result<Scope> scopeOf(const State &state, const Viewer &viewer)
{
    const ObjectPtr pod = state.find(viewer.key);
    if (!pod || pod->uid != viewer.uid || !hasView(pod->json.only({"spec.volumes"})))
        return fail(code::unreachable, "the cluster does not know this pod yet, or no longer");
    const QString application = pod->labels.value(kApplicationLabel);
    const ObjectPtr system = state.find(systemNamespaceKey());
    Grant grant = system ? grantsOf(system->json).value(pod->key.ns + u'/' + application) : Grant();
    // Whoever may write this namespace's pods gets the view, so it must be worth nothing to them.
    grant.seesCluster &= isUnconfined(state, pod->key.ns);
    return Scope{pod, application, grant};
}

Containers containersIn(const State &state, const QString &ns)
{
    std::vector<ObjectPtr> pods = state.inNamespace(Kind::Pod, ns);
    std::ranges::stable_sort(pods, {}, [](const ObjectPtr &pod) {
        return std::pair(
            pod->deleting || isPodTerminal(pod->json),
            stringAt(pod->json, "metadata.creationTimestamp"));
    });
    QList<QJsonObject> published;
    for (const ObjectPtr &service : state.inNamespace(Kind::Service, ns)) {
        if (isolation::isPublished(service->json))
            published += service->json;
    }

    Containers containers;
    QHash<QString, int> replicas;
    for (const ObjectPtr &object : pods) {
        const QJsonObject pod = object->json;
        for (const QJsonObject &spec : objectsAt(pod, "spec.containers")) {
            Container container = containerOf(object, pod, spec);
            const Description description = descriptionOf(state, *object, container.nameInPod);
            container.address = container.isRunning() ? addressOf(pod, pods) : QString();
            container.ports = portsOf(*object, spec, published);
            // A confined user's labels could take another's host, or publish Traefik's own API.
            container.offersRoutes = description.home == ns && isUnconfined(state, ns);
            applyDescription(
                container, description,
                ++replicas[description.project + u'/' + description.service]);
            containers += container;
        }
    }
    return containers;
}

Containers visibleOf(const Containers &all, const Scope &scope)
{
    Containers visible;
    for (const Container &container : all) {
        if (scope.owns(container)) {
            visible += container;
        } else if (scope.grant.seesCluster && !drill::isNamespace(container.pod->key.ns)) {
            visible += container;
            if (!scope.grant.isTraefik || !container.offersRoutes)
                visible.last().labels = container.labelsWithoutRoutes;
        }
    }
    std::ranges::stable_sort(visible, {}, [&scope](const Container &each) {
        return std::pair(!scope.owns(each), !each.isRunning());
    });
    return visible;
}

Result<Container> findContainer(const Containers &visible, const QString &subject)
{
    for (const auto field : {&Container::id, &Container::name}) {
        if (const auto found = std::ranges::find(visible, subject, field); found != visible.end())
            return *found;
    }
    Containers matching = visible;
    matching.removeIf([&subject](const Container &each) { return !each.id.startsWith(subject); });
    if (matching.isEmpty())
        return fail(code::notFound, "No such container: " + subject);
    QD_TRY(require(matching.size() == 1, "multiple IDs found with provided prefix: " + subject));
    return matching.first();
}

} // namespace qd::kube::dockerview
