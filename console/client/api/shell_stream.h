// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/workload_streams.h"
#include "shared/protocol/api/methods/node_shell.h"
#include "shared/protocol/model/unit_run.h"

namespace qd::session {

/// The exit status in a shell's last report, or 128 plus the number of the signal that ended it.
int shellStatus(const UnitRunNews &last);

/// An interactive shell on a node. Destroying it hangs up.
class ShellStream final : public JsonLineStream {
    Q_OBJECT
public:
    ShellStream(Client &client, const QString &nodeId, const api::NodeShell &request);

    /// Input is queued until the node accepts it.
    void write(const QByteArray &input);
    void resize(int columns, int rows);

Q_SIGNALS:
    void started();
    void output(const QByteArray &bytes);
    /// With the shellStatus().
    void finished(const qd::Result<int> &status);

private:
    Result<void> takeLine(const QCborMap &line) override;
    void reportEnd(const Result<void> &end) override;
    void flush();

    QByteArray m_input;
    QByteArray m_resizeFrame;
    qint64 m_credit = 0;
    bool m_isAccepting = false;
    std::optional<int> m_status;
};

} // namespace qd::session
