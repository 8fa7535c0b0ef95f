// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QObject>
#include <QProcess>
#include <functional>

namespace qd::window {

/// A local cluster in the window's care (`quarterdeck --local`): the nodes are started before the
/// window connects and stopped after it has closed, by `quarterdeckd local`, as `./qd run` does.
class LocalNodes : public QObject {
    Q_OBJECT
public:
    using Done = std::function<void(const Result<void> &)>;
    struct Setup {
        QString program; ///< quarterdeckd
        QString dir;
        int nodes = 0; ///< as many as there are, or the default
        QString base;  ///< empty: likewise
        bool wantsContainers = false;
    };
    explicit LocalNodes(Setup setup, QObject *parent = nullptr);

    /// Where the operator's profile `local` lies.
    QString configFolder() const { return m_setup.dir + QStringLiteral("/console"); }
    /// `done` comes when every node is healthy; else with what the program said.
    void up(Done done);
    void down(Done done);
    /// Why the cluster was started without the containers that were asked for; otherwise empty.
    QString shortfall() const { return m_shortfall; }

private:
    QStringList upArguments() const;
    void upAsRoot(const Done &done);
    void run(const QStringList &words, Done done);

    Setup m_setup;
    QProcess m_process;
    Done m_done;
    bool m_isAttached = false; ///< the cluster runs until the input of m_process is closed
    QByteArray m_output;
    QString m_shortfall;
};

} // namespace qd::window
