// SPDX-License-Identifier: GPL-3.0-or-later
#include "unit_actions.h"

#include "console/client/api/cluster_api.h"
#include "shared/formats/codec/codec.h"

namespace qd::models {
namespace {

struct VerbMessages {
    QString succeeded;
    QString failed;
};

VerbMessages messagesOfVerb(const QString &verb)
{
    if (verb == u"start")
        return {UnitActions::tr("Starting %1"), UnitActions::tr("Cannot start %1")};
    if (verb == u"stop")
        return {UnitActions::tr("Stopping %1"), UnitActions::tr("Cannot stop %1")};
    if (verb == u"restart")
        return {UnitActions::tr("Restarting %1"), UnitActions::tr("Cannot restart %1")};
    if (verb == u"load")
        return {UnitActions::tr("Loading %1"), UnitActions::tr("Cannot load %1")};
    return {UnitActions::tr("Unloading %1"), UnitActions::tr("Cannot unload %1")};
}

QString nameOrCount(const QString &first, qsizetype count)
{
    return count == 1 ? first : UnitActions::tr("%1 units").arg(count);
}

} // namespace

void UnitActions::setClient(session::Client *client)
{
    m_client = client;
    m_taskOwner = client ? std::make_unique<QObject>() : nullptr;
    if (!m_pending.isEmpty())
        Q_EMIT failed(
            tr("Disconnected before the action finished"),
            tr("These units may be unchanged: %1").arg(std::exchange(m_pending, {}).join(", ")));
}

QStringList UnitActions::applicable(const QString &verb, const QStringList &units) const
{
    QStringList out;
    for (const QString &name : units) {
        const Unit *unit = session() ? session()->units()->find(name) : nullptr;
        const bool isTemplate = name.lastIndexOf(u'.') == name.indexOf(u'@') + 1;
        if (unit && (verb == u"destroy" || !isTemplate) &&
            session()->units()->allows(codec::toJson(*unit).toVariantMap(), verb))
            out.append(name);
    }
    return out;
}

QString UnitActions::nextInstance(const QString &templateName) const
{
    const qsizetype position = templateName.indexOf(u'@') + 1;
    for (int number = 1;; ++number) {
        QString instance = QString::number(number);
        if (!session() ||
            !session()->units()->find(QString(templateName).insert(position, instance)))
            return instance;
    }
}

void UnitActions::run(const QString &verb, const QStringList &units)
{
    if (!m_client)
        return;
    m_pending += units;
    Task<> task = verb == u"destroy" ? destroy(units) : apply(verb, units);
    std::move(task).spawn(m_taskOwner.get(), [](const Result<void> &) {});
}

Task<> UnitActions::apply(QString verb, QStringList units)
{
    const VerbMessages messages = messagesOfVerb(verb);
    const QString method = QStringLiteral("unit.") + verb;
    QStringList accepted;
    for (const QString &name : std::as_const(units)) {
        const QCborMap params{{QStringLiteral("name"), name}};
        auto request = fromFuture(m_client->call(method, params));
        const auto reply = co_await request;
        m_pending.removeOne(name);
        if (reply)
            accepted.append(name);
        else
            Q_EMIT failed(messages.failed.arg(name), reply.error().text());
    }
    if (!accepted.isEmpty())
        Q_EMIT done(messages.succeeded.arg(nameOrCount(accepted.first(), accepted.size())));
    co_return {};
}

Task<> UnitActions::destroy(QStringList units)
{
    const session::ClusterApi api(*m_client);
    const auto destroyed = std::make_shared<QList<DestroyedUnit>>();
    for (const QString &name : std::as_const(units)) {
        const auto source = co_await fromFuture(api.unitCat(name));
        const Unit *row = session()->units()->find(name);
        const Unit::Target desired = row ? row->desired : Unit::Target::Inactive;
        Result<void> result = source.map([](const auto &) {});
        if (result)
            result = co_await fromFuture(api.unitDestroy(name));
        m_pending.removeOne(name);
        if (!result) {
            Q_EMIT failed(tr("Cannot destroy %1").arg(name), result.error().text());
            continue;
        }
        destroyed->append({name, source->text, desired});
        if (session()->units()->currentKey() == name)
            session()->units()->setCurrentKey({});
    }
    if (!destroyed->isEmpty())
        offerUndo(destroyed);
    co_return {};
}

void UnitActions::offerUndo(const Destroyed &units)
{
    const QString label = tr("Destroyed %1").arg(nameOrCount(units->first().name, units->size()));
    session()->undoStack()->push(
        label, [this, units, owner = QPointer(m_taskOwner.get())](const auto &finished) {
            if (!owner)
                return finished(true);
            restore(units).spawn(
                owner, [finished](const Result<void> &result) { finished(result.has_value()); });
        });
}

/// Fails if the rest of `units` is worth another attempt.
Task<> UnitActions::restore(Destroyed units)
{
    QStringList restored;
    Result<void> outcome;
    for (const DestroyedUnit &unit : std::as_const(*units))
        m_pending.append(unit.name);
    while (outcome && !units->isEmpty()) {
        const QString name = units->first().name;
        const auto result = co_await restoreFirst(units);
        if (result) {
            restored.append(name);
        } else {
            const Error &error = result.error();
            Q_EMIT failed(tr("Cannot restore %1").arg(name), error.text());
            if (error.code != code::conflict && error.code != code::badInput &&
                error.code != code::notFound)
                outcome = result;
        }
        if (outcome)
            m_pending.removeOne(units->takeFirst().name);
    }
    for (const DestroyedUnit &unit : std::as_const(*units))
        m_pending.removeOne(unit.name);
    if (!restored.isEmpty())
        Q_EMIT done(tr("Restored %1").arg(nameOrCount(restored.first(), restored.size())));
    co_return outcome;
}

Task<> UnitActions::restoreFirst(Destroyed units)
{
    const session::ClusterApi api(*m_client);
    const DestroyedUnit unit = units->first();
    if (!unit.isResubmitted) {
        const std::optional<QString> mustBeNew = QStringLiteral("");
        const auto submitted =
            co_await fromFuture(api.unitSubmit(unit.name, unit.text, false, mustBeNew));
        QD_CO_TRY(submitted);
        units->first().isResubmitted = true;
    }
    if (unit.desired == Unit::Target::Inactive)
        co_return {};
    const bool start = unit.desired == Unit::Target::Launched;
    auto request = fromFuture(start ? api.unitStart(unit.name) : api.unitLoad(unit.name));
    const auto result = co_await request;
    co_return result.map([](const Unit &) {});
}

} // namespace qd::models
