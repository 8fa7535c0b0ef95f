// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/tracing/report.h"

#include "shared/base/visible.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/json_lines.h"

#include <QJsonArray>
#include <algorithm>

namespace qd::tracing {
namespace {

constexpr qsizetype kColumnWidth = 20;
constexpr qsizetype kRuleWidth = 80;
constexpr qsizetype kCpuRows = 10;
constexpr qsizetype kByteRows = 100;

constexpr Chisel kChisels[] = {
    {"topprocs_cpu", "cpu", Chisel::Key::Process},
    {"topprocs_file", "io", Chisel::Key::Process},
    {"topprocs_net", "network", Chisel::Key::Process},
    {"topcontainers_cpu", "cpu", Chisel::Key::Container},
    {"topcontainers_file", "io", Chisel::Key::Container},
    {"topcontainers_net", "network", Chisel::Key::Container},
    {"topconns", "network", Chisel::Key::Connection}};

QString tableLine(const QStringList &cells)
{
    QString line;
    for (const QString &cell : cells.first(cells.size() - 1))
        line += (visible(cell) + u' ').leftJustified(kColumnWidth);
    return line + visible(cells.last());
}

QString clockTime(qint64 timeUs)
{
    return QDateTime::fromMSecsSinceEpoch(timeUs / 1000).toString(u"HH:mm:ss");
}

} // namespace

QStringList allSources()
{
    return {"cpu", "io", "network", "commands", "files"};
}

Result<api::TraceFrame> decodeFrame(const QCborMap &line)
{
    const qint64 version = line.value(QLatin1String("version")).toInteger();
    if (version > api::kTraceVersion)
        return fail(
            code::unsupported,
            QStringLiteral("Trace format %1 needs a newer release of Quarterdeck").arg(version));
    if (version < 1 || !line.contains(QLatin1String("records")))
        return fail(code::badInput, QStringLiteral("Not a Quarterdeck trace"));
    return api::fromCbor<api::TraceFrame>(line);
}

Result<QList<api::TraceFrame>> decodeTraceFile(const QByteArray &bytes)
{
    if (bytes.size() > kMaxTraceFileBytes)
        return fail(sizeLimitError(kMaxTraceFileBytes));
    QD_TRY_ASSIGN(text, decodeText(bytes));
    QList<api::TraceFrame> frames;
    for (qsizetype start = 0, number = 1; start < text->size(); ++number) {
        const qsizetype newline = text->indexOf('\n', start);
        const qsizetype end = newline < 0 ? text->size() : newline;
        const auto lines = api::JsonLineReader().feed(text->sliced(start, end - start) + '\n');
        const auto frame = lines ? decodeFrame(lines->value(0)) : fail(lines.error());
        if (!frame)
            return fail(frame.error().during(QStringLiteral("Line %1").arg(number)));
        frames.append(*frame);
        start = end + 1;
    }
    if (frames.isEmpty())
        return fail(code::badInput, QStringLiteral("The trace is empty"));
    return frames;
}

std::span<const Chisel> chisels()
{
    return kChisels;
}

Ranking::Ranking(const Chisel &chisel, bool withContainers)
    : m_chisel(chisel)
    , m_withContainers(withContainers)
    , m_isCpu(qstrcmp(chisel.source, "cpu") == 0)
{
}

void Ranking::add(const api::TraceFrame &frame)
{
    m_intervalMs += double(frame.intervalMs);
    m_timeUs = frame.timeUs;
    const QString type = qstrcmp(m_chisel.source, "network") == 0 ? "connection" : "process";
    for (const api::TraceRecord &record : frame.records) {
        const qint64 value = m_isCpu ? record.cpuMs : record.bytes.value_or(0);
        if (record.type != type || (!m_isCpu && value == 0))
            continue;
        QStringList key;
        if (m_chisel.key == Chisel::Key::Connection)
            key = QStringList{"tcp", record.target};
        else if (m_chisel.key == Chisel::Key::Process)
            key = QStringList{record.name, QString::number(record.pid)};
        if (m_chisel.key == Chisel::Key::Process && m_withContainers)
            key.append(QString::number(record.vpid));
        if (m_chisel.key == Chisel::Key::Container || m_withContainers)
            key.append(record.container);
        m_totals[key] += double(value);
    }
}

QStringList Ranking::headings() const
{
    QStringList names{m_isCpu ? "CPU%" : "Bytes"};
    if (m_chisel.key == Chisel::Key::Connection)
        names += QStringList{"Proto", "Conn"};
    else if (m_chisel.key == Chisel::Key::Process && m_withContainers)
        names += QStringList{"Process", "Host_pid", "Container_pid"};
    else if (m_chisel.key == Chisel::Key::Process)
        names += QStringList{"Process", "PID"};
    if (m_chisel.key == Chisel::Key::Container || m_withContainers)
        names.append("container.name");
    return names;
}

QList<std::pair<QStringList, double>> Ranking::rows() const
{
    QList<std::pair<QStringList, double>> all;
    for (auto total = m_totals.begin(); total != m_totals.end(); ++total)
        all.append({total.key(), m_isCpu ? *total * 100 / std::max(m_intervalMs, 1.0) : *total});
    std::stable_sort(all.begin(), all.end(), [](const auto &left, const auto &right) {
        return left.second > right.second;
    });
    return all.mid(0, m_isCpu ? kCpuRows : kByteRows);
}

QStringList Ranking::lines() const
{
    QStringList all{tableLine(headings()), QString(kRuleWidth, u'-')};
    for (const auto &[key, value] : rows()) {
        const QString text =
            m_isCpu ? QString::number(value, 'f', 2) + u'%' : formatTraceBytes(value);
        all.append(tableLine(QStringList{text} + key));
    }
    return all;
}

QJsonObject Ranking::json() const
{
    QJsonArray data;
    for (const auto &[key, value] : rows())
        data.append(QJsonArray::fromStringList(key) << value);
    const QStringList names = headings();
    QJsonArray info;
    for (const QString &name : names.mid(1) + names.first(1))
        info.append(QJsonObject{{"name", name}, {"desc", name}, {"is_key", name != names.first()}});
    return {{"ts", double(m_timeUs) * 1000}, {"data", data}, {"info", info}};
}

QString formatTraceBytes(double bytes)
{
    constexpr const char *kUnits[] = {"B", "KB", "M", "G", "T", "P"};
    size_t unit = 0;
    for (; bytes > 1024 && unit + 1 < std::size(kUnits); ++unit)
        bytes /= 1024;
    return QString::number(bytes, 'f', unit == 0 ? 0 : 2) + kUnits[unit];
}

QString eventLine(qint64 number, const api::TraceRecord &event, bool withContainers)
{
    const QString micros = QString::number(event.timeUs % 1'000'000).rightJustified(6, u'0');
    QStringList words{
        QString::number(number), clockTime(event.timeUs) + u'.' + micros + "000",
        QString::number(event.cpu)};
    if (withContainers)
        words << event.container << u'(' + event.containerId + u')' << event.name
              << QStringLiteral("(%1:%2)").arg(event.pid).arg(event.vpid);
    else
        words << event.name << QStringLiteral("(%1)").arg(event.pid);
    const QString result = QString::number(event.result);
    words << "<" << event.type;
    if (event.type == u"open")
        words << "fd=" + result << "name=" + event.target;
    else
        words << "res=" + result
              << (event.type == u"chdir" ? "path=" + event.target : "cmdline=" + event.command);
    return visible(words.join(u' '));
}

QString commandOf(const api::TraceRecord &event)
{
    if (event.type == u"chdir" && event.result == 0 && event.name.endsWith(u"sh"))
        return "cd " + event.target;
    if (event.type != u"execve")
        return {};
    return event.command.trimmed().isEmpty() ? event.name : event.command;
}

QString commandLine(const api::TraceRecord &event, bool withContainers)
{
    return visible(QStringLiteral("%1 %2 %3) %4")
                       .arg(
                           QString::number(event.type == u"chdir" ? event.pid : event.ppid),
                           clockTime(event.timeUs),
                           userName(event) + (withContainers ? u'@' + event.container : QString()),
                           commandOf(event)));
}

} // namespace qd::tracing
