// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

#include <QProcess>
#include <QTemporaryDir>

namespace qd::cli {

/// Rejects bytes that are not UTF-8. `path` is for the message.
Result<QString> asUnitText(const QString &path, const Result<QByteArray> &bytes);

/// Lets the user change a unit file in the editor that systemctl would choose.
class Editor : public QObject {
public:
    using Done = std::function<void(const QString &text)>;
    explicit Editor(Invocation &run)
        : m_run(run)
    {
    }
    /// Call once. A failure ends the run, and `done` is not called.
    void open(const QString &fileName, const QString &text, Done done);
    /// Keeps the edited file, if there is one, and prints its path. For a rejected change.
    void keepFile();

private:
    void finish(int status);

    Invocation &m_run;
    QTemporaryDir m_directory;
    QString m_path;
    Done m_done;
    QProcess m_process;
};

} // namespace qd::cli
