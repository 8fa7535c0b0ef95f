// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/registry.h"

#include "shared/base/json_text.h"
#include "shared/formats/codec/codec.h"
#include "shared/formats/unitfile/fleet_section.h"

#include <QUrl>

namespace qd::fleetctl {

namespace {

QString word(const QJsonObject &object, const char *name)
{
    return object.value(QLatin1String(name)).toString();
}

QString pathOf(const QString &unit, const QString &folder = QStringLiteral("/units/"))
{
    return folder + QString::fromLatin1(QUrl::toPercentEncoding(unit, "@:"));
}

unitfile::UnitFile fileOf(const QJsonArray &options)
{
    unitfile::UnitFile out;
    for (const QJsonValue &each : options) {
        const QJsonObject option = each.toObject();
        out.options.append({word(option, "section"), word(option, "name"), word(option, "value")});
        if (!out.sections.contains(out.options.last().section))
            out.sections.append(out.options.last().section);
    }
    return out;
}

StoredUnit unitOf(const QJsonObject &object)
{
    return {
        word(object, "name"), fileOf(object.value(QLatin1String("options")).toArray()),
        word(object, "desiredState"), word(object, "currentState"), word(object, "machineID")};
}

/// fleetd's sentence, or the number where it has none.
Error errorOf(const Reply &reply)
{
    const QJsonObject error =
        QJsonDocument::fromJson(reply.body).object().value(QLatin1String("error")).toObject();
    const QString message = word(error, "message");
    return {
        code::internal,
        message.isEmpty() ? QStringLiteral("googleapi: got HTTP response code %1").arg(reply.status)
                          : message,
        {},
        nullptr};
}

} // namespace

bool StoredUnit::isGlobal() const
{
    return unitfile::isGlobal(file);
}

QString StoredUnit::hash() const
{
    return unitfile::fleetHash(unitfile::serialize(file));
}

Result<Reply> Registry::ask(const QByteArray &method, const QString &path, const QByteArray &body)
{
    auto reply = m_fleetd.ask(method, path, body);
    if (reply && reply->status / 100 != 2 && reply->status != 404)
        return fail(errorOf(*reply));
    return reply;
}

Result<QList<QJsonObject>>
Registry::pages(const QString &path, const char *items, const QString &query)
{
    QList<QJsonObject> out;
    QString token;
    do {
        QStringList words = query.isEmpty() ? QStringList() : QStringList{query};
        if (!token.isEmpty())
            words.append(
                QStringLiteral("nextPageToken=") +
                QString::fromLatin1(QUrl::toPercentEncoding(token)));
        const QString mark = words.isEmpty() ? QString() : QStringLiteral("?");
        const auto reply = ask("GET", path + mark + words.join(QLatin1Char('&')));
        if (!reply)
            return fail(reply.error());
        if (reply->status == 404)
            return fail(errorOf(*reply)); // whoever answers there is no fleetd
        const QJsonObject page = QJsonDocument::fromJson(reply->body).object();
        const QJsonArray rows = page.value(QLatin1String(items)).toArray();
        for (const QJsonValue &row : rows)
            out.append(row.toObject());
        token = word(page, "nextPageToken");
    } while (!token.isEmpty());
    return out;
}

Result<QMap<QString, Machine>> Registry::machines()
{
    const auto rows = pages(QStringLiteral("/machines"), "machines");
    if (!rows)
        return fail(rows.error());
    QMap<QString, Machine> out;
    for (const QJsonObject &row : *rows) {
        Machine machine{word(row, "id"), word(row, "primaryIP"), {}};
        const QJsonObject metadata = row.value(QLatin1String("metadata")).toObject();
        for (auto it = metadata.begin(); it != metadata.end(); ++it)
            machine.metadata.insert(it.key(), it.value().toString());
        out.insert(machine.id, machine);
    }
    return out;
}

Result<QList<StoredUnit>> Registry::units()
{
    const auto rows = pages(QStringLiteral("/units"), "units");
    if (!rows)
        return fail(rows.error());
    QList<StoredUnit> out;
    for (const QJsonObject &row : *rows)
        out.append(unitOf(row));
    return out;
}

Result<std::optional<StoredUnit>> Registry::unit(const QString &name)
{
    const auto reply = ask("GET", pathOf(name));
    if (!reply)
        return fail(reply.error());
    if (reply->status == 404)
        return std::optional<StoredUnit>();
    return std::optional(unitOf(QJsonDocument::fromJson(reply->body).object()));
}

Result<QList<UnitState>> Registry::states(const QString &unit)
{
    const QString query = unit.isEmpty()
                              ? QString()
                              : QStringLiteral("unitName=") +
                                    QString::fromLatin1(QUrl::toPercentEncoding(unit, "@:"));
    const auto rows = pages(QStringLiteral("/state"), "states", query);
    if (!rows)
        return fail(rows.error());
    QList<UnitState> out;
    for (const QJsonObject &row : *rows)
        out.append(
            {word(row, "name"), word(row, "hash"), word(row, "machineID"),
             word(row, "systemdLoadState"), word(row, "systemdActiveState"),
             word(row, "systemdSubState")});
    return out;
}

Result<Placement> Registry::explain(const QString &name)
{
    const auto reply = ask("GET", pathOf(name, QStringLiteral("/explain/")));
    if (!reply)
        return fail(reply.error());
    if (reply->status == 404)
        return fail(errorOf(*reply));
    return codec::fromJson<Placement>(QJsonDocument::fromJson(reply->body).object());
}

Result<void> Registry::put(const QString &name, const QJsonObject &body)
{
    const auto reply = ask("PUT", pathOf(name), compactJson(body) + '\n');
    if (!reply)
        return fail(reply.error());
    return reply->status == 404 ? fail(errorOf(*reply)) : Result<void>();
}

Result<void>
Registry::create(const QString &name, const unitfile::UnitFile &file, const QString &desired)
{
    QJsonArray options;
    for (const unitfile::Option &option : file.options)
        options.append(QJsonObject{
            {QStringLiteral("section"), option.section},
            {QStringLiteral("name"), option.name},
            {QStringLiteral("value"), option.value}});
    QJsonObject body{{QStringLiteral("name"), name}, {QStringLiteral("options"), options}};
    if (!desired.isEmpty())
        body.insert(QStringLiteral("desiredState"), desired);
    return put(name, body);
}

Result<void> Registry::desire(const QString &name, const QString &state)
{
    return put(name, {{QStringLiteral("name"), name}, {QStringLiteral("desiredState"), state}});
}

Result<bool> Registry::destroy(const QString &name)
{
    const auto reply = ask("DELETE", pathOf(name));
    if (!reply)
        return fail(reply.error());
    return reply->status != 404;
}

} // namespace qd::fleetctl
