// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_session.h"
#include "console/models/common/preferences.h"
#include "shared/os/home_directory.h"

#include <QCoreApplication>
#include <QProcess>

namespace qd::models {

/// Opens the demo or a local cluster in a new window, since each has profiles of its own.
class Launcher : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_SINGLETON
public:
    Q_INVOKABLE static void open(qd::models::ClusterSession *session, bool isLocal)
    {
        const QString program = QCoreApplication::applicationDirPath() + "/quarterdeck";
        QStringList arguments{"--demo", "--profile", "harbour"};
        if (isLocal)
            arguments = {
                "--local", "--containers", "--dir", expandHome("~/.local/share/quarterdeck/local")};
        if (const QString config = Preferences::instance().directory(); !config.isEmpty())
            arguments << "--config" << config;
        if (!QProcess::startDetached(program, arguments))
            Q_EMIT session->failed(tr("Cannot open a new window"), program);
    }
};

} // namespace qd::models
