// SPDX-License-Identifier: GPL-3.0-or-later
// The part of Systemd1Backend that rejects a start which would not run the submitted unit.
#include "agent/host/systemd/systemd1_backend.h"
#include "agent/host/systemd/systemd1_wire.h"
#include "shared/formats/unitfile/unit_name.h"

#include <QFileInfo>

namespace qd::fleet {

namespace {

QString unitInterfaceName()
{
    return QStringLiteral("org.freedesktop.systemd1.Unit");
}

bool activatesOtherUnits(const QString &unit)
{
    const QString type = unitfile::nameType(unit);
    return type == QLatin1String("timer") || type == QLatin1String("path") ||
           type == QLatin1String("socket") || type == QLatin1String("automount");
}

} // namespace

bool Systemd1Backend::isSubmitted(const QString &unit) const
{
    return !m_setup.unitsFolder.isEmpty() && QFileInfo::exists(fileOf(unit));
}

bool Systemd1Backend::usesSubmittedFile(const QString &unit) const
{
    const QString path = m_cache.fragmentPath(unit).value_or(QString());
    return !path.isEmpty() &&
           QFileInfo(path).canonicalFilePath() == QFileInfo(fileOf(unit)).canonicalFilePath();
}

/// Empty if there is none. A masked unit is not hidden: the unit engine reports that itself.
QString Systemd1Backend::hidingFile(const QString &unit) const
{
    const QString path = m_cache.fragmentPath(unit).value_or(QString());
    if (path.isEmpty() || usesSubmittedFile(unit) || !isSubmitted(unit))
        return {};
    const QFileInfo file(path);
    return file.isFile() && file.size() > 0 ? path : QString();
}

void Systemd1Backend::readFragmentPath(const QString &unit, Done done)
{
    m_client.objectProperty(
        unitObjectPath(unit), unitInterfaceName(), QStringLiteral("FragmentPath"),
        [this, unit, done = std::move(done)](const Result<QVariant> &path) {
            if (path)
                m_cache.setFragmentPath(unit, path->toString());
            done(path ? Result<void>{} : fail(path.error()));
        });
}

Task<> Systemd1Backend::checkStartable(QString unit)
{
    auto checking = checkNotHidden(unit);
    const auto visible = co_await checking;
    if (!visible || !activatesOtherUnits(unit))
        co_return visible;
    auto triggers = checkTriggeredUnits(unit);
    co_return co_await triggers;
}

Task<> Systemd1Backend::checkNotHidden(QString unit)
{
    const auto read = [this, unit] {
        return fromCallback<void>([this, unit](const Done &done) { readFragmentPath(unit, done); });
    };
    auto reading = read();
    Result<void> result = co_await reading;
    const QString path = m_cache.fragmentPath(unit).value_or(QString());
    // The unit engine has missed the new link, or still uses a local file that has been removed.
    if (result && !QFileInfo::exists(path)) {
        auto linking = fromCallback<QVariantList>([this, unit](const Answer &done) {
            manager(QStringLiteral("LinkUnitFiles"), {QStringList{fileOf(unit)}, true, true}, done);
        });
        ignore(co_await linking); // a failure shows when the unit is started
        auto reloading = fromCallback<void>([this](const Done &done) { reloadNow(done); });
        result = co_await reloading;
        QD_CO_TRY(result);
        auto rereading = read();
        result = co_await rereading;
    }
    const QString file = hidingFile(unit);
    if (!result || file.isEmpty())
        co_return result;
    co_return fail(code::conflict, hiddenMessage(file));
}

/// The unit engine accepts such a start and then fails the job without a reason.
Task<> Systemd1Backend::checkTriggeredUnits(QString unit)
{
    auto reading = fromCallback<QVariant>([this, unit](const auto &done) {
        m_client.objectProperty(
            unitObjectPath(unit), unitInterfaceName(), QStringLiteral("Triggers"), done);
    });
    QD_CO_TRY_ASSIGN(triggers, co_await reading);
    auto listing = fromCallback<QVariantList>([this, &triggers](const Answer &done) {
        manager(QStringLiteral("ListUnitsByNames"), {triggers->toStringList()}, done);
    });
    const auto listed = co_await listing;
    if (!listed)
        co_return {}; // systemd before 230 lacks the method; the start itself decides
    const auto rows = qdbus_cast<QList<UnitListRow>>(listed->value(0));
    for (const UnitListRow &row : rows) {
        if (row.load != QLatin1String("loaded"))
            co_return fail(
                code::notFound,
                QStringLiteral("Unit %1 to trigger is not loaded (%2).").arg(row.name, row.load));
    }
    co_return {};
}

} // namespace qd::fleet
