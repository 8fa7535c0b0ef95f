// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/docker_socket.h"

#include "shared/base/string_utils.h"
#include "shared/formats/kube/docker_view.h"

namespace qd::compose {
namespace {

namespace dockerview = kube::dockerview;

constexpr char kDockerKey[] = "x-quarterdeck-docker";

bool isDockerSocket(const Value &mount)
{
    return mount["type"].scalar == u"bind" && mount["source"].scalar.endsWith(u"/docker.sock");
}

/// Its image may be a private build, and its configuration a file, so any sign counts.
bool isTraefik(const QString &key, const Value &service)
{
    QStringList words{key, service["image"].scalar};
    for (const char *field : {"entrypoint", "command"}) {
        for (const Value &word : service[field].items)
            words += word.scalar;
    }
    for (const auto &variable : service["environment"].fields)
        words += variable.first;
    for (const Value &mount : service["volumes"].items)
        words += mount["target"].scalar.section(u'/', -1).startsWith(u"traefik.") ? "traefik" : "";
    return std::ranges::any_of(words, [](const QString &word) {
        return matchesWhole(
            word, R"((?is)([\w.:/-]*/)?traefik([:@][^/]*)?|.*(--|traefik_)providers[._]docker.*)");
    });
}

/// As Docker names them.
QStringList dockerNetworksOf(const Workload &w, const QString &project)
{
    QStringList keys;
    for (const auto &use : w.service["networks"].fields)
        keys += use.first;
    QStringList names;
    for (const QString &key : keys.isEmpty() ? QStringList("default") : keys) {
        const Value &defined = w.model["networks"][key];
        const Value &external = defined["external"];
        const Value &name = external.kind == Value::Kind::Map ? external["name"] : defined["name"];
        const bool isExternal = matchesWhole(external.scalar, "(?i)true|yes|on|y");
        names += name ? name.scalar : isExternal ? key : project + u'_' + key;
    }
    return names;
}

} // namespace

bool mountsDockerView(const Context &context, const Value &service, const Value &mount)
{
    if (context.isPortable || !isDockerSocket(mount))
        return false;
    return service[kDockerKey].accept("view") || !service["x-quarterdeck-node"];
}

void addDockerView(Workload &w, const Value &mount)
{
    mount["source"].text();
    mount["bind"].isHandled = true; // no path of the node is involved
    const QString target = w.context.resolve("", mount["target"].text());
    w.mounts[target] = {{"name", dockerview::kVolume}, {"mountPath", target}};
    if (w.volumes.contains(dockerview::kVolume))
        return;

    w.volumes[dockerview::kVolume] = {{"name", dockerview::kVolume}, {"emptyDir", QJsonObject()}};
    const QJsonObject guard{{"name", dockerview::kGuard}};
    append(w.container, "envFrom", QJsonObject{{"configMapRef", guard}});
    if (hasOwnTraefik(w.context, w.model))
        w.annotations[dockerview::kForTraefik] = "true";
}

void describeForDockerView(Workload &w)
{
    const Value &choice = w.service[kDockerKey];
    w.context.expect(choice, choice.accept("view"), "view, or x-quarterdeck-node in its place");
    // It may be deployed by itself, beside a socket proxy that runs already.
    if (isTraefik(w.key, w.service) && hasOwnTraefik(w.context, w.model))
        w.annotations[dockerview::kForTraefik] = "true";

    const Project &project = w.context.project;
    dockerview::Description description{
        .project = w.context.variables.value("COMPOSE_PROJECT_NAME", project.name),
        .service = w.key,
        .containerName = w.service["container_name"].scalar,
        .home = w.context.options.isCopy ? QString() : project.ns};
    description.networks = dockerNetworksOf(w, description.project);
    for (const Value &port : w.service["expose"].items)
        description.exposed += port.scalar.contains(u'/') ? port.scalar : port.scalar + "/tcp";
    for (const auto &[name, value] : w.service["labels"].map()) {
        if (w.context.spend(value, name.size() + value.text().size()))
            description.labels[name] = value.text();
    }

    const bool isImplied = description.project == project.name && w.key == w.name &&
                           description.networks == QStringList(project.name + "_default") &&
                           description.containerName.isEmpty() && description.exposed.isEmpty() &&
                           description.labels.isEmpty();
    if (isImplied)
        return;
    const QJsonObject secret = description.toSecret();
    if (!dockerview::Description::fromSecret(secret))
        w.context.warn(
            w.service, "The labels of " + w.key +
                           " exceed 72 KiB, so docker.sock shows only some, "
                           "and none for Traefik");
    w.addObject("Secret", dockerview::Description::secretName(w.name), secret);
}

bool hasOwnTraefik(const Context &context, const Value &model)
{
    bool hasView = false;
    bool hasTraefik = false;
    for (const auto &[key, service] : model["services"].fields) {
        bool usesNodesDocker = false;
        for (const Value &mount : service["volumes"].items) {
            const bool isView = mountsDockerView(context, service, mount);
            hasView |= isView;
            usesNodesDocker |= !isView && isDockerSocket(mount);
        }
        hasTraefik |= !usesNodesDocker && isTraefik(key, service);
    }
    return hasView && hasTraefik;
}

} // namespace qd::compose
