// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/doctor/bundle.h"

#include "console/client/capture/recorder.h"
#include "console/client/session/calls.h"
#include "shared/async/run_all.h"
#include "shared/base/system_clock.h"
#include "shared/base/visible.h"
#include "shared/formats/journal/export_format.h"
#include "shared/os/replace_file.h"
#include "shared/protocol/api/methods/journal.h"

#include <QJsonDocument>
#include <QRegularExpression>
#include <numeric>

namespace qd::doctor {
namespace {

constexpr qsizetype kMaxLogNodes = 32;
constexpr qint64 kMaxLogLines = 2'000;
constexpr qsizetype kMaxLogBytes = 4 << 20;
constexpr int kLogDeadlineMs = 5'000;
constexpr qsizetype kTarBlockBytes = 512;

/// A regular file in POSIX's ustar format. `name` has less than 100 bytes.
QByteArray tarEntry(const QByteArray &name, const QByteArray &content)
{
    const auto octal = [](qint64 value, int width) {
        return QByteArray::number(value, 8).rightJustified(width - 1, '0') + '\0';
    };
    QByteArray header = name.leftJustified(100, '\0') + octal(0600, 8) + octal(0, 8) + octal(0, 8) +
                        octal(content.size(), 12) + octal(QDateTime::currentSecsSinceEpoch(), 12);
    const qsizetype checksumOffset = header.size();
    header += QByteArray(8, ' ') + '0' + QByteArray(100, '\0') + "ustar" + '\0' + "00";
    const int checksum = std::accumulate(header.cbegin(), header.cend(), 0); // it is all ASCII
    header.replace(checksumOffset, 7, octal(checksum, 7));
    const qsizetype padding = (kTarBlockBytes - content.size() % kTarBlockBytes) % kTarBlockBytes;
    return header.leftJustified(kTarBlockBytes, '\0') + content + QByteArray(padding, '\0');
}

QByteArray logFileName(const Node &node)
{
    static const QRegularExpression unusual(QStringLiteral("[^A-Za-z0-9_.-]"));
    QString name = node.name.left(63) + u'-' + node.id.left(8);
    return "logs/" + name.replace(unusual, "_").toLatin1() + ".log";
}

/// Only the agent's own messages: what workloads print, and the descriptions of units, can hold
/// anything.
Task<QByteArray> readAgentLog(session::Client &client, QString nodeId)
{
    api::JournalRead request;
    request.query.identifiers = QStringList{"quarterdeckd"};
    request.query.newestFirst = true;
    request.query.lines = kMaxLogLines;
    request.query.fields = QStringList{"MESSAGE"};
    // The task resumes inside the stream's signal, so the stream is deleted later.
    const QScopedPointer<session::ByteStream, QScopedPointerDeleteLater> stream(
        session::openStream(client, api::kJournalRead, request, {kLogDeadlineMs, nodeId})
            .release());
    const auto bytes = std::make_shared<QByteArray>();
    auto ended = fromCallback<void>([&](const auto &done) {
        QObject::connect(stream.get(), &session::ByteStream::received, [=](const QByteArray &more) {
            if (bytes->append(more).size() > kMaxLogBytes)
                done(Result<void>());
        });
        QObject::connect(stream.get(), &session::ByteStream::ended, [done](const Error &error) {
            done(error.code.isEmpty() ? Result<void>() : fail(error));
        });
        QTimer::singleShot(kLogDeadlineMs, stream.get(), [done] {
            done(fail(code::deadline, QStringLiteral("Timed out")));
        });
    });
    const auto outcome = co_await ended;
    QD_CO_TRY(outcome);
    journal::ExportReader reader;
    reader.add(*bytes);
    QByteArrayList lines;
    for (;;) {
        QD_CO_TRY_ASSIGN(item, reader.next());
        const std::optional<journal::Told> &told = *item;
        if (!told)
            co_return lines.join();
        if (told->kind != journal::Told::Kind::Entry)
            continue;
        const auto time = QDateTime::fromMSecsSinceEpoch(told->record.realtimeUs / 1000, Qt::UTC);
        const QString message = withoutSecrets(QString::fromUtf8(told->record.value("MESSAGE")));
        lines.prepend(
            (time.toString(Qt::ISODateWithMs) + u' ' + visible(message) + u'\n').toUtf8());
    }
}

/// Those with findings come first.
QList<Node> nodesToLog(const Report &report)
{
    QSet<QString> troubled;
    for (const Finding &finding : report.findings) {
        if (finding.status > Status::Passed)
            troubled.insert(finding.node);
    }
    QList<Node> nodes = report.checkedNodes;
    std::stable_partition(nodes.begin(), nodes.end(), [&troubled](const Node &node) {
        return troubled.contains(node.name);
    });
    return nodes.mid(0, kMaxLogNodes);
}

} // namespace

QString withoutSecrets(QString text)
{
    // The first group of each pattern is kept.
    static const QRegularExpression patterns[] = {
        QRegularExpression(
            R"((?s)()-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----|$))"),
        QRegularExpression(R"(\b(qd\w{1,2}\.)[0-9a-f]{16,}[0-9a-f.]*)"),
        QRegularExpression(R"(()\beyJ[\w-]{8,}\.[\w.-]+)"),
        QRegularExpression(R"(((?<![^\s/"'=])[\w.-]+:)[^\s/@]+(?=@(?!sha\d+:)))"),
        QRegularExpression(R"(\b((?:Bearer|Basic) )[\w.+/=-]{8,})"),
        QRegularExpression(
            R"x((?i)((?:password|passwd|secret|token|auth|key)(?:=|":\s*)"?)[^\s"&,]+)x")};
    for (const QRegularExpression &pattern : patterns)
        text.replace(pattern, QStringLiteral("\\1[redacted]"));
    return text;
}

Task<QStringList> writeBundle(session::Client &client, Report report, QString path)
{
    for (Finding &finding : report.findings)
        finding.message = withoutSecrets(finding.message);
    QByteArray tar = tarEntry("doctor.json", QJsonDocument(report.toJson()).toJson());
    QStringList missing;

    const QScopedPointer<capture::Recorder, QScopedPointerDeleteLater> recorder(
        new capture::Recorder(client, kSystemClock, withoutSecrets));
    const auto capture = co_await recorder->snapshot();
    if (capture)
        tar += tarEntry("cluster.qdcapture", capture->encode());
    else
        missing.append("the capture: " + capture.error().text());

    const QList<Node> nodes = nodesToLog(report);
    std::vector<Task<QByteArray>> readers;
    for (const Node &node : nodes)
        readers.push_back(readAgentLog(client, node.id));
    auto all = runAll(std::move(readers));
    const auto logs = co_await all;
    for (qsizetype i = 0; i < nodes.size(); ++i) {
        if (const Result<QByteArray> &log = logs->at(i))
            tar += tarEntry(logFileName(nodes[i]), *log);
        else
            missing.append("the log of " + nodes[i].name + ": " + log.error().text());
    }
    if (!missing.isEmpty())
        tar += tarEntry("missing.txt", withoutSecrets(missing.join(u'\n')).toUtf8() + '\n');
    tar += QByteArray(2 * kTarBlockBytes, '\0');
    co_return replaceFile(path, tar, 0600).map([&missing] { return missing; });
}

} // namespace qd::doctor
