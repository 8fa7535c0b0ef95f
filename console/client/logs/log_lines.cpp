// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/logs/log_lines.h"

#include "console/client/logs/log_times.h"
#include "shared/base/json_text.h"
#include "shared/formats/codec/codec.h"

#include <QCborArray>
#include <QTimeZone>

namespace qd::logs {
namespace {

const QString kAllFields = QStringLiteral("allFields");

/// One text, or a list of them.
QCborValue listOf(const QCborValue &value)
{
    return value.isString() ? QCborValue(QCborArray{value}) : value;
}

class LogLines final : public session::ByteStream {
public:
    LogLines(session::Client &client, const Result<JournalQuery> &query, bool allFields)
        : m_allFields(allFields)
    {
        if (!query) {
            QMetaObject::invokeMethod(
                this, [this, why = query.error()] { Q_EMIT ended(why); }, Qt::QueuedConnection);
            return;
        }
        m_log = std::make_unique<ClusterLog>(client, *query);
        connect(m_log.get(), &ClusterLog::arrived, this, &LogLines::take);
        connect(m_log.get(), &ClusterLog::ended, this, &LogLines::finish);
        m_log->start();
    }
    void write(const QByteArray &) override {}
    void close() override { m_log.reset(); }

private:
    void take(const QList<LogLine> &lines)
    {
        QByteArray out;
        for (const LogLine &line : lines) {
            QJsonObject object = codec::toJson(lineOf(line));
            if (m_allFields)
                object.insert(QStringLiteral("fields"), fieldsOf(line.record));
            out += compactJson(object) + '\n';
        }
        Q_EMIT received(out);
    }
    static QJsonObject fieldsOf(const JournalRecord &record)
    {
        QJsonObject out;
        for (const JournalRecord::Field &field : record.fields)
            out.insert(QString::fromLatin1(field.name), QString::fromUtf8(field.value));
        return out;
    }
    /// Where no node has answered, there is no log.
    void finish(const Error &error)
    {
        const QList<LogSource> sources = m_log->sources();
        const auto isAway = [](const LogSource &one) {
            return one.state == LogSource::State::Away;
        };
        const bool none = !sources.isEmpty() && std::all_of(sources.begin(), sources.end(), isAway);
        Q_EMIT ended(error.code.isEmpty() && none ? sources.first().trouble : error);
    }

    std::unique_ptr<ClusterLog> m_log;
    const bool m_allFields;
};

} // namespace

QStringList lineFields()
{
    return {QStringLiteral("MESSAGE"), QStringLiteral("PRIORITY"),
            QStringLiteral("_PID"),    QStringLiteral("SYSLOG_IDENTIFIER"),
            QStringLiteral("_COMM"),   QStringLiteral("_SYSTEMD_UNIT"),
            QStringLiteral("UNIT"),    QStringLiteral("OBJECT_SYSTEMD_UNIT")};
}

JournalLine lineOf(const LogLine &line)
{
    const JournalRecord &record = line.record;
    JournalLine out;
    out.time = QDateTime::fromMSecsSinceEpoch(record.realtimeUs / 1000, QTimeZone::utc());
    out.cursor = QString::fromLatin1(record.cursor);
    out.unit = QString::fromUtf8(record.unit());
    out.identifier = QString::fromUtf8(record.identifier());
    out.pid = record.value("_PID").toInt();
    out.priority = record.priority();
    out.message = QString::fromUtf8(record.value("MESSAGE"));
    out.nodeName = line.node.name;
    return out;
}

Result<JournalQuery> queryFrom(const QCborMap &wish, qint64 nowUs)
{
    QCborMap map = wish;
    for (const char *name : {"nodes", "units", "identifiers", "matches", "fields"}) {
        const QString key = QString::fromLatin1(name);
        if (map.contains(key))
            map.insert(key, listOf(map.value(key)));
    }
    auto query = codec::fromCbor<JournalQuery>(map);
    if (!query)
        return query;
    for (const auto &[name, us] :
         {std::pair("since", &query->sinceUs), std::pair("until", &query->untilUs)}) {
        const QString text = wish.value(QString::fromLatin1(name)).toString();
        if (text.isEmpty())
            continue;
        const auto time = parseLogTime(text, nowUs);
        if (!time)
            return fail(time.error());
        *us = *time;
    }
    if (const QCborValue priority = wish.value(QStringLiteral("priority"));
        !priority.isUndefined()) {
        const auto range = parsePriorities(priority.toVariant().toString());
        if (!range)
            return fail(range.error());
        query->priorityFrom = range->from;
        query->priorityTo = range->to;
    }
    return query;
}

std::unique_ptr<session::ByteStream> openLogLines(session::Client &client, const QCborMap &wish)
{
    auto query = queryFrom(wish, SystemClock().wallUs());
    const bool allFields = wish.value(kAllFields).toBool();
    if (query && !allFields && query->fields.isEmpty())
        query->fields = lineFields();
    return std::make_unique<LogLines>(client, query, allFields);
}

} // namespace qd::logs
