// SPDX-License-Identifier: GPL-3.0-or-later
#include "journal_export.h"
#include "shared/os/home_directory.h"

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
    m_path = expandHome(trimmed);
    auto file = FileReplacement::begin(m_path, 0600);
    if (!file)
        return stopAfter(file.error());
    m_file.emplace(std::move(*file));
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
    if (!m_file) // it has stopped, and the log is about to be deleted
        return;
    if (const auto written = m_file->write(text); !written)
        return stopAfter(written.error());
    m_written += int(lines.size());
    Q_EMIT changed();
}

void JournalExport::finish(const Error &error)
{
    if (!m_file)
        return;
    QStringList missing;
    for (const logs::LogSource &source : m_log->sources()) {
        if (source.state == logs::LogSource::State::Away)
            missing.append(source.node.name);
    }
    QString trouble = error.code.isEmpty() ? QString() : error.text();
    if (!missing.isEmpty())
        trouble = tr("The export is incomplete: no response from %1.")
                      .arg(missing.join(QStringLiteral(", ")));
    if (error.code.isEmpty()) {
        if (const auto saved = m_file->commit(); !saved)
            return stopAfter(saved.error());
        m_result = tr("Exported to %2 (entries: %1)").arg(QLocale::c().toString(m_written), m_path);
    }
    stop(trouble);
}

void JournalExport::cancel()
{
    if (!m_log)
        return;
    stop({});
}

void JournalExport::stopAfter(const Error &writeError)
{
    stop(tr("Cannot write %1: %2").arg(m_path, writeError.cause->text()));
}

void JournalExport::stop(const QString &trouble)
{
    if (m_log)
        m_log.release()->deleteLater(); // it may be the sender
    m_file.reset();
    m_trouble = trouble;
    Q_EMIT changed();
}

} // namespace qd::models
