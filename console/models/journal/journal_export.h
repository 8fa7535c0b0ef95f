// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/logs/cluster_log.h"
#include "console/client/logs/log_text.h"
#include "shared/os/replace_file.h"

#include <QPointer>
#include <qqmlregistration.h>

namespace qd::models {

/// Writes all that a query finds into a file, not only what a window shows of it.
class JournalExport : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(bool busy READ isBusy NOTIFY changed)
    Q_PROPERTY(int written READ written NOTIFY changed)
    Q_PROPERTY(QString trouble READ trouble NOTIFY changed)
    Q_PROPERTY(QString result READ result NOTIFY changed)
public:
    explicit JournalExport(QObject *parent = nullptr);
    ~JournalExport() override;

    void setClient(session::Client *client);
    void setQuery(const JournalQuery &query) { m_query = query; }
    bool isBusy() const { return bool(m_log); }
    /// Entries so far.
    int written() const { return m_written; }
    QString trouble() const { return m_trouble; }
    /// "1,204 lines in /home/anna/journal.txt", when it is done.
    QString result() const { return m_result; }

    /// `form` by journalctl's name: short-precise, json, export ...
    Q_INVOKABLE void begin(const QString &path, const QString &form);
    Q_INVOKABLE void cancel();
    Q_INVOKABLE QString suggestedPath(const QString &form) const;

Q_SIGNALS:
    void changed();

private:
    void take(const QList<logs::LogLine> &lines);
    void finish(const Error &error);
    void stopAfter(const Error &writeError);
    void stop(const QString &trouble);

    QPointer<session::Client> m_client;
    JournalQuery m_query;
    std::unique_ptr<logs::ClusterLog> m_log;
    QString m_path;
    std::optional<FileReplacement> m_file;
    logs::LogTextOptions m_form;
    int m_written = 0;
    QString m_trouble;
    QString m_result;
};

} // namespace qd::models
