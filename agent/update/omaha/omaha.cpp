// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/omaha/omaha.h"

#include <QXmlStreamReader>
#include <QXmlStreamWriter>

namespace qd::update::omaha {
namespace {

using Attributes = QList<std::pair<const char *, QString>>;
using ElementVisitor = std::function<void(const QString &path, const QXmlStreamAttributes &)>;

/// In a whole message. Qt compares each attribute with all earlier ones of its element.
constexpr qsizetype kMaxAttributes = 4096;
constexpr qint64 kErrorCodeMask = 0x0fff'ffff; // the four bits above it are flags
const QString kUpdaterVersion = QStringLiteral("quarterdeck-" QD_VERSION);

/// Replaces the characters that XML 1.0 cannot represent.
QString toXmlText(QString text)
{
    for (QChar &each : text) {
        const char16_t unit = each.unicode();
        if ((unit < 0x20 && unit != '\t' && unit != '\n' && unit != '\r') || unit >= 0xfffe)
            each = QChar::ReplacementCharacter;
    }
    return text;
}

void openElement(QXmlStreamWriter &xml, const char *name, const Attributes &attributes = {})
{
    xml.writeStartElement(QLatin1String(name));
    for (const auto &[key, value] : attributes) {
        // An empty extension attribute is the same as none.
        if (key[0] != '_' || !value.isEmpty())
            xml.writeAttribute(QLatin1String(key), toXmlText(value));
    }
}

void writeElement(QXmlStreamWriter &xml, const char *name, const Attributes &attributes = {})
{
    openElement(xml, name, attributes);
    xml.writeEndElement();
}

/// Flatcar's downloader of extensions rejects the response unless `hash_sha256` is hexadecimal.
void writePackage(QXmlStreamWriter &xml, const ExtraFile &file, bool isRequired)
{
    writeElement(
        xml, "package",
        {{"name", file.name},
         {"hash", QString::fromLatin1(file.sha1.toBase64())},
         {"hash_sha256", QString::fromLatin1(file.sha256.toHex())},
         {"size", QString::number(file.sizeBytes)},
         {"required", isRequired ? "true" : "false"}});
}

void writeUpdate(QXmlStreamWriter &xml, const Update &update)
{
    const QString sha256 = QString::fromLatin1(update.sha256.toBase64());
    openElement(xml, "urls");
    for (const QString &codebase : update.codebases)
        writeElement(xml, "url", {{"codebase", codebase}});
    xml.writeEndElement();
    openElement(xml, "manifest", {{"version", update.version}});
    openElement(xml, "packages");
    writePackage(xml, {update.packageName, update.sizeBytes, update.sha256, update.sha1}, true);
    for (const ExtraFile &file : update.extraFiles)
        writePackage(xml, file, false);
    xml.writeEndElement();
    openElement(xml, "actions");
    writeElement(
        xml, "action",
        {{"event", "postinstall"},
         {"sha256", sha256},
         {"DisplayVersion", update.version},
         {"needsadmin", "false"},
         {"IsDeltaPayload", "false"},
         {"DisablePayloadBackoff", "true"},
         {"_downgrade", update.isDowngrade ? "true" : ""}});
}

/// Visits each element by its path, such as "/request/app". Skips every `app` after the first.
Result<void>
visitElements(const QByteArray &bytes, const QString &root, const ElementVisitor &visit)
{
    const auto invalid = [&root](const QString &why, const QString &errorCode = code::badInput) {
        return fail(errorCode, QStringLiteral("Invalid Omaha %1: %2").arg(root, why));
    };
    if (bytes.size() > kMaxMessageBytes)
        return invalid("it is larger than 1 MiB", code::limit);
    // Qt reads a whole tag or declaration before it reports it, so these are checked in advance, in
    // a way that also works for UTF-16 and UTF-32.
    if (bytes.count('=') > kMaxAttributes)
        return invalid(
            QStringLiteral("it has more than %1 attributes").arg(kMaxAttributes), code::limit);
    QByteArray narrow = bytes;
    narrow.removeIf([](char byte) { return byte == '\0'; });
    if (narrow.contains("<!DOCTYPE"))
        return invalid("a document type declaration is not allowed");
    QXmlStreamReader xml(bytes);
    xml.setNamespaceProcessing(false);
    QStringList path;
    int apps = 0;
    for (int elements = 0; !xml.atEnd();) {
        const auto token = xml.readNext();
        if (token == QXmlStreamReader::EndElement)
            path.removeLast();
        if (token != QXmlStreamReader::StartElement)
            continue;
        path.append(xml.qualifiedName().toString());
        if (path.size() > kMaxDepth || ++elements > kMaxElements)
            return invalid("it has too many elements, or nests them too deeply", code::limit);
        if (path.first() != root)
            return invalid(QStringLiteral("the root element is not <%1>").arg(root));
        const QXmlStreamAttributes attributes = xml.attributes();
        if (path.size() == 1 && attributes.hasAttribute("protocol") &&
            !attributes.value("protocol").startsWith(u"3."))
            return invalid("the protocol is not version 3", code::unsupported);
        const bool isInApp = path.value(1) == "app";
        apps += isInApp && path.size() == 2;
        if (!isInApp || apps == 1)
            visit('/' + path.join('/'), attributes);
    }
    if (xml.hasError())
        return invalid(QStringLiteral("line %1: %2").arg(xml.lineNumber()).arg(xml.errorString()));
    if (apps == 0)
        return invalid("it has no <app> element");
    return {};
}

QString textOf(const QXmlStreamAttributes &attributes, const char *name)
{
    return attributes.value(QLatin1String(name)).toString();
}

/// The first thing that update_engine requires of an offer and that is missing.
QString missingFrom(const Update &update)
{
    if (update.codebases.isEmpty())
        return "a download URL";
    if (update.version.isEmpty())
        return "a version";
    if (update.packageName.isEmpty() || update.sizeBytes <= 0)
        return "a package with a name and a size";
    return update.sha256.size() == 32 ? QString() : "a SHA-256 hash";
}

} // namespace

QByteArray encode(const Request &request)
{
    QByteArray bytes;
    QXmlStreamWriter xml(&bytes);
    xml.setAutoFormatting(true);
    xml.writeStartDocument();
    openElement(
        xml, "request",
        {{"protocol", "3.0"},
         {"version", kUpdaterVersion},
         {"updaterversion", kUpdaterVersion},
         {"installsource", request.isOnDemand ? "ondemandupdate" : "scheduler"},
         {"ismachine", "1"}});
    writeElement(
        xml, "os",
        {{"version", "Chateau"},
         {"platform", "CoreOS"},
         {"sp", request.version + '_' + QSysInfo::currentCpuArchitecture()}});
    openElement(
        xml, "app",
        {{"appid", request.appId},
         {"version", request.version},
         {"track", request.track},
         {"bootid", request.bootId},
         {"oem", request.oem},
         {"oemversion", request.oemVersion},
         {"alephversion", request.alephVersion},
         {"machineid", request.machineId},
         {"machinealias", request.machineAlias},
         {"lang", "en-US"},
         {"board", request.board},
         {"hardware_class", ""},
         {"delta_okay", "false"},
         {"_skip", request.skippedVersions.join(' ')}});
    if (request.hasPing)
        writeElement(xml, "ping", {{"active", "1"}});
    if (request.hasUpdateCheck)
        writeElement(xml, "updatecheck");
    for (const Event &event : request.events) {
        Attributes attributes{
            {"eventtype", QString::number(event.type)},
            {"eventresult", QString::number(event.result)},
            {"_message", event.message}};
        if (event.errorCode != 0)
            attributes.append({"errorcode", QString::number(event.errorCode)});
        if (event.result == kResultSuccessReboot || !event.previousVersion.isEmpty())
            attributes.append({"previousversion", event.previousVersion});
        writeElement(xml, "event", attributes);
    }
    xml.writeEndDocument();
    return bytes;
}

QByteArray encode(const Response &response)
{
    QByteArray bytes;
    QXmlStreamWriter xml(&bytes);
    xml.setAutoFormatting(true);
    xml.writeStartDocument();
    openElement(xml, "response", {{"protocol", "3.0"}, {"server", "quarterdeck"}});
    writeElement(xml, "daystart", {{"elapsed_seconds", "0"}});
    openElement(xml, "app", {{"appid", response.appId}, {"status", response.appStatus}});
    if (!response.checkStatus.isEmpty()) {
        Attributes attributes{
            {"status", response.checkStatus},
            {"_reason", response.reason},
            {"_held", response.heldVersion},
            {"_fault", response.isFault ? QStringLiteral("true") : QString()}};
        if (response.pollIntervalSeconds > 0)
            attributes.append({"PollInterval", QString::number(response.pollIntervalSeconds)});
        openElement(xml, "updatecheck", attributes);
        if (response.update)
            writeUpdate(xml, *response.update);
    }
    xml.writeEndDocument();
    return bytes;
}

Result<Request> parseRequest(const QByteArray &xml)
{
    Request request;
    const auto visit = [&request](const QString &path, const QXmlStreamAttributes &attributes) {
        const auto text = [&attributes](const char *name) { return textOf(attributes, name); };
        if (path == "/request") {
            request.isOnDemand = text("installsource") == "ondemandupdate";
        } else if (path == "/request/app") {
            request.appId = text("appid");
            request.version = text("version");
            request.track = text("track");
            request.board = text("board");
            request.machineId = text("machineid");
            request.machineAlias = text("machinealias");
            request.bootId = text("bootid");
            request.oem = text("oem");
            request.oemVersion = text("oemversion");
            request.alephVersion = text("alephversion");
            request.skippedVersions = text("_skip").simplified().split(' ', Qt::SkipEmptyParts);
        } else if (path == "/request/app/ping") {
            request.hasPing = true;
        } else if (path == "/request/app/updatecheck") {
            request.hasUpdateCheck = true;
        } else if (path == "/request/app/event") {
            request.events.append(
                {text("eventtype").toInt(), text("eventresult").toInt(),
                 text("errorcode").toLongLong() & kErrorCodeMask, text("previousversion"),
                 text("_message")});
        }
    };
    return visitElements(xml, "request", visit).map([&request] { return request; });
}

Result<Response> parseResponse(const QByteArray &xml)
{
    Response response;
    Update update;
    const QString check = "/response/app/updatecheck";
    const auto visit = [&](const QString &path, const QXmlStreamAttributes &attributes) {
        const auto text = [&attributes](const char *name) { return textOf(attributes, name); };
        if (path == "/response/app") {
            response.appId = text("appid");
            response.appStatus = text("status");
        } else if (path == check) {
            response.checkStatus = text("status");
            response.pollIntervalSeconds = std::max(0, text("PollInterval").toInt());
            response.reason = text("_reason");
            response.heldVersion = text("_held");
            response.isFault = text("_fault") == u"true";
        } else if (path == check + "/urls/url" && !text("codebase").isEmpty()) {
            update.codebases.append(text("codebase"));
        } else if (path == check + "/manifest") {
            update.version = text("version");
        } else if (path == check + "/manifest/packages/package" && update.packageName.isEmpty()) {
            update.packageName = text("name");
            update.sizeBytes = text("size").toLongLong();
            update.sha1 = QByteArray::fromBase64(text("hash").toLatin1());
        } else if (path == check + "/manifest/packages/package") {
            update.extraFiles.append(
                {text("name"), text("size").toLongLong(),
                 QByteArray::fromHex(text("hash_sha256").toLatin1()),
                 QByteArray::fromBase64(text("hash").toLatin1())});
        } else if (path == check + "/manifest/actions/action" && text("event") == "postinstall") {
            update.sha256 = QByteArray::fromBase64(text("sha256").toLatin1());
            update.isDowngrade = text("_downgrade") == "true";
        }
    };
    QD_TRY(visitElements(xml, "response", visit));
    if (response.checkStatus != "ok")
        return response;
    if (const QString missing = missingFrom(update); !missing.isEmpty())
        return fail(code::badInput, "Invalid Omaha response: the update lacks " + missing);
    response.update = update;
    return response;
}

} // namespace qd::update::omaha
