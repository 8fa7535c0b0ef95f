// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/input_fields.h"

#include "shared/base/string_utils.h"

namespace qd::definition {

using namespace kube;

namespace {

QJsonArray optionRows(const QList<Domain> &domains)
{
    QJsonArray rows;
    for (const Domain &domain : domains) {
        const QString host = domains.size() > 1 ? domain.host : QString();
        for (const auto &[name, value] : domain.options.asKeyValueRange()) {
            for (const QString &line : value.split(u'\n', Qt::SkipEmptyParts))
                rows += QJsonObject{{"domain", host}, {"option", name}, {"value", line}};
        }
    }
    return rows;
}

} // namespace

bool fitsInLine(const QString &name, const QString &value)
{
    return matchesWhole(name + u'=' + value, R"([A-Za-z_][\w.-]*=[^\r\n]*)");
}

QJsonObject fieldsOf(const Definition &definition)
{
    const Source &source = definition.source;
    QJsonObject fields{{"file", source.path}, {source.kind, source.text}};
    if (source.kind == u"form") {
        fields = api::toMap(source.form).toJsonObject();
    } else if (source.kind == u"compose") {
        fields["files"] = QJsonArray::fromStringList(source.compose.paths);
        fields["envFiles"] = QJsonArray::fromStringList(source.compose.envFiles);
        fields["profiles"] = source.compose.profiles.join(u' ');
        QStringList lines;
        const StringMap values = valuesOf(definition.settings.variables);
        for (const auto &[name, value] : values.asKeyValueRange()) {
            if (fitsInLine(name, value))
                lines += name + u'=' + value;
        }
        fields["variables"] = lines.join(u'\n');
    }
    fields["name"] = definition.name;
    fields["namespace"] = definition.ns;
    fields["logins"] = api::Wire<QList<Login>>::encode(definition.settings.logins).toJsonValue();
    QList<Domain> domains = definition.settings.domains;
    // The form has no field for the service of its first domain.
    if (!domains.isEmpty() && (source.kind != u"form" || domains.first().service.isEmpty())) {
        fields["domain"] = domains.first().host;
        fields["service"] = domains.takeFirst().service;
    }
    QJsonArray rows;
    for (const Domain &domain : std::as_const(domains))
        rows += QJsonObject{{"domain", domain.host}, {"service", domain.service}};
    fields["domains"] = rows;
    if (const QJsonArray options = optionRows(definition.settings.domains); !options.isEmpty())
        fields["options"] = options;
    return fields;
}

QList<Domain> domainsIn(const QJsonObject &fields)
{
    QList<Domain> domains;
    for (const QJsonObject &row : Objects{fields} + objectsAt(fields, "domains")) {
        const QString text = stringAt(row, "domain").toLower().replace(u',', u' ').simplified();
        const QStringList hosts = text.split(u' ', Qt::SkipEmptyParts);
        const bool isList = hosts.filter(".") == hosts; // otherwise the space is a mistake
        for (const QString &host : isList ? hosts : QStringList{text})
            domains += Domain{host, stringAt(row, "service").trimmed()};
    }
    return domains;
}

QList<Login> loginsIn(const QJsonObject &fields)
{
    QList<Login> logins;
    for (const QJsonObject &row : objectsAt(fields, "logins"))
        logins += Login{
            stringAt(row, "registry").trimmed(), stringAt(row, "user"), stringAt(row, "password")};
    return logins;
}

QStringList profilesIn(const QJsonObject &fields)
{
    return stringAt(fields, "profiles").replace(u',', u' ').split(u' ', Qt::SkipEmptyParts);
}

StringMap valuesOf(const QList<Variable> &variables)
{
    StringMap values;
    for (const Variable &each : variables)
        values.insert(each.name, each.value);
    return values;
}

} // namespace qd::definition
