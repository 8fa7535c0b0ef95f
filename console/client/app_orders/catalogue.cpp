// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/catalogue.h"

#include "console/client/compose/loader.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/yaml.h"
#include "shared/net/http/network_reply.h"
#include "shared/os/paths.h"
#include "shared/os/process.h"
#include "shared/os/text_file.h"

#include <QNetworkAccessManager>
#include <QProcessEnvironment>
#include <QRegularExpression>
#include <QTemporaryDir>

namespace qd::deploy {
namespace {

using kube::stringAt;

enum TemplateType { ContainerTemplate = 1, SwarmStack, ComposeStack, EdgeStack };

bool isWebUrl(const QString &location)
{
    return matchesWhole(location, "(?i)https?://.+");
}

Task<QByteArray> downloadText(QString url, qsizetype maxBytes)
{
    QD_CO_TRY(require(isWebUrl(url), "Invalid URL \"" + url + "\"; expected https://..."));
    QNetworkAccessManager network;
    network.setTransferTimeout(30'000);
    QD_CO_TRY_ASSIGN(
        reply, co_await http::readReply(network.get(QNetworkRequest(QUrl(url))), maxBytes));
    if (reply->isTooLarge)
        co_return fail(sizeLimitError(maxBytes));
    if (reply->error == QNetworkReply::NoError)
        co_return decodeText(reply->body);
    const QString cause = reply->status >= 400 ? reply->statusText : reply->errorText;
    co_return fail(code::io, "Cannot download " + QUrl(url).toDisplayString() + ": " + cause);
}

Task<QByteArray> readFromGit(QString url, QString path, bool mayBeLocal)
{
    const QTemporaryDir clone;
    QD_CO_TRY(require(clone.isValid(), "Cannot create a directory: " + clone.errorString()));
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    environment.insert("GIT_ALLOW_PROTOCOL", mayBeLocal ? "http:https:file" : "http:https");
    environment.insert("GIT_TERMINAL_PROMPT", "0");
    os::Command command{{}, 120'000, {}, environment.toStringList(), {}, compose::kMaxFileBytes};
    const QList<QStringList> steps{
        {"git", "clone", "-q", "--bare", "--depth=1", "--filter=blob:none", "--", url,
         clone.path()},
        {"git", "--git-dir=" + clone.path(), "cat-file", "blob",
         "HEAD:" + os::cleanLinuxPath(u'/' + path).mid(1)}};
    QByteArray output;
    for (const QStringList &arguments : steps) {
        command.arguments = arguments;
        QD_CO_TRY_ASSIGN(ran, co_await os::run(command));
        QD_CO_TRY(require(ran->exitCode == 0, "git: " + QString::fromUtf8(ran->errors).trimmed()));
        output = ran->output;
    }
    co_return decodeText(output);
}

QString uninterpolated(const QJsonValue &value)
{
    return value.toVariant().toString().replace("$", "$$");
}

/// A container's variable may have a name that Compose cannot interpolate.
QString templateVariable(const QJsonObject &variable)
{
    static const QRegularExpression unusable(R"(^(?=\d|$)|\W)");
    return QString::fromLatin1(stringAt(variable, "name").toLatin1()).replace(unusable, "_");
}

/// A hash stands for the words that a name cannot have.
QString nameForTitle(const QString &title)
{
    static const QRegularExpression punctuation(R"([\W_]+)");
    static const QRegularExpression otherScript(R"((?!\p{Latin})\p{L})");
    const QString words = QString(title).replace(punctuation, " ").trimmed();
    if (!words.isEmpty() && !title.contains(otherScript))
        return compose::objectName(words);
    const QString stem = words.isEmpty() ? QStringLiteral("app") : words;
    return compose::objectName(stem + u'-' + sha256Hex(title.toUtf8()).left(6));
}

QString containerAsCompose(const QJsonObject &entry, const QString &name)
{
    QJsonObject file;
    QJsonObject service{{"restart", entry["restart_policy"].toString("always")}};
    const auto append = [&service](const char *key, const QJsonValue &value) {
        service[key] = kube::arrayAt(service, key) + value;
    };
    for (const char *key : {"image", "command", "hostname", "privileged", "devices"}) {
        if (entry.contains(key))
            service[key] = entry[key].isString() ? uninterpolated(entry[key]) : entry[key];
    }
    if (const QString registry = uninterpolated(entry["registry"]); !registry.isEmpty())
        service["image"] = QString(registry + u'/' + uninterpolated(entry["image"]));
    if (entry["interactive"].toBool())
        service["stdin_open"] = service["tty"] = true;
    if (!matchesWhole(stringAt(entry, "network"), "|bridge"))
        service["network_mode"] = uninterpolated(entry["network"]);
    for (const QJsonValue port : kube::arrayAt(entry, "ports"))
        append("ports", uninterpolated(port).mid(port.toString().startsWith(u':') ? 1 : 0));
    for (const QJsonObject &label : kube::objectsAt(entry, "labels"))
        kube::setEntry(service, "labels", stringAt(label, "name"), uninterpolated(label["value"]));
    for (const QJsonObject &variable : kube::objectsAt(entry, "env")) {
        const QString reference = "${" + templateVariable(variable) + "-}";
        kube::setEntry(service, "environment", stringAt(variable, "name"), reference);
    }
    for (const QJsonObject &volume : kube::objectsAt(entry, "volumes")) {
        const QString target = uninterpolated(volume["container"]);
        QString source = uninterpolated(volume["bind"]);
        if (!matchesWhole(source, "[/.~].*")) {
            source = compose::objectName(source.isEmpty() ? name + target : source);
            kube::setEntry(file, "volumes", source, QJsonObject());
        }
        append(
            "volumes",
            QString(source + u':' + target + (volume["readonly"].toBool() ? ":ro" : "")));
    }
    kube::setEntry(file, "services", name, service);
    return kube::toYaml(file);
}

} // namespace

Result<QList<QJsonObject>> parseCatalogue(const QByteArray &text)
{
    if (text.size() > kMaxCatalogueBytes)
        return fail(sizeLimitError(kMaxCatalogueBytes));
    const QString expected = "Expected Portainer templates of version 2 or 3";
    const auto json = kube::parseJsonObject(text);
    if (!json)
        return fail(json.error().during(expected));
    const bool isKnown = matchesWhole(json->value("version").toVariant().toString(), "2|3");
    QD_TRY(require(isKnown && json->value("templates").isArray(), expected));
    if (kube::arrayAt(*json, "templates").size() > kMaxTemplates)
        return invalid(
            QStringLiteral("A catalogue can have up to %1 templates").arg(kMaxTemplates));
    return kube::objectsAt(*json, "templates");
}

Task<QList<QJsonObject>> loadCatalogue(QString location)
{
    if (!isWebUrl(location))
        co_return readTextFile(location, kMaxCatalogueBytes).and_then(parseCatalogue);
    QD_CO_TRY_ASSIGN(text, co_await downloadText(location, kMaxCatalogueBytes));
    co_return parseCatalogue(*text);
}

Result<QJsonObject> templateInput(const QJsonObject &entry)
{
    const qint64 type = kube::integerAt(entry, "type");
    QD_TRY(require(
        kube::toCompactJson(entry).size() <= kMaxTemplateBytes, "The template is too long"));
    QD_TRY(require(type >= ContainerTemplate && type <= EdgeStack, "Unknown type of template"));
    QD_TRY(require(stringAt(entry, "platform") != u"windows", "This template needs Windows"));
    const QString name = nameForTitle(entry["name"].toString(stringAt(entry, "title")));
    QJsonObject hints;
    kube::StringMap lines;
    for (const QJsonObject &variable : kube::objectsAt(entry, "env")) {
        const QString id = templateVariable(variable);
        QString value = variable["default"].toVariant().toString();
        QJsonArray choices;
        for (const QJsonObject &choice : kube::objectsAt(variable, "select")) {
            const QString text = choice["value"].toVariant().toString();
            choices += QJsonObject{{"id", text}, {"name", choice["text"].toString(text)}};
            if (choice["default"].toBool())
                value = text;
        }
        QD_TRY(require(matchesWhole(value, ".*"), "The default of " + id + " is not one line"));
        lines[id] = id + u'=' + value;
        const QString label = variable["description"].toString(stringAt(variable, "label"));
        hints[id] = QJsonObject{{"label", label == id ? "" : label}, {"choices", choices}};
    }
    QJsonObject input{{"name", name}, {"variables", lines.values().join(u'\n')}, {"hints", hints}};
    if (type == ContainerTemplate)
        input["compose"] = containerAsCompose(entry, name);
    return input;
}

Task<QJsonObject> loadTemplate(QString location, QJsonObject entry)
{
    auto input = templateInput(entry);
    if (!input || input->contains("compose"))
        co_return input;
    const QString url = stringAt(entry, "repository.url");
    auto reading =
        url.isEmpty()
            ? downloadText(stringAt(entry, "stackfile"), compose::kMaxFileBytes)
            : readFromGit(url, stringAt(entry, "repository.stackfile"), !isWebUrl(location));
    QD_CO_TRY_ASSIGN(text, co_await reading);
    // Portainer writes a stack's variables to this file.
    static const QRegularExpression variablesFile(R"((?<![\w.-])stack\.env\b)");
    input->insert("compose", QString::fromUtf8(*text).replace(variablesFile, ".env"));
    co_return input;
}

} // namespace qd::deploy
