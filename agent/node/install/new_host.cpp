// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/new_host.h"

#include "agent/network/overlay/driver/docker_restart.h"
#include "agent/node/firewall/host.h"
#include "shared/os/files.h"

#include <QDir>
#include <QJsonDocument>

namespace qd::install {
namespace {

/// Whether it has containers or volumes. A request to its socket would start a stopped Docker.
bool isDockerInUse()
{
    const auto settings = QJsonDocument::fromJson(readOrEmpty("/etc/docker/daemon.json"));
    const QString root = settings[u"data-root"].toString("/var/lib/docker");
    const QStringList paths{
        root + "/containers", root + "/volumes", "/run/docker/runtime-runc/moby"};
    return std::ranges::any_of(paths, [](const QString &path) {
        return !QDir(path).isEmpty(QDir::Dirs | QDir::NoDotAndDotDot);
    });
}

} // namespace

Result<void> prepareHost(const node::Config &config)
{
    const node::NodePaths &paths = config.paths;
    if (paths.state != node::NodePaths().state || !QFile::exists("/run/systemd/system") ||
        QFile::exists(paths.identity()) || QFile::exists(paths.workerIdentity()))
        return {};
    QD_TRY(makeDirectory(paths.state));
    // On a former node, Docker's containers may be on the overlay already.
    if (!firewall::savedOverlay(config) && isDockerInUse())
        QD_TRY(appendToFile(paths.state + network::kUnmanagedDockerFile, {}));
    QD_TRY(firewall::storeAdmissionOfNewNode(config));
    return syncPath(paths.state);
}

Result<void> admitMesh(const node::Config &config)
{
    const auto admission = std::min(firewall::admissionOf(config), firewall::Admission::Mesh);
    return firewall::admit(firewall::needsOf(config, true, true, {}), admission);
}

} // namespace qd::install
