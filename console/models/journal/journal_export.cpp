// SPDX-License-Identifier: GPL-3.0-or-later
#include "journal_export.h"

#include <QDir>
#include <QLocale>

namespace qd::models {

JournalExport::JournalExport(QObject *parent)
    : QObject(parent)
{
}

JournalExport::~JournalExport() = default;

void JournalExport::setClient(session::Client *client)
{
    if (m_log)
        stop(tr("The export is incomplete: the connection was closed."));
    m_client = client;
}

QString JournalExport::suggestedPath(const QString &form) const
{
    const bool json = form.startsWith(QLatin1String("json"));
    return json ? QStringLiteral("~/journal.json")
                : QStringLiteral("~/journal.%1")
                      .arg(
                          form == QLatin1String("export") ? QStringLiteral("export")
                                                          : QStringLiteral("txt"));
}

void JournalExport::begin(const QString &path, const QString &form)
{
    const auto known = logs::logFormOf(form);
    if (!m_client || m_log || !known)
        return;
    const QString trimmed = path.trimmed();
    m_form = {};
    m_form.form = *known;
    m_form.all = true;
    m_written = 0;
    m_trouble.clear();
    m_result.clear();
    m_file.setFileName(
        trimmed.startsWith(QLatin1String("~/")) ? QDir::homePath() + trimmed.mid(1) : trimmed);
    if (!m_file.open(QIODevice::WriteOnly | QIODevice::Truncate)) {
        stop(tr("Cannot write %1: %2").arg(m_file.fileName(), m_file.errorString()));
        return;
    }
    JournalQuery query = m_query;
    query.lines = -1;
    query.follow = false;
    query.newestFirst = false;
    m_log = std::make_unique<logs::ClusterLog>(*m_client, query);
    connect(m_log.get(), &logs::ClusterLog::arrived, this, &JournalExport::take);
    connect(m_log.get(), &logs::ClusterLog::ended, this, &JournalExport::finish);
    m_log->start();
    Q_EMIT changed();
}

void JournalExport::take(const QList<logs::LogLine> &lines)
{
    QByteArray text;
    for (const logs::LogLine &line : lines)
        text += logs::logText(line.record, m_form);
    if (m_file.write(text) != text.size() || !m_file.flush()) {
        stop(tr("Cannot write %1: %2").arg(m_file.fileName(), m_file.errorString()));
        return;
    }
    m_written += int(lines.size());
    Q_EMIT changed();
}

void JournalExport::finish(const Error &error)
{
    QStringList missing;
    for (const logs::LogSource &source : m_log->sources()) {
        if (source.state == logs::LogSource::State::Away)
            missing.append(source.node.name);
    }
    QString trouble = error.code.isEmpty() ? QString() : error.text();
    if (!missing.isEmpty())
        trouble = tr("The export is incomplete: no response from %1.")
                      .arg(missing.join(QStringLiteral(", ")));
    if (error.code.isEmpty())
        m_result = tr("Exported to %2 (entries: %1)")
                       .arg(QLocale::c().toString(m_written), m_file.fileName());
    stop(trouble);
}

void JournalExport::cancel()
{
    if (!m_log)
        return;
    stop({});
    m_file.remove(); // half of it would look like all of it
}

void JournalExport::stop(const QString &trouble)
{
    if (m_log)
        m_log.release()->deleteLater(); // it may be the sender
    m_file.close();
    m_trouble = trouble;
    Q_EMIT changed();
}

} // namespace qd::models
