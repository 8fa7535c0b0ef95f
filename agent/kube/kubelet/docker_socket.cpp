// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/docker_socket.h"

#include "shared/base/string_utils.h"
#include "shared/formats/kube/docker_view.h"
#include "shared/net/http/server.h"
#include "shared/os/files.h"

#include <QFile>
#include <QScopeGuard>
#include <sys/mount.h>

namespace qd::kube::kubelet {
namespace {

/// No call of the view has a body, but a refused one should get its reason. A log viewer keeps a
/// connection for each container.
constexpr http::Limits kDockerSocketLimits{
    .headBytes = 16 << 10,
    .bodyBytes = 64 << 10,
    .connections = 256,
    .pacedBytes = 64 << 10,
    .unsentBytes = 16 << 20,
    .requestMs = 10'000,
    .unreadBytes = 16 << 20};

QString dockerSocketPath(const PodPaths &paths)
{
    return paths.run + "/docker.sock";
}

/// The new mount is shared with the containers alone. As a peer of the pod's tmpfs, it would copy
/// each later one to all earlier sockets.
Result<void> mountOnTop(const QString &socket, const QString &place)
{
    const QByteArray source = QFile::encodeName(socket);
    const QByteArray target = QFile::encodeName(place);
    if (!QFile::exists(place) && !openFile(place, O_WRONLY | O_CREAT | O_EXCL).isValid())
        return systemError(u"Cannot create", place);
    if (mount(source.constData(), source.constData(), nullptr, MS_BIND, nullptr) != 0)
        return systemError(u"Cannot mount", socket);
    const auto detach = qScopeGuard([&source] { umount2(source.constData(), MNT_DETACH); });
    if (mount(nullptr, source.constData(), nullptr, MS_PRIVATE, nullptr) != 0 ||
        mount(source.constData(), target.constData(), nullptr, MS_BIND, nullptr) != 0 ||
        mount(nullptr, target.constData(), nullptr, MS_SHARED, nullptr) != 0)
        return systemError(u"Cannot mount", place);
    return {};
}

} // namespace

DockerSocket::DockerSocket() = default;
DockerSocket::~DockerSocket() = default;

Result<void> DockerSocket::follow(
    const QJsonObject &pod, const PodPaths &paths, const QString &sandbox,
    const DockerHandler &handler)
{
    if (sandbox == m_sandbox)
        return {};
    m_server.reset();
    if (!sandbox.isEmpty() && dockerview::hasView(pod)) {
        auto server = std::make_unique<http::Server>(
            std::bind_front(handler, keyOf(Kind::Pod, pod), stringAt(pod, "metadata.uid")),
            kDockerSocketLimits);
        // The server deletes the name that it has bound, and nothing mounts on a deleted file.
        const QString bound = paths.run + "/docker.new";
        const QString lasting = paths.run + "/docker-" + randomHex(8);
        QD_TRY(server->listenLocal(bound));
        if (rename(QFile::encodeName(bound).constData(), QFile::encodeName(lasting).constData()) !=
            0)
            return systemError(u"Cannot rename", bound);
        QD_TRY(mountOnTop(lasting, dockerSocketPath(paths)));
        m_server = std::move(server);
    }
    m_sandbox = sandbox;
    return {};
}

Result<void> DockerSocket::mountInto(ContainerPlan &plan, const PodPaths &paths) const
{
    for (VolumeMount &each : plan.mounts) {
        if (stringAt(each.volume, "name") != QLatin1String(dockerview::kVolume) ||
            !each.volume.contains(u"emptyDir"))
            continue;
        if (!m_server)
            return fail(code::io, "docker.sock is not served; see the pod's events");
        const QJsonObject source{{"path", dockerSocketPath(paths)}};
        each = {
            .volume = {{"name", dockerview::kVolume}, {"hostPath", source}},
            .target = each.target,
            .receivesMounts = true};
    }
    return {};
}

} // namespace qd::kube::kubelet
