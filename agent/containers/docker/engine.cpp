// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/engine.h"

#include "shared/base/log.h"

#include <QFile>

namespace qd::docker {

Engine::Engine(const control::FeatureContext &context)
{
    if (!context.workloads.unavailable.isEmpty() || !Daemon::isInstalled())
        return;
    // docker.service waits for this file. It is created from the event loop, when the features that
    // supply the daemon's options have started.
    const QString readyFile = context.workloads.runDirectory + QStringLiteral("/docker.ready");
    QTimer::singleShot(0, this, [this, readyFile] {
        QFile file(readyFile);
        if (!file.open(QIODevice::WriteOnly))
            qCWarning(lcNode).noquote()
                << "Cannot create" << readyFile << ':' << file.errorString();
        m_daemon.watch();
    });
}

} // namespace qd::docker
