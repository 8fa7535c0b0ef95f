// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/unit_properties.h"

#include "agent/host/systemd/systemd1_wire.h"
#include "shared/formats/unitfile/unit_name.h"

namespace qd::nodeunits {

namespace {

const QString kId = QStringLiteral("Id");

void readUnit(
    const std::shared_ptr<EngineBus> &engine, const QString &asked, const QString &unit,
    const EngineBus::Properties &done)
{
    engine->properties(
        fleet::unitObjectPath(unit), QString(),
        [engine, asked, done](const Result<QVariantMap> &all) {
            if (all && all->value(QStringLiteral("LoadState")) == QLatin1String("not-found") &&
                all->value(QStringLiteral("ActiveState")) == QLatin1String("inactive"))
                return done(
                    fail(code::notFound, QStringLiteral("Unit %1 could not be found.").arg(asked)));
            done(all);
        });
}

/// A template is no unit to an engine. It is made of the files of an instance that has none of its
/// own.
void readTemplate(
    const std::shared_ptr<EngineBus> &engine, const QString &name,
    const EngineBus::Properties &done)
{
    const QString any = unitfile::instanceOf(name, QStringLiteral("any-instance"));
    readUnit(engine, name, any, [engine, name, done](const Result<QVariantMap> &instance) {
        if (!instance)
            return done(instance);
        QVariantMap out{{kId, unitfile::templateOf(instance->value(kId).toString())}};
        for (const char *kept : {"FragmentPath", "DropInPaths", "ActiveState", "SubState"})
            out.insert(QLatin1String(kept), instance->value(QLatin1String(kept)));
        engine->manager(
            QStringLiteral("GetUnitFileState"), {name},
            [engine, out, done](const Result<QVariantList> &state) mutable {
                if (state)
                    out.insert(QStringLiteral("UnitFileState"), state->value(0));
                done(out);
            });
    });
}

QStringList partsOf(const QDBusArgument &in)
{
    QStringList out;
    while (!in.atEnd())
        out.append(propertyLine(in.asVariant()));
    return out;
}

} // namespace

void readProperties(
    const std::shared_ptr<EngineBus> &engine, const QString &unit,
    const EngineBus::Properties &done)
{
    if (unitfile::nameKind(unit) == unitfile::NameKind::Template)
        readTemplate(engine, unit, done);
    else
        readUnit(engine, unit, unit, done);
}

QString propertyLine(const QVariant &value)
{
    if (const auto plain = fleet::propertyText(value))
        return *plain;
    if (value.canConvert<QDBusObjectPath>())
        return value.value<QDBusObjectPath>().path();
    const auto in = value.value<QDBusArgument>();
    if (in.currentType() == QDBusArgument::ArrayType) {
        in.beginArray();
        const QStringList items = partsOf(in);
        in.endArray(); // or Qt never frees the message
        return items.join(u' ');
    }
    if (in.currentType() == QDBusArgument::StructureType) {
        in.beginStructure();
        const QStringList fields = partsOf(in);
        in.endStructure();
        return QStringLiteral("{ %1 }").arg(fields.join(QLatin1String(" ; ")));
    }
    return {};
}

} // namespace qd::nodeunits
