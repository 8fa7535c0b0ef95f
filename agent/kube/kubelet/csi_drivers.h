// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "agent/kube/kubelet/engine/csi_plan.h"
#include "shared/base/single_shot_timer.h"

#include <QFileSystemWatcher>

namespace qd::kube::kubelet::csi {

/// Calls a method of the Node service on a new connection, for at most two minutes.
Task<QByteArray> callNode(QString endpoint, QByteArray method, QByteArray request);
/// Whether a call that has failed so can have had no effect, by CSI's rules.
bool isFinalError(const Error &error);
bool isMissingVolume(const Error &error);

struct Driver {
    QString name;
    QString endpoint;
    NodeInfo node;
    Capabilities capabilities;
};

/// Registers the drivers that have a socket in plugins_registry, and lists them in the CSINode.
class Drivers : public QObject {
public:
    static constexpr qsizetype kMaxSockets = 64;

    Drivers(const Context &context, std::function<void()> registered);

    /// Fails with code::notFound.
    Result<Driver> find(const QString &name) const;

private:
    struct Socket {
        std::pair<qint64, quint64> identity; ///< the file's time and inode
        std::optional<Driver> driver;
        bool isTried = false;
        QObject owner; ///< of its registration
    };

    void scan();
    Task<> keepTrying(QString path);
    Task<Driver> introduce(QString path);
    Task<Driver> examine(QString path, QByteArray info);
    Task<> describe(NodeInfos drivers);
    Task<> publish();
    void warn(const Error &error) const;

    const Context m_context;
    const std::function<void()> m_registered;
    std::map<QString, Socket> m_sockets; ///< by path
    QFileSystemWatcher m_watcher;
    SingleShotTimer m_scanTimer{[this] { scan(); }};
    TaskHandle m_publishing;
};

} // namespace qd::kube::kubelet::csi
