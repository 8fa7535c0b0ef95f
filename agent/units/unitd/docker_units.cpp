// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/docker_units.h"

#include "agent/units/engine/flannel_units.h"

#include <QFile>
#include <QStandardPaths>

namespace qd::units {
namespace {

constexpr char kOwnDockerSocket[] = R"([Unit]
Description=Docker Socket for the API
[Socket]
ListenStream=/run/docker.sock
SocketMode=0660
SocketGroup=docker
[Install]
WantedBy=sockets.target
)";

// resources/systemd/quarterdeck-docker-hook does the same for a Docker that systemd runs.
constexpr char kOwnDockerService[] = R"unit([Unit]
Description=Docker Application Container Engine
Requires=docker.socket
Wants=early-docker.target
After=docker.socket early-docker.target flanneld.service network.target
[Service]
Type=notify
EnvironmentFile=-/run/flannel_docker_opts.env
EnvironmentFile=-@RUN@/docker.env
# Wait until the agent has written the options for the overlay network.
ExecStartPre=/bin/sh -c 'for i in $$(seq 600); do \
    test -e "$$0/docker.ready" -a ! -e "$$0/network/pending" && exit; sleep 0.1; done; \
    echo "The overlay network is not ready after 60 s. See: qdctl network status"; exit 1' "@RUN@"
# Imported images come from the agent's mirror. dockerd rejects a flag that daemon.json also sets.
ExecStartPre=/bin/sh -c '{ grep -qs registry-mirrors /etc/docker/daemon.json || \
    grep -s . "$$0/images/docker.env"; true; } >"$$0/docker.env"' "@RUN@"
ExecStart=@DOCKERD@ -H fd:// --exec-opt native.cgroupdriver=cgroupfs \
    $DOCKER_OPTS $DOCKER_CGROUPS $DOCKER_OPT_BIP $DOCKER_OPT_MTU $DOCKER_OPT_IPMASQ \
    $DOCKER_OPT_MIRROR
# Wait until the agent has loaded the imported images.
ExecStartPost=/bin/sh -c 'for i in $$(seq 1200); do \
    test -e "$$0/images/docker.pending" || exit 0; sleep 0.1; done; \
    echo "The imported images are not loaded after 120 s. See: qdctl image list"' "@RUN@"
ExecReload=/bin/kill -s HUP $MAINPID
TimeoutStartSec=0
Restart=on-failure
RestartSec=1
StartLimitInterval=60
StartLimitBurst=10
LimitNOFILE=1048576
TasksMax=infinity
Delegate=yes
KillMode=process
[Install]
WantedBy=multi-user.target
)unit";

constexpr char kHostDockerSocket[] =
    R"(# The machine's systemd owns /run/docker.sock. The FIFO only makes this a valid socket unit.
[Unit]
Description=Docker Socket for the API (provided by the machine)
[Socket]
ExecStartPre=/bin/systemctl start docker.socket
ListenFIFO=@RUN@/docker.fifo
SocketMode=0600
RemoveOnStop=yes
)";

constexpr char kHostDockerService[] =
    R"(# Stopping this unit leaves the machine's Docker running.
[Unit]
Description=Docker Application Container Engine (provided by the machine)
Wants=docker.socket early-docker.target
After=docker.socket early-docker.target flanneld.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'systemctl start docker.service || { \
    echo "Cannot start the Docker of this machine. If it has none, install docker.io."; exit 1; }'
)";

constexpr char kNoDockerService[] = R"([Unit]
Description=Docker Application Container Engine (not available)
[Service]
Type=oneshot
ExecStart=/bin/sh -c 'echo "$$0"; exit 1' "@REASON@"
)";

DockerUnits failingDockerService(const char *reason)
{
    const QByteArray text = QByteArray(kNoDockerService).replace("@REASON@", reason);
    return {
        {{QStringLiteral("docker.service"), text}, {QStringLiteral("early-docker.service"), text}}};
}

} // namespace

DockerUnits dockerUnits(DockerMode mode, const QString &runDirectory)
{
    if (mode == DockerMode::Off)
        return failingDockerService(
            "Docker is off on this node. In a local cluster it needs nodes with their own network: "
            "start the cluster with ./qd run as root, or as a user who may use sudo.");
    const bool isOwn = mode == DockerMode::Own;
    const QString dockerd = QStandardPaths::findExecutable(
        QStringLiteral("dockerd"), {QStringLiteral("/usr/bin"), QStringLiteral("/usr/sbin")});
    if (isOwn && dockerd.isEmpty())
        return failingDockerService(
            "Docker is not installed on this node: there is no dockerd in /usr/bin or /usr/sbin. "
            "For a local cluster, ./qd run downloads it.");
    const auto expand = [&](const char *text) {
        return QByteArray(text)
            .replace("@DOCKERD@", dockerd.isEmpty() ? "dockerd" : QFile::encodeName(dockerd))
            .replace("@RUN@", runDirectory.toUtf8().replace('%', "%%"));
    };
    return {
        {{QStringLiteral("docker.socket"), expand(isOwn ? kOwnDockerSocket : kHostDockerSocket)},
         {QStringLiteral("early-docker.socket"), kEarlyDockerSocket},
         {QStringLiteral("early-docker.service"), expand(kEarlyDockerService)},
         {QStringLiteral("docker.service"),
          expand(isOwn ? kOwnDockerService : kHostDockerService)}},
        isOwn};
}

} // namespace qd::units
