// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/documents.h"

#include "shared/base/json_text.h"
#include "shared/formats/codec/codec.h"

#include <algorithm>

namespace qd::fleet {

namespace {

constexpr QLatin1String kCanaryKind("CanaryRollout");

std::optional<QJsonObject> parsed(const QByteArray &json)
{
    const QJsonDocument document = QJsonDocument::fromJson(json);
    if (!document.isObject())
        return std::nullopt;
    return document.object();
}

QString field(const QJsonObject &object, const char *name)
{
    return object.value(QLatin1String(name)).toString();
}

} // namespace

QByteArray jsonText(const QString &text)
{
    QByteArray out = "\"";
    for (const char32_t code : text.toUcs4()) {
        if (code == '"' || code == '\\')
            out += QByteArray("\\") + char(code);
        else if (code == '\n')
            out += "\\n";
        else if (code == '\r')
            out += "\\r";
        else if (code == '\t')
            out += "\\t";
        else if (
            code < 0x20 || code == '<' || code == '>' || code == '&' || code == 0x2028 ||
            code == 0x2029)
            out += "\\u" + QByteArray::number(uint(code), 16).rightJustified(4, '0');
        else
            out += QString::fromUcs4(&code, 1).toUtf8();
    }
    return out + '"';
}

QByteArray jsonObject(const QMap<QString, QString> &map)
{
    QByteArray out = "{";
    for (auto it = map.begin(); it != map.end(); ++it) {
        if (it != map.begin())
            out += ',';
        out += jsonText(it.key()) + ':' + jsonText(it.value());
    }
    return out + '}';
}

QByteArray encode(const MachineDocument &document)
{
    return "{\"ID\":" + jsonText(document.id) + ",\"PublicIP\":" + jsonText(document.publicIp) +
           ",\"Metadata\":" + jsonObject(document.metadata) +
           ",\"Capabilities\":{\"DISABLE_ENGINE\":" + (document.isWorker ? "true" : "false") +
           ",\"GRPC\":false},\"Version\":" + jsonText(document.version) + '}';
}

std::optional<MachineDocument> readMachine(const QByteArray &json)
{
    const auto object = parsed(json);
    if (!object || field(*object, "ID").isEmpty())
        return std::nullopt;
    MachineDocument out;
    out.id = field(*object, "ID");
    out.publicIp = field(*object, "PublicIP");
    out.version = field(*object, "Version");
    out.isWorker = object->value(u"Capabilities")[u"DISABLE_ENGINE"].toBool();
    out.usesSystemd = object->value(u"Programs")[u"UnitEngine"].toString().startsWith(u"systemd");
    const QJsonObject metadata = object->value(QLatin1String("Metadata")).toObject();
    for (auto it = metadata.begin(); it != metadata.end(); ++it)
        out.metadata.insert(it.key(), it.value().toString());
    return out;
}

QByteArray encodeUnitText(const QString &text)
{
    return "{\"Raw\":" + jsonText(text) + '}';
}

std::optional<QString> readUnitText(const QByteArray &json)
{
    const auto object = parsed(json);
    if (!object)
        return std::nullopt;
    return field(*object, "Raw");
}

QByteArray encodeJob(const QString &name, const QString &hash, bool keepsResult)
{
    QByteArray numbers;
    const QByteArray bytes = QByteArray::fromHex(hash.toLatin1());
    for (const char byte : bytes) {
        if (!numbers.isEmpty())
            numbers += ',';
        numbers += QByteArray::number(quint8(byte));
    }
    return "{\"Name\":" + jsonText(name) + ",\"UnitHash\":[" + numbers +
           (keepsResult ? "],\"KeepsResult\":true}" : "]}");
}

std::optional<JobDocument> readJob(const QByteArray &json)
{
    const auto object = parsed(json);
    const QJsonArray numbers =
        object ? object->value(QLatin1String("UnitHash")).toArray() : QJsonArray();
    if (numbers.size() != 20)
        return std::nullopt;
    QByteArray bytes;
    for (const QJsonValue &number : numbers)
        bytes += char(number.toInt());
    return JobDocument{
        QString::fromLatin1(bytes.toHex()), object->value(QLatin1String("KeepsResult")).toBool()};
}

QByteArray encode(const StateDocument &document)
{
    return "{\"loadState\":" + jsonText(document.loadState) +
           ",\"activeState\":" + jsonText(document.activeState) +
           ",\"subState\":" + jsonText(document.subState) +
           ",\"machineState\":{\"ID\":" + jsonText(document.machineId) +
           ",\"PublicIP\":\"\",\"Metadata\":null,\"Capabilities\":null,\"Version\":\"\"}"
           ",\"unitHash\":" +
           jsonText(document.unitHash) + ",\"invocationID\":" + jsonText(document.invocationId) +
           ",\"mainPID\":" + QByteArray::number(document.mainPid) +
           ",\"sinceUSec\":" + QByteArray::number(document.sinceUs) +
           ",\"startResult\":" + jsonText(document.start.result) +
           ",\"startError\":" + jsonText(document.start.error) +
           ",\"startEndedUSec\":" + QByteArray::number(document.start.endedUs) +
           (document.requestId ? ",\"requestID\":" + jsonText(*document.requestId) : QByteArray()) +
           '}';
}

std::optional<StateDocument> readState(const QByteArray &json)
{
    const auto object = parsed(json);
    if (!object)
        return std::nullopt;
    StateDocument out;
    out.loadState = field(*object, "loadState");
    out.activeState = field(*object, "activeState");
    out.subState = field(*object, "subState");
    out.machineId = field(object->value(QLatin1String("machineState")).toObject(), "ID");
    out.unitHash = field(*object, "unitHash");
    out.invocationId = field(*object, "invocationID");
    out.mainPid = object->value(QLatin1String("mainPID")).toInt();
    out.sinceUs = object->value(QLatin1String("sinceUSec")).toInteger();
    out.start.result = field(*object, "startResult");
    out.start.error = field(*object, "startError");
    out.start.endedUs = object->value(QLatin1String("startEndedUSec")).toInteger();
    if (object->contains(QLatin1String("requestID")))
        out.requestId = field(*object, "requestID");
    return out;
}

QByteArray encode(const LeaseDocument &document)
{
    return "{\"MachineID\":" + jsonText(document.machineId) +
           ",\"Version\":" + QByteArray::number(document.version) +
           (document.leads ? ",\"Leads\":true}" : "}");
}

LeaseDocument readLease(const QByteArray &value)
{
    const auto object = parsed(value);
    if (!object)
        return {QString::fromUtf8(value), 0};
    return {
        field(*object, "MachineID"), object->value(QLatin1String("Version")).toInt(),
        object->value(u"Leads").toBool()};
}

QByteArray encode(const ReasonDocument &document)
{
    return "{\"MachineID\":" + jsonText(document.machineId) +
           ",\"Sentence\":" + jsonText(document.sentence) + '}';
}

std::optional<ReasonDocument> readReason(const QByteArray &json)
{
    const auto object = parsed(json);
    if (!object)
        return std::nullopt;
    return ReasonDocument{field(*object, "MachineID"), field(*object, "Sentence")};
}

QByteArray encode(const FleetTask &task)
{
    return compactJson(codec::toJson(task));
}

/// Up to 0.5, a drain that was uncordoned was stored as cancelled, with its stage in "endedAs", and
/// a rollout had a kind of its own during its canary phase.
std::optional<FleetTask> readTask(const QByteArray &json)
{
    auto object = parsed(json);
    if (!object)
        return std::nullopt;
    if (const QJsonValue endedAs = object->take(QLatin1String("endedAs")); endedAs.isString())
        object->insert(QLatin1String("stage"), endedAs);
    if (field(*object, "kind") == kCanaryKind)
        object->insert(QLatin1String("kind"), QLatin1String("Rollout"));
    const auto task = codec::fromJson<FleetTask>(*object);
    return task ? std::optional(*task) : std::nullopt;
}

QByteArray encode(const Resources &capacity)
{
    return "{\"Memory\":" + QByteArray::number(capacity.memory) +
           ",\"CPU\":" + QByteArray::number(double(capacity.cpu) / 1000, 'g', 12) + '}';
}

Resources readCapacity(const QByteArray &json)
{
    const QJsonObject object = parsed(json).value_or(QJsonObject());
    const double cores = object.value(QLatin1String("CPU")).toDouble();
    return {
        std::max<qint64>(0, object.value(QLatin1String("Memory")).toInteger()),
        cores > 0 && cores < 1e9 ? qRound64(cores * 1000) : 0};
}

QByteArray encode(const RebalancePolicy &policy)
{
    return "{\"Threshold\":" + QByteArray::number(policy.threshold) +
           ",\"Pause\":" + QByteArray::number(policy.pause) + '}';
}

RebalancePolicy readRebalancePolicy(const QByteArray &json)
{
    constexpr qint64 kLongest = 24 * 3'600;
    const QJsonObject object = parsed(json).value_or(QJsonObject());
    RebalancePolicy out;
    out.threshold = std::max<qint64>(0, object.value(QLatin1String("Threshold")).toInteger());
    const qint64 pause = object.value(QLatin1String("Pause")).toInteger(out.pause);
    out.pause = std::clamp<qint64>(pause, 0, kLongest);
    return out;
}

} // namespace qd::fleet
