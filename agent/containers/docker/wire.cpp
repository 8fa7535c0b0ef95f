// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/wire.h"

#include "agent/containers/service/syntax.h"
#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"

#include <QJsonDocument>
#include <QVariant>
#include <QtEndian>

namespace qd::docker {
namespace {

constexpr qsizetype kFrameHeaderBytes = 8;
constexpr qsizetype kMaxMessageLength = 2000;
constexpr qsizetype kMaxLayers = 1000;

Error daemonError(const QString &errorCode, const QString &message)
{
    const bool isDiskFull = message.contains(u"no space left on device");
    return fail(isDiskFull ? code::noSpace : errorCode, message.trimmed().left(kMaxMessageLength))
        .value();
}

/// Bounded, so that sums cannot overflow.
qint64 counter(const QJsonValue &value)
{
    return qint64(std::clamp(value.toDouble(), 0.0, 4e18));
}

qint64 byteCount(const QJsonValue &value)
{
    return std::min(counter(value), qint64(1) << 50);
}

/// Docker writes the year 1 for a time that is not set.
QDateTime timeFromJson(const QJsonValue &value)
{
    const QDateTime time = QDateTime::fromString(value.toString(), Qt::ISODateWithMs);
    return time.isValid() && time.date().year() > 1 ? time : QDateTime();
}

Container::State stateFromStatus(const QString &status)
{
    static const QHash<QString, Container::State> states{
        {QStringLiteral("created"), Container::State::Created},
        {QStringLiteral("running"), Container::State::Running},
        {QStringLiteral("paused"), Container::State::Paused},
        {QStringLiteral("restarting"), Container::State::Restarting}};
    return states.value(status, Container::State::Exited); // also "removing" and "dead"
}

QString addressFromInspect(const QJsonObject &inspect)
{
    if (inspect[u"HostConfig"][u"NetworkMode"].toString() == u"host")
        return QStringLiteral("host");
    const QJsonObject networks = inspect[u"NetworkSettings"][u"Networks"].toObject();
    for (const QJsonValue network : networks) {
        if (QString address = network[u"IPAddress"].toString(); !address.isEmpty())
            return address;
    }
    return {};
}

QStringList portsFromInspect(const QJsonObject &inspect)
{
    QStringList ports;
    const QJsonObject published = inspect[u"NetworkSettings"][u"Ports"].toObject();
    for (auto port = published.begin(); port != published.end(); ++port) {
        const QJsonArray bindings = port->toArray();
        for (const QJsonValue binding : bindings) {
            const QString host = binding[u"HostIp"].toString();
            if (host == u"::" && bindings.size() > 1)
                continue; // the IPv6 twin of 0.0.0.0
            ports.append(QStringLiteral("%1:%2->%3")
                             .arg(
                                 host.contains(u':') ? u'[' + host + u']' : host,
                                 binding[u"HostPort"].toString(), port.key()));
        }
    }
    return ports;
}

Result<QJsonArray> bindsFromVolumes(const QStringList &volumes)
{
    QJsonArray binds;
    for (const QString &text : volumes) {
        QD_TRY_ASSIGN(volume, containers::parseVolume(text));
        binds.append(QString(
            volume->source + u':' + volume->target +
            QLatin1String(volume->readOnly ? ":ro" : ":rw")));
    }
    return binds;
}

Result<QJsonObject> bindingsFromPorts(const QStringList &ports)
{
    QJsonObject bindings;
    for (const QString &text : ports) {
        QD_TRY_ASSIGN(port, containers::parsePort(text));
        const QString key = QString::number(port->containerPort) + u'/' + port->protocol;
        QJsonArray hosts = bindings.value(key).toArray();
        hosts.append(QJsonObject{
            {"HostIp", port->hostAddress}, {"HostPort", QString::number(port->hostPort)}});
        bindings.insert(key, hosts);
    }
    return bindings;
}

/// "docker.io" for Docker Hub under any of its names. `address` may be a URL.
QString registryHost(const QString &address)
{
    const QString host = address.section(QStringLiteral("://"), -1).section(u'/', 0, 0);
    return host == u"index.docker.io" ? QStringLiteral("docker.io") : host;
}

QString registryOfImage(const QString &image)
{
    const QString first = image.section(u'/', 0, 0);
    const bool isHost = image.contains(u'/') &&
                        (first.contains(u'.') || first.contains(u':') || first == u"localhost");
    return isHost ? registryHost(first) : QStringLiteral("docker.io");
}

} // namespace

Result<QJsonValue> parseJson(const QByteArray &text)
{
    QD_TRY(checkJsonNesting(text));
    QJsonParseError error;
    const QJsonDocument document = QJsonDocument::fromJson(text, &error);
    if (document.isNull())
        return fail(
            code::corrupt, QStringLiteral("Docker sent invalid JSON: ") + error.errorString());
    return document.isArray() ? QJsonValue(document.array()) : QJsonValue(document.object());
}

Error responseError(int status, const QByteArray &body)
{
    static const QHash<int, QString> codes{
        {400, code::badInput},
        {401, code::denied},
        {403, code::denied},
        {404, code::notFound},
        {409, code::conflict}};
    const auto json = parseJson(body);
    QString message = json ? (*json)[u"message"].toString() : QString::fromUtf8(body).trimmed();
    if (message.isEmpty())
        message = QStringLiteral("Docker responded with HTTP status %1").arg(status);
    return daemonError(codes.value(status, code::io), message);
}

Result<void> checkProgressLine(const QJsonObject &line)
{
    const QString message = line[u"errorDetail"][u"message"].toString(line[u"error"].toString());
    if (message.isEmpty())
        return {};
    return fail(daemonError(code::io, message));
}

Result<QList<QJsonObject>> LineDecoder::feed(const QByteArray &bytes)
{
    QList<QJsonObject> objects;
    for (qsizetype start = 0; start < bytes.size();) {
        const qsizetype newline = bytes.indexOf('\n', start);
        const qsizetype end = newline < 0 ? bytes.size() : newline + 1;
        if (m_partial.size() + end - start > kMaxLineBytes)
            return fail(code::limit, QStringLiteral("Docker sent a line of more than 1 MiB"));
        m_partial.append(QByteArrayView(bytes).sliced(start, end - start));
        start = end;
        const QByteArray line = newline < 0 ? QByteArray() : std::exchange(m_partial, {}).trimmed();
        if (line.isEmpty())
            continue;
        QD_TRY_ASSIGN(json, parseJson(line));
        objects.append(json->toObject());
    }
    return objects;
}

Result<QList<FrameDecoder::Chunk>> FrameDecoder::feed(QByteArrayView bytes)
{
    QList<Chunk> chunks;
    const auto take = [&bytes](qint64 wanted) {
        const QByteArrayView taken = bytes.first(std::min<qint64>(wanted, bytes.size()));
        bytes = bytes.sliced(taken.size());
        return taken;
    };
    while (!bytes.isEmpty()) {
        if (m_remaining > 0) {
            const QByteArrayView payload = take(m_remaining);
            m_remaining -= payload.size();
            if (chunks.isEmpty() || chunks.last().isStandardError != m_isStandardError)
                chunks.append({{}, m_isStandardError});
            chunks.last().bytes.append(payload);
            continue;
        }
        m_header.append(take(kFrameHeaderBytes - m_header.size()));
        if (m_header.size() < kFrameHeaderBytes)
            break;
        // 0 is standard input, 1 output, 2 error, and 3 an error of the daemon.
        const auto stream = qFromLittleEndian<quint32>(m_header.constData());
        if (stream > 3)
            return fail(code::corrupt, QStringLiteral("Docker sent an invalid output frame"));
        m_isStandardError = stream >= 2;
        m_remaining = qFromBigEndian<quint32>(m_header.constData() + 4);
        m_header.clear();
    }
    return chunks;
}

api::ImageProgress PullProgress::add(const QJsonObject &line)
{
    const QString id = line[u"id"].toString();
    const QString status = line[u"status"].toString();
    const QJsonValue detail = line[u"progressDetail"];
    if (status == u"Downloading" && m_layers.size() < kMaxLayers) {
        m_layers.insert(id, {byteCount(detail[u"current"]), byteCount(detail[u"total"])});
    } else if (const auto layer = m_layers.find(id);
               layer != m_layers.end() && status == u"Download complete") {
        layer->done = std::max(layer->done, layer->total);
    }
    api::ImageProgress progress;
    progress.message = id.isEmpty() ? status : id + QStringLiteral(": ") + status;
    for (const Layer &layer : std::as_const(m_layers)) {
        progress.doneBytes += layer.done;
        progress.totalBytes += std::max(layer.done, layer.total);
    }
    return progress;
}

Container containerFromInspect(const QJsonObject &inspect)
{
    const QJsonValue state = inspect[u"State"];
    Container row;
    row.id = inspect[u"Id"].toString();
    row.name = inspect[u"Name"].toString().section(u'/', -1);
    row.runtime = QStringLiteral("docker");
    row.image = inspect[u"Config"][u"Image"].toString();
    row.command =
        (QStringList{inspect[u"Path"].toString()} + inspect[u"Args"].toVariant().toStringList())
            .join(u' ');
    row.state = stateFromStatus(state[u"Status"].toString());
    row.exitCode = state[u"ExitCode"].toInt();
    row.created = timeFromJson(inspect[u"Created"]);
    row.started = timeFromJson(state[u"StartedAt"]);
    if (row.state == Container::State::Exited)
        row.finished = timeFromJson(state[u"FinishedAt"]);
    row.address = addressFromInspect(inspect);
    row.ports = portsFromInspect(inspect);
    row.pid = state[u"Pid"].toInt();
    return row;
}

QList<Image> imagesFromList(const QJsonArray &list)
{
    QList<Image> rows;
    for (const QJsonValue image : list) {
        Image row;
        row.runtime = QStringLiteral("docker");
        row.digest = image[u"Id"].toString();
        row.sizeBytes = byteCount(image[u"Size"]);
        if (const qint64 seconds = byteCount(image[u"Created"]); seconds > 0)
            row.created = QDateTime::fromSecsSinceEpoch(seconds, Qt::UTC);
        QStringList names = image[u"RepoTags"].toVariant().toStringList();
        if (names.isEmpty()) // pulled by digest
            names = image[u"RepoDigests"].toVariant().toStringList();
        for (const QString &name : std::as_const(names)) {
            row.name = name;
            if (!name.startsWith(u"<none>"))
                rows.append(row);
        }
    }
    return rows;
}

containers::Counters countersFromStats(const QJsonObject &stats, qint64 nodeMemoryBytes)
{
    const QJsonValue memory = stats[u"memory_stats"];
    // As `docker stats` does, leave out the page cache that the kernel can drop.
    const QJsonObject detail = memory[u"stats"].toObject();
    const qint64 cache = byteCount(
        detail.contains(u"total_inactive_file") ? detail[u"total_inactive_file"]
                                                : detail[u"inactive_file"]);
    containers::Counters counters;
    counters.cpuUs = counter(stats[u"cpu_stats"][u"cpu_usage"][u"total_usage"]) / 1000;
    counters.memoryBytes = std::max<qint64>(byteCount(memory[u"usage"]) - cache, 0);
    // Docker reports the node's memory as the limit of a container that has none.
    if (const qint64 limit = byteCount(memory[u"limit"]); limit < nodeMemoryBytes)
        counters.memoryLimitBytes = limit;
    counters.processes = byteCount(stats[u"pids_stats"][u"current"]);
    const QJsonObject networks = stats[u"networks"].toObject();
    for (const QJsonValue network : networks) {
        counters.receivedBytes = counter(counters.receivedBytes + counter(network[u"rx_bytes"]));
        counters.sentBytes = counter(counters.sentBytes + counter(network[u"tx_bytes"]));
    }
    return counters;
}

Result<QJsonObject> createRequest(const api::ContainerRun &run)
{
    QD_TRY_ASSIGN(binds, bindsFromVolumes(run.volumes));
    QD_TRY_ASSIGN(bindings, bindingsFromPorts(run.ports));
    QJsonObject exposed;
    for (auto binding = bindings->begin(); binding != bindings->end(); ++binding)
        exposed.insert(binding.key(), QJsonObject());
    QJsonObject host{
        {"Binds", *binds},
        {"PortBindings", *bindings},
        {"NetworkMode", run.network},
        {"Memory", run.memoryBytes},
        {"MemorySwap", run.memoryBytes}, // by default, Docker allows as much swap again
        {"NanoCpus", run.cpuMillicores * 1'000'000},
        {"ReadonlyRootfs", run.readOnly},
        {"RestartPolicy", QJsonObject{{"Name", run.restart}}}};
    if (run.maxProcesses > 0)
        host.insert(u"PidsLimit", run.maxProcesses);
    QJsonObject request{
        {"Image", run.image},       {"Env", QJsonArray::fromStringList(run.environment)},
        {"User", run.user},         {"WorkingDir", run.workingDirectory},
        {"Hostname", run.hostname}, {"ExposedPorts", exposed},
        {"HostConfig", host}};
    if (!run.command.isEmpty())
        request.insert(u"Cmd", QJsonArray::fromStringList(run.command));
    if (run.entrypoint) // [""] clears the image's entrypoint
        request.insert(
            u"Entrypoint", run.entrypoint->isEmpty() ? QJsonArray{QString()}
                                                     : QJsonArray::fromStringList(*run.entrypoint));
    return request;
}

QString withDefaultTag(const QString &image)
{
    return image.section(u'/', -1).contains(u':') ? image : image + QStringLiteral(":latest");
}

QByteArray registryAuth(const QJsonObject &clientConfig, const QString &image)
{
    const QJsonObject logins = clientConfig[u"auths"].toObject();
    for (auto login = logins.begin(); login != logins.end(); ++login) {
        const QString pair = QString::fromUtf8(
            QByteArray::fromBase64(login->toObject().value(u"auth").toString().toLatin1()));
        if (pair.isEmpty() || registryHost(login.key()) != registryOfImage(image))
            continue;
        const QJsonObject auth{
            {"username", pair.section(u':', 0, 0)},
            {"password", pair.section(u':', 1)},
            {"identitytoken", login->toObject().value(u"identitytoken").toString()},
            {"serveraddress", login.key()}};
        return compactJson(auth).toBase64(QByteArray::Base64UrlEncoding);
    }
    return {};
}

} // namespace qd::docker
